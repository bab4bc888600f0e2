package io.synap.replication.backup;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs blocking steps in parallel, on at most one thread for each processor. Thread-safe, no state. */
final class ParallelSteps {
    @FunctionalInterface
    interface Step {
        void run() throws IOException;
    }

    private ParallelSteps() {}

    /** Returns when all steps have ended, and then throws the first failure. */
    static void runAll(List<Step> steps) throws IOException {
        var _ = callAll(steps.stream()
                .<Callable<Boolean>>map(step -> () -> {
                    step.run();
                    return true;
                })
                .toList());
    }

    /** Like {@link #runAll}, and returns the results in order. */
    static <T> List<T> callAll(List<Callable<T>> tasks) throws IOException {
        try (ExecutorService executor = Executors.newFixedThreadPool(
                Runtime.getRuntime().availableProcessors(),
                Thread.ofPlatform().name("synap-restore-", 0).factory())) {
            List<T> results = new ArrayList<>();
            for (Future<T> task : executor.invokeAll(tasks)) {
                results.add(task.get());
            }
            return results;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted during a restore");
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException cause -> throw cause;
                case UncheckedIOException cause -> throw cause.getCause();
                case Error cause -> throw cause;
                case null, default -> throw new IOException("the restore has failed: " + e.getCause(), e.getCause());
            }
        }
    }
}
