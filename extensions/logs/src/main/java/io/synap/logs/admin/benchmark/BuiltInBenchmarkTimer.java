package io.synap.logs.admin.benchmark;

import io.synap.logs.analysis.duration.DurationHistogram;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures one operation in a closed loop: each client has a thread, and makes its next call after the previous
 * response. Single-use and confined to one thread.
 */
final class BuiltInBenchmarkTimer {
    /** A measurement ends early after writing about this many bytes to the operation log. */
    private static final long LOGGED_BYTES_MAX = 64 << 20;

    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private record ClientResult(DurationHistogram latencies, long durationNanos) {}

    private final BuiltInBenchmarkLoad.Operation operation;
    private final int clients;
    private final long durationNanos;
    private final long callsMax;
    private volatile boolean stopped;

    BuiltInBenchmarkTimer(BuiltInBenchmarkLoad.Operation operation, BuiltInBenchmarkRun run) {
        this.operation = operation;
        clients = run.clients();
        durationNanos = TimeUnit.MILLISECONDS.toNanos(run.durationMs());
        callsMax =
                operation.loggedBytes() == 0 ? Integer.MAX_VALUE : LOGGED_BYTES_MAX / operation.loggedBytes() / clients;
    }

    /**
     * Runs the measurement. All clients have stopped when this returns.
     *
     * @param check runs periodically, and aborts the measurement by throwing
     */
    BuiltInBenchmarkRun.Result measure(Runnable check) {
        List<CompletableFuture<ClientResult>> clientResults = new ArrayList<>();
        try (ExecutorService threads = Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().name("synap-benchmark-", 1).daemon().factory())) {
            try {
                for (int i = 0; i < clients; i++) {
                    BuiltInBenchmarkLoad.ClientLoad load =
                            operation.clientFactory().apply(i);
                    clientResults.add(CompletableFuture.supplyAsync(() -> warmUpAndTime(load), threads));
                }
                while (!clientResults.stream().allMatch(CompletableFuture::isDone)
                        && clientResults.stream().noneMatch(CompletableFuture::isCompletedExceptionally)) {
                    check.run();
                    LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
                }
            } finally {
                stopped = true;
            }
        }
        try {
            return aggregate(clientResults.stream().map(CompletableFuture::join).toList());
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /** Uses the first third of the time and calls for JIT warm-up, and measures the rest. */
    private ClientResult warmUpAndTime(BuiltInBenchmarkLoad.ClientLoad load) {
        var _ = time(load, durationNanos / 3, callsMax / 3);
        return time(load, durationNanos - durationNanos / 3, callsMax - callsMax / 3);
    }

    private ClientResult time(BuiltInBenchmarkLoad.ClientLoad load, long nanosMax, long countMax) {
        DurationHistogram latencies = new DurationHistogram();
        long start = System.nanoTime();
        long end;
        int count = 0;
        do {
            long before = System.nanoTime();
            load.execute(count++);
            end = System.nanoTime();
            latencies.add((end - before) / 1e6);
        } while (end - start < nanosMax && count < countMax && !stopped);
        return new ClientResult(latencies, end - start);
    }

    private BuiltInBenchmarkRun.Result aggregate(List<ClientResult> clientResults) {
        DurationHistogram merged = new DurationHistogram();
        long longestNanos = 1;
        for (ClientResult clientResult : clientResults) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            clientResult.latencies.write(bytes);
            merged.merge(ByteBuffer.wrap(bytes.toByteArray()));
            longestNanos = Math.max(longestNanos, clientResult.durationNanos);
        }
        return new BuiltInBenchmarkRun.Result(
                operation.resourceName(),
                merged.count(),
                Math.max(1, Math.round(merged.count() * 1e9 / longestNanos)),
                rounded(merged.percentile(50)),
                rounded(merged.percentile(99)),
                rounded(merged.max()),
                /* comparedWith= */ null,
                /* slowerPercent= */ null,
                /* verdict= */ null);
    }

    private static double rounded(double millis) {
        return Math.round(millis * 1e5) / 1e5;
    }
}
