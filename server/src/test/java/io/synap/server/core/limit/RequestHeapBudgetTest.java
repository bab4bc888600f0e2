package io.synap.server.core.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests share the heap: large ones wait for each other, small ones do not wait for them. */
@Timeout(value = 20, unit = TimeUnit.SECONDS)
class RequestHeapBudgetTest {
    private static final long MIB = 1024 * 1024;
    private static final EventExecutor TIMERS = new DefaultEventExecutor();

    @AfterAll
    static void stop() {
        var _ = TIMERS.shutdownGracefully();
    }

    @Test
    void requestsGetLessOfAHeapThatIsInUse() {
        RequestHeapBudget memory = new RequestHeapBudget(50 * FakeHeap.MB, 60_000);
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(60, 0);
            assertThat(memory.takeToRead(31 * FakeHeap.MB, 0)).isFalse();
            assertThat(memory.takeToRead(30 * FakeHeap.MB, 0)).isTrue();
            memory.release(30 * FakeHeap.MB);
            heap.collected(99, 0);
            assertThat(memory.takeToRead(1024, 0)).isTrue();
        }
    }

    @Test
    void garbageIsCollectedOnlyWhenARequestNeedsItsRoom() {
        RequestHeapBudget memory = new RequestHeapBudget(50 * FakeHeap.MB, 60_000);
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(20, 35);
            assertThat(memory.takeToRead(30 * FakeHeap.MB, 0)).isTrue();
            assertThat(memory.takeToRead(21 * FakeHeap.MB, 0)).isFalse();
            assertThat(heap.fullCollections()).isZero();
            assertThat(memory.takeToRead(20 * FakeHeap.MB, 0)).isTrue();
            assertThat(heap.fullCollections()).isEqualTo(1);
        }
    }

    @Test
    void largeRequestsWaitInTheirOrderAndSmallOnesPass() {
        RequestHeapBudget memory = new RequestHeapBudget(100 * MIB, 60_000);
        List<String> admitted = new ArrayList<>();
        assertThat(memory.take(90 * MIB)).isTrue();
        memory.await(50 * MIB, 0, TIMERS, Runnable::run, refusal -> admitted.add("first " + refusal));
        memory.await(50 * MIB, 0, TIMERS, Runnable::run, refusal -> admitted.add("second " + refusal));
        assertThat(memory.takeToRead(5 * MIB, 0)).isFalse();
        assertThat(memory.takeToRead(1024, 0)).isTrue();
        assertThat(admitted).isEmpty();
        memory.release(90 * MIB + 1024);
        assertThat(admitted).containsExactly("first null", "second null");
        assertThat(memory.taken()).isEqualTo(100 * MIB);
        assertThat(memory.refused()).isZero();
    }

    @Test
    void aLargeRequestDoesNotWaitForWhatItHasTakenItself() {
        RequestHeapBudget memory = new RequestHeapBudget(100 * MIB, 60_000);
        assertThat(memory.take(10 * MIB)).isTrue();
        assertThat(memory.takeToRead(95 * MIB, 0)).isFalse();
        assertThat(memory.takeToRead(95 * MIB, 10 * MIB)).isTrue();
    }

    /** A timer that runs on would keep the request in the heap. */
    @Test
    void anAdmittedRequestHasNoTimerLeft() {
        List<Future<?>> timeouts = new ArrayList<>();
        EventExecutor timers = new DefaultEventLoop() {
            @Override
            public ScheduledFuture<?> schedule(Runnable end, long delay, TimeUnit unit) {
                ScheduledFuture<?> timeout = super.schedule(end, delay, unit);
                timeouts.add(timeout);
                return timeout;
            }
        };
        RequestHeapBudget memory = new RequestHeapBudget(100 * MIB, 60_000);
        assertThat(memory.take(90 * MIB)).isTrue();
        memory.await(
                50 * MIB,
                0,
                timers,
                Runnable::run,
                refusal -> assertThat(refusal).isNull());
        assertThat(timeouts).hasSize(1).noneMatch(Future::isDone);
        memory.release(90 * MIB);
        assertThat(timeouts).allMatch(Future::isCancelled);
        var _ = timers.shutdownGracefully();
    }

    @Test
    void aRequestIsRefusedWhenNothingIsGivenBackInTime() throws Exception {
        RequestHeapBudget memory = new RequestHeapBudget(100 * MIB, 1);
        assertThat(memory.take(90 * MIB)).isTrue();
        var refused = TIMERS.<Throwable>newPromise();
        memory.await(50 * MIB, 0, TIMERS, Runnable::run, refused::setSuccess);
        assertThat(refused.get()).hasMessageContaining("100 MiB").hasMessageContaining("-Xmx");
        assertThat(memory.refused()).isEqualTo(1);
        assertThat(memory.taken()).isEqualTo(90 * MIB);
    }
}
