package io.synap.replication.scheduler;

import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The monotonic clock, the background tasks and the retries of one server's cluster code. Thread-safe.
 *
 * <p>Each {@link Task} has its own named thread, so a task that blocks delays no other. A task that throws is logged and
 * counted in {@link #failedTasks}; a periodic task then runs again after its interval.
 *
 * <p>Cancellation is cooperative. {@link Task#close} stops one task, and {@link #close} stops all. Neither interrupts a
 * thread, because an interrupt during file I/O closes the {@code FileChannel} for all its users. Instead, the sleeps and
 * retries of a stopped task end at once. Threads that are not tasks may sleep and retry too, and count as stopped once
 * the scheduler is closed. Event loops may read the clock and start tasks, but must not sleep.
 */
public final class ClusterScheduler implements AutoCloseable {
    /** One attempt of {@link #retry}. Only an {@link IOException} is retried. */
    @FunctionalInterface
    public interface Attempt<T extends @Nullable Object> {
        T run() throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ClusterScheduler.class);

    private final LongSupplier nanoClock;
    private final ThreadFactory threads;
    private final ThreadFactory platformThreads;
    private final LongAdder failedTasks = new LongAdder();
    private final CountDownLatch closed = new CountDownLatch(1);
    /** The running tasks, in the order of their start. Guarded by this. */
    private final Map<Thread, Task> tasks = new LinkedHashMap<>();

    /**
     * Creates a scheduler that takes all its threads from one factory.
     *
     * @param nanoClock the source of {@link #nanoTime} and of deadlines; sleeps and intervals use the JDK's timed waits
     */
    public ClusterScheduler(LongSupplier nanoClock, ThreadFactory threads) {
        this(nanoClock, threads, threads);
    }

    private ClusterScheduler(LongSupplier nanoClock, ThreadFactory threads, ThreadFactory platformThreads) {
        this.nanoClock = nanoClock;
        this.threads = threads;
        this.platformThreads = platformThreads;
    }

    /** Creates a scheduler with the system's clock and virtual threads. It holds no resources until a task starts. */
    public static ClusterScheduler system() {
        return new ClusterScheduler(
                System::nanoTime,
                Thread.ofVirtual().factory(),
                Thread.ofPlatform().daemon().factory());
    }

    public long nanoTime() {
        return nanoClock.getAsLong();
    }

    /** Returns the whole milliseconds since an earlier reading of {@link #nanoTime}. */
    public long millisSince(long startNanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime() - startNanos);
    }

    /** Returns the deadline of a timeout that starts now. */
    public Deadline deadline(Duration timeout) {
        return new Deadline(nanoClock, timeout);
    }

    /** Runs the body once, unless the scheduler is closed. */
    public Task start(String name, Task.Body body) {
        return launch(name, threads, task -> runAndReport(task, body));
    }

    /** As {@link #start}, for CPU-bound work and long file I/O, which would occupy a carrier of the virtual threads. */
    public Task startOnPlatformThread(String name, Task.Body body) {
        return launch(name, platformThreads, task -> runAndReport(task, body));
    }

    /** Runs the body with a fixed delay between runs until the task is stopped. The first run follows one interval. */
    public Task repeat(String name, Duration interval, Task.Body body) {
        return launch(name, threads, task -> runPeriodically(task, interval, body));
    }

    /** As {@link #repeat}, for work that must neither occupy nor wait for a carrier of the virtual threads. */
    public Task repeatOnPlatformThread(String name, Duration interval, Task.Body body) {
        return launch(name, platformThreads, task -> runPeriodically(task, interval, body));
    }

    /**
     * Computes a result in a task. A failure goes to the future, and is neither logged nor counted. If the scheduler is
     * closed, the future fails with a {@link RejectedExecutionException}.
     */
    public synchronized <T extends @Nullable Object> CompletableFuture<T> submit(String name, Callable<T> body) {
        if (closed.getCount() == 0) {
            return CompletableFuture.failedFuture(new RejectedExecutionException("the server is shutting down"));
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        start(name, () -> {
            try {
                result.complete(body.call());
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /** Returns an executor that runs each action after a delay, or at once when the scheduler is closed. */
    public Executor delayedExecutor(String name, Duration delay) {
        return action -> {
            var _ = submit(name, () -> trySleep(delay)).whenComplete((_, _) -> action.run());
        };
    }

    /** Starts a task that runs actions in submission order. */
    public SerialExecutor serialExecutor(String name) {
        return new SerialExecutor(this, name);
    }

    /**
     * Returns a factory of numbered platform threads for a bounded pool. They are not tasks, so the pool's owner must
     * {@linkplain #reportFailure report} their failures and shut them down.
     */
    public ThreadFactory threadFactory(String name) {
        AtomicLong count = new AtomicLong();
        return action -> {
            Thread thread = platformThreads.newThread(action);
            thread.setName(name + "-" + count.getAndIncrement());
            return thread;
        };
    }

    /** Whether the caller should end its work, because it was stopped or interrupted. */
    public boolean isStopping() {
        return stopSignal().getCount() == 0 || Thread.currentThread().isInterrupted();
    }

    /**
     * Blocks the caller for the duration.
     *
     * @throws InterruptedException if the caller is stopped or interrupted, before or during the sleep
     */
    public void sleep(Duration duration) throws InterruptedException {
        if (stopSignal().await(duration.toNanos(), TimeUnit.NANOSECONDS)) {
            throw new InterruptedException("the task was stopped");
        }
    }

    /** As {@link #sleep}, but returns false instead of throwing. It preserves the thread's interrupt status. */
    public boolean trySleep(Duration duration) {
        try {
            return !stopSignal().await(duration.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Polls a condition until it holds. Returns false if the deadline expires or the caller is stopped before that. */
    public boolean pollUntil(Deadline deadline, Duration interval, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            if (deadline.isExpired() || !trySleep(interval)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Repeats an attempt until it succeeds. It makes at least one attempt, and checks the deadline after each failure.
     *
     * @throws IOException the last failure, if the deadline has expired or the caller is stopped
     */
    public <T extends @Nullable Object> T retry(Deadline deadline, Backoff backoff, Attempt<T> attempt)
            throws IOException {
        for (int failures = 1; ; failures++) {
            try {
                return attempt.run();
            } catch (IOException e) {
                if (deadline.isExpired() || !trySleep(backoff.delay(failures))) {
                    throw e;
                }
            }
        }
    }

    /** Logs and counts a failure of background work that runs on a pool, as if a task had thrown it. */
    public void reportFailure(String name, Throwable failure) {
        report(name, failure, isStopping());
    }

    /**
     * As {@link #reportFailure}, for a loop that retries. It ignores I/O errors and refused operations, which are normal
     * during elections, partitions and overload.
     */
    public void reportIfUnexpected(String name, Exception failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (!(cause instanceof IOException
                || cause instanceof UncheckedIOException
                || cause instanceof SynapException
                || cause instanceof RejectedExecutionException)) {
            reportFailure(name, failure);
        }
    }

    /** Returns the number of task runs that have thrown an exception before their task was stopped. */
    public long failedTasks() {
        return failedTasks.sum();
    }

    /** Stops all tasks as {@link Task#close} does, and starts no further ones. */
    @Override
    public synchronized void close() {
        closed.countDown();
        tasks.values().forEach(Task::close);
    }

    private synchronized Task launch(String name, ThreadFactory factory, Consumer<Task> main) {
        Task task = new Task(name, factory, self -> {
            try {
                main.accept(self);
            } finally {
                unregister(self);
            }
        });
        if (closed.getCount() == 0) {
            task.close();
        } else {
            task.thread.start();
            tasks.put(task.thread, task);
        }
        return task;
    }

    private synchronized void unregister(Task task) {
        tasks.remove(task.thread);
    }

    private synchronized CountDownLatch stopSignal() {
        Task task = tasks.get(Thread.currentThread());
        return task == null ? closed : task.stopped;
    }

    private void runPeriodically(Task task, Duration interval, Task.Body body) {
        while (task.awaitNextRun(interval.toNanos())) {
            runAndReport(task, body);
        }
    }

    private void runAndReport(Task task, Task.Body body) {
        try {
            body.run();
        } catch (InterruptedException e) {
            task.close();
        } catch (Throwable e) {
            report(task.thread.getName(), e, task.isStopped());
        }
    }

    private void report(String name, Throwable failure, boolean isStopping) {
        if (isStopping) {
            // The owner may already have closed the resources that the task uses.
            LOG.debug("the task {} has failed while stopping", name, failure);
        } else {
            failedTasks.increment();
            LOG.error("the task {} has failed", name, failure);
        }
    }
}
