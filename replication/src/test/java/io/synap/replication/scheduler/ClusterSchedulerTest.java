package io.synap.replication.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ClusterSchedulerTest {
    private static final Duration SHORT = Duration.ofNanos(1);
    private static final Duration FOREVER = Duration.ofDays(1);

    /** The clock starts just before its overflow, which deadlines must tolerate. */
    private final AtomicLong clock = new AtomicLong(Long.MAX_VALUE - 1);

    private final ClusterScheduler scheduler =
            new ClusterScheduler(clock::get, Thread.ofVirtual().factory());
    private final AtomicInteger runs = new AtomicInteger();
    private final Semaphore entered = new Semaphore(0);
    private final CountDownLatch release = new CountDownLatch(1);

    @AfterEach
    void closeScheduler() {
        scheduler.close();
    }

    @Test
    void deadlineExpiresOnTheInjectedClock() {
        Deadline deadline = scheduler.deadline(Duration.ofNanos(10));
        assertThat(deadline.isExpired()).isFalse();
        clock.addAndGet(9);
        assertThat(deadline.remainingNanos()).isOne();
        clock.addAndGet(2);
        assertThat(deadline.isExpired()).isTrue();
        assertThat(deadline.remainingNanos()).isZero();
    }

    @Test
    void backoffGrowsLinearlyUpToItsMaximum() {
        Backoff backoff = new Backoff(Duration.ofMillis(100), Duration.ofMillis(250));
        assertThat(Stream.of(1, 2, 3, Integer.MAX_VALUE).map(backoff::delay).map(Duration::toMillis))
                .containsExactly(100L, 200L, 250L, 250L);
        assertThatThrownBy(() -> Backoff.fixed(Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void retryLoopCountsOnlyUnexpectedFailuresBeforeShutdown() {
        scheduler.reportIfUnexpected("loop", new IOException("no leader"));
        scheduler.reportIfUnexpected("loop", new CompletionException(new SynapException(ErrorCode.NO_LEADER)));
        assertThat(scheduler.failedTasks()).isZero();
        scheduler.reportIfUnexpected("loop", new IllegalStateException("a defect"));
        assertThat(scheduler.failedTasks()).isOne();
        scheduler.close();
        scheduler.reportIfUnexpected("loop", new IllegalStateException("the log is closed"));
        assertThat(scheduler.failedTasks()).isOne();
    }

    @Test
    void interruptedCallerAbortsAllTasksThatItJoins() {
        List<Task> calls = List.of(scheduler.start("first", release::await), scheduler.start("second", release::await));
        Thread.currentThread().interrupt();
        calls.forEach(Task::joinOrInterrupt);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(calls).noneMatch(call -> call.thread.isAlive());
    }

    @Test
    void retryReturnsTheFirstSuccess() throws IOException {
        String result = scheduler.retry(
                scheduler.deadline(FOREVER), Backoff.fixed(SHORT), () -> runs.get() < 2 ? failAttempt() : "done");
        assertThat(result).isEqualTo("done");
    }

    @Test
    void retryThrowsTheLastFailureAtTheDeadline() {
        Deadline deadline = scheduler.deadline(Duration.ofNanos(3));
        assertThatThrownBy(() -> scheduler.retry(deadline, Backoff.fixed(SHORT), this::failAttempt))
                .hasMessage("attempt 3");
    }

    @Test
    void pollingEndsWhenTheConditionHoldsOrTheDeadlineExpires() {
        Deadline deadline = scheduler.deadline(Duration.ofNanos(3));
        assertThat(scheduler.pollUntil(deadline, SHORT, () -> runs.incrementAndGet() == 5))
                .isTrue();
        assertThat(scheduler.pollUntil(deadline, SHORT, () -> clock.incrementAndGet() == 0))
                .isFalse();
    }

    @Test
    void periodicTaskRunsAgainAfterACountedFailure() {
        scheduler
                .repeat("failing", SHORT, () -> {
                    if (runs.incrementAndGet() < 3) {
                        throw new IllegalStateException("expected");
                    }
                    scheduler.close();
                    throw new IllegalStateException("a failure during the shutdown is not counted");
                })
                .join();
        assertThat(scheduler.failedTasks()).isEqualTo(2);
    }

    @Test
    void wakeUpDuringARunCausesAnotherRun() throws InterruptedException {
        Task task = scheduler.repeat("woken", FOREVER, this::blockUntilReleased);
        task.wake();
        entered.acquire();
        task.wake();
        task.wake();
        release.countDown();
        entered.acquire();
        task.close();
        task.join();
        assertThat(entered.availablePermits()).isZero();
    }

    @Test
    void blockedTaskDelaysNoOtherAndEndsWhenInterrupted() throws InterruptedException {
        Task blocked = scheduler.start("blocked", this::blockUntilReleased);
        entered.acquire();
        assertThat(scheduler
                        .submit("other", () -> Thread.currentThread().getName())
                        .join())
                .isEqualTo("other");
        blocked.interrupt();
        blocked.join();
        assertThat(scheduler.failedTasks()).isZero();
    }

    @Test
    void closingATaskEndsOnlyItsOwnSleep() {
        Task task = scheduler.start("sleeping", () -> scheduler.sleep(FOREVER));
        task.close();
        task.join();
        assertThat(scheduler.submit("other", () -> scheduler.trySleep(SHORT)).join())
                .isTrue();
    }

    @Test
    void closeStopsAllTasksAndStartsNoMore() {
        List<Task> tasks = List.of(
                scheduler.start("sleeping", () -> scheduler.sleep(FOREVER)),
                scheduler.repeat("periodic", FOREVER, runs::incrementAndGet),
                scheduler.serialExecutor("serial").task());
        scheduler.close();
        tasks.forEach(Task::join);
        scheduler.start("late", runs::incrementAndGet).join();
        assertThatThrownBy(scheduler.submit("late", runs::incrementAndGet)::join)
                .hasCauseInstanceOf(RejectedExecutionException.class);
        assertThat(runs).hasValue(0);
        assertThatThrownBy(
                        () -> scheduler.retry(scheduler.deadline(FOREVER), Backoff.fixed(FOREVER), this::failAttempt))
                .hasMessage("attempt 1");
    }

    @Test
    void closeLeavesTheFileChannelOfARunningTaskOpen(@TempDir Path folder) throws IOException {
        try (FileChannel file =
                FileChannel.open(folder.resolve("file"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            CompletableFuture<Integer> written = scheduler.submit("writer", () -> {
                assertThat(scheduler.trySleep(FOREVER)).isFalse();
                return file.write(ByteBuffer.allocate(1));
            });
            scheduler.close();
            assertThat(written.join()).isOne();
            assertThat(file.isOpen()).isTrue();
        }
    }

    @Test
    void submitReportsAFailureOnlyToItsCaller() {
        assertThatThrownBy(scheduler.submit("failing", this::failAttempt)::join).hasRootCauseMessage("attempt 1");
        assertThat(scheduler.failedTasks()).isZero();
    }

    @Test
    void serialExecutorKeepsTheOrderAfterAFailureAndDropsActionsOnceStopped() {
        SerialExecutor executor = scheduler.serialExecutor("serial");
        List<Integer> order = new ArrayList<>();
        executor.execute(() -> {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("expected");
        });
        for (int i = 0; i < 1_000; i++) {
            int number = i;
            executor.execute(() -> order.add(number));
        }
        executor.execute(executor.task()::close);
        executor.execute(order::clear);
        executor.task().join();
        assertThat(order).hasSize(1_000).isSorted();
        assertThat(scheduler.failedTasks()).isOne();
    }

    /** Fails after one nanosecond on the injected clock. */
    private String failAttempt() throws IOException {
        clock.incrementAndGet();
        throw new IOException("attempt " + runs.incrementAndGet());
    }

    private void blockUntilReleased() throws InterruptedException {
        entered.release();
        release.await();
    }
}
