package io.synap.server.core.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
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
    void lessMemoryIsAvailableToRequestsAsLongLivedObjectsFillTheHeap() {
        RequestHeapBudget heapBudget = new RequestHeapBudget(50 * FakeHeap.MB, 60_000);
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(60, 0);
            assertThat(heapBudget.tryReserveForParsing(31 * FakeHeap.MB, 0)).isFalse();
            assertThat(heapBudget.tryReserveForParsing(30 * FakeHeap.MB, 0)).isTrue();
            heapBudget.release(30 * FakeHeap.MB);
            heap.collected(99, 0);
            assertThat(heapBudget.tryReserveForParsing(1024, 0)).isTrue();
        }
    }

    @Test
    void fullGcIsTriggeredOnlyIfFreedGarbageCouldMakeTheRequestFit() {
        RequestHeapBudget heapBudget = new RequestHeapBudget(50 * FakeHeap.MB, 60_000);
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(20, 35);
            assertThat(heapBudget.tryReserveForParsing(30 * FakeHeap.MB, 0)).isTrue();
            assertThat(heapBudget.tryReserveForParsing(21 * FakeHeap.MB, 0)).isFalse();
            assertThat(heap.fullCollections()).isZero();
            assertThat(heapBudget.tryReserveForParsing(20 * FakeHeap.MB, 0)).isTrue();
            assertThat(heap.fullCollections()).isEqualTo(1);
        }
    }

    @Test
    void largeRequestsWaitForMemoryInOrderWhileSmallRequestsProceed() {
        RequestHeapBudget heapBudget = new RequestHeapBudget(100 * MIB, 60_000);
        List<String> admitted = new ArrayList<>();
        assertThat(heapBudget.tryReserve(90 * MIB)).isTrue();
        heapBudget.await(50 * MIB, 0, TIMERS, Runnable::run, refusal -> admitted.add("first " + refusal));
        heapBudget.await(50 * MIB, 0, TIMERS, Runnable::run, refusal -> admitted.add("second " + refusal));
        assertThat(heapBudget.tryReserveForParsing(5 * MIB, 0)).isFalse();
        assertThat(heapBudget.tryReserveForParsing(1024, 0)).isTrue();
        assertThat(admitted).isEmpty();
        heapBudget.release(90 * MIB + 1024);
        assertThat(admitted).containsExactly("first null", "second null");
        assertThat(heapBudget.reservedBytes()).isEqualTo(100 * MIB);
        assertThat(heapBudget.refusedCount()).isZero();
    }

    @Test
    void largeRequestIsNotBlockedByItsOwnReservation() {
        RequestHeapBudget heapBudget = new RequestHeapBudget(100 * MIB, 60_000);
        assertThat(heapBudget.tryReserve(10 * MIB)).isTrue();
        assertThat(heapBudget.tryReserveForParsing(95 * MIB, 0)).isFalse();
        assertThat(heapBudget.tryReserveForParsing(95 * MIB, 10 * MIB)).isTrue();
    }

    @Test
    void requestOfATerminatedEventLoopDoesNotBlockLaterRequests() {
        RequestHeapBudget heapBudget = new RequestHeapBudget(100 * MIB, 60_000);
        EventExecutor loop = new DefaultEventExecutor();
        List<String> admitted = new ArrayList<>();
        assertThat(heapBudget.tryReserve(90 * MIB)).isTrue();
        heapBudget.await(50 * MIB, 0, loop, loop, refusal -> admitted.add("first " + refusal));
        var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        heapBudget.await(5 * MIB, 0, TIMERS, Runnable::run, refusal -> admitted.add("second " + refusal));
        assertThat(admitted).containsExactly("second null");
        heapBudget.release(95 * MIB);
        assertThat(heapBudget.reservedBytes()).isZero();
    }

    @Test
    void reservationIsUndoneIfTheEventLoopRejectsTheCallback() {
        RequestHeapBudget heapBudget = new RequestHeapBudget(100 * MIB, 60_000);
        Executor rejecting = _ -> {
            throw new RejectedExecutionException();
        };
        assertThat(heapBudget.tryReserve(90 * MIB)).isTrue();
        heapBudget.await(50 * MIB, 0, TIMERS, rejecting, _ -> {});
        heapBudget.release(90 * MIB);
        assertThat(heapBudget.reservedBytes()).isZero();
    }

    /** A timer that runs on would keep the request in the heap. */
    @Test
    void waitTimeoutIsCancelledOnceTheRequestGetsItsMemory() {
        List<Future<?>> timeouts = new ArrayList<>();
        EventExecutor timers = new DefaultEventLoop() {
            @Override
            public ScheduledFuture<?> schedule(Runnable end, long delay, TimeUnit unit) {
                ScheduledFuture<?> timeout = super.schedule(end, delay, unit);
                timeouts.add(timeout);
                return timeout;
            }
        };
        RequestHeapBudget heapBudget = new RequestHeapBudget(100 * MIB, 60_000);
        assertThat(heapBudget.tryReserve(90 * MIB)).isTrue();
        heapBudget.await(
                50 * MIB,
                0,
                timers,
                Runnable::run,
                refusal -> assertThat(refusal).isNull());
        assertThat(timeouts).hasSize(1).noneMatch(Future::isDone);
        heapBudget.release(90 * MIB);
        assertThat(timeouts).allMatch(Future::isCancelled);
        var _ = timers.shutdownGracefully();
    }

    @Test
    void waitingRequestIsRejectedAfterTimeout() throws Exception {
        RequestHeapBudget heapBudget = new RequestHeapBudget(100 * MIB, 1);
        assertThat(heapBudget.tryReserve(90 * MIB)).isTrue();
        var refused = TIMERS.<Throwable>newPromise();
        heapBudget.await(50 * MIB, 0, TIMERS, Runnable::run, refused::setSuccess);
        assertThat(refused.get()).hasMessageContaining("100 MiB").hasMessageContaining("-Xmx");
        assertThat(heapBudget.refusedCount()).isEqualTo(1);
        assertThat(heapBudget.reservedBytes()).isEqualTo(90 * MIB);
    }
}
