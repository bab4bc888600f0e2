package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * A thread pool for load generators. The first task failure is rethrown on the measuring thread. Confined to the
 * measuring thread.
 */
public final class LoadThreads implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(2);

    /** The work of one thread. */
    @FunctionalInterface
    public interface Task {
        void run() throws IOException, InterruptedException;
    }

    private final ExecutorService threads;
    private final CompletableFuture<Void> failure = new CompletableFuture<>();

    public LoadThreads(int count) {
        this(Executors.newFixedThreadPool(
                count, Thread.ofPlatform().daemon().name("load-", 0).factory()));
    }

    private LoadThreads(ExecutorService threads) {
        this.threads = threads;
    }

    /** Runs each task on a virtual thread, for thousands of concurrent clients. */
    public static LoadThreads virtual() {
        return new LoadThreads(Executors.newVirtualThreadPerTaskExecutor());
    }
    /** Runs each client on a thread of its own, and returns the sum of their results. */
    public static long runAll(List<Callable<Long>> clients) throws IOException, InterruptedException {
        try (LoadThreads threads = new LoadThreads(clients.size())) {
            return threads.sum(clients);
        }
    }
    /** As {@link #runAll}, on these threads. */
    public long sum(List<Callable<Long>> clients) throws IOException, InterruptedException {
        long sum = 0;
        try {
            for (Future<Long> client : threads.invokeAll(clients)) {
                sum += client.get();
            }
        } catch (ExecutionException e) {
            throw unwrap(e);
        }
        return sum;
    }

    public Future<?> start(Task task) {
        return threads.submit(() -> {
            try {
                task.run();
            } catch (Throwable e) {
                failure.completeExceptionally(e);
            }
        });
    }
    /** Waits this long, or throws the first failure of a started task. */
    public void runFor(Duration time) throws IOException, InterruptedException {
        try {
            failure.get(time.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return;
        } catch (ExecutionException e) {
            throw unwrap(e);
        }
    }
    /** Waits for a condition that the tasks make true; false after the timeout. */
    public boolean await(BooleanSupplier condition, Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            runFor(POLL);
        }
        return true;
    }
    /** Waits until these tasks have succeeded. */
    public void join(List<Future<?>> tasks, Duration timeout) throws IOException, InterruptedException {
        if (!await(() -> tasks.stream().allMatch(Future::isDone), timeout)) {
            throw new MeasurementException("the server did not answer within " + timeout.toSeconds() + " s");
        }
        // Rethrows the failure of a task, if there was one.
        runFor(Duration.ZERO);
    }

    private static IOException unwrap(ExecutionException e) throws InterruptedException {
        return switch (e.getCause()) {
            case IOException io -> io;
            case UncheckedIOException io -> Objects.requireNonNull(io.getCause());
            case InterruptedException interrupted -> throw interrupted;
            case MeasurementException failed -> throw failed;
            case null, default -> throw new MeasurementException("the load failed: " + e.getCause(), e);
        };
    }
    /** Waits for the threads, so their connections must be closed first. */
    @Override
    public void close() {
        threads.close();
    }
}
