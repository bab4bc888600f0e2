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

/** Times one operation. Each client has a thread, and makes its next call when it has the answer. Used once, by one thread. */
final class BuiltInBenchmarkTimer {
    /** An operation ends early when it has written about this much to the log. */
    private static final long LOGGED_BYTES_MAX = 64 << 20;

    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private record Share(DurationHistogram latencies, long nanos) {}

    private final BuiltInBenchmarkLoad.Operation operation;
    private final int clients;
    private final long nanos;
    private final long callsMax;
    private volatile boolean stopped;

    BuiltInBenchmarkTimer(BuiltInBenchmarkLoad.Operation operation, BuiltInBenchmarkRun run) {
        this.operation = operation;
        clients = run.clients();
        nanos = TimeUnit.MILLISECONDS.toNanos(run.durationMs());
        callsMax =
                operation.loggedBytes() == 0 ? Integer.MAX_VALUE : LOGGED_BYTES_MAX / operation.loggedBytes() / clients;
    }

    /** @param check runs from time to time, and ends the measurement by an exception. No client calls after the return */
    BuiltInBenchmarkRun.Result take(Runnable check) {
        List<CompletableFuture<Share>> shares = new ArrayList<>();
        try (ExecutorService threads = Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().name("synap-benchmark-", 1).daemon().factory())) {
            try {
                for (int i = 0; i < clients; i++) {
                    BuiltInBenchmarkLoad.Calls calls = operation.client().apply(i);
                    shares.add(CompletableFuture.supplyAsync(() -> warmUpAndTime(calls), threads));
                }
                while (!shares.stream().allMatch(CompletableFuture::isDone)
                        && shares.stream().noneMatch(CompletableFuture::isCompletedExceptionally)) {
                    check.run();
                    LockSupport.parkNanos(CHECK_NANOS);
                }
            } finally {
                stopped = true;
            }
        }
        try {
            return result(shares.stream().map(CompletableFuture::join).toList());
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    /** The first third lets the compiler work. */
    private Share warmUpAndTime(BuiltInBenchmarkLoad.Calls calls) {
        var _ = time(calls, nanos / 3, callsMax / 3);
        return time(calls, nanos - nanos / 3, callsMax - callsMax / 3);
    }

    private Share time(BuiltInBenchmarkLoad.Calls calls, long nanosMax, long countMax) {
        DurationHistogram latencies = new DurationHistogram();
        long start = System.nanoTime();
        long end;
        int count = 0;
        do {
            long before = System.nanoTime();
            calls.make(count++);
            end = System.nanoTime();
            latencies.add((end - before) / 1e6);
        } while (end - start < nanosMax && count < countMax && !stopped);
        return new Share(latencies, end - start);
    }

    private BuiltInBenchmarkRun.Result result(List<Share> shares) {
        DurationHistogram all = new DurationHistogram();
        long longest = 1;
        for (Share share : shares) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            share.latencies.write(bytes);
            all.merge(ByteBuffer.wrap(bytes.toByteArray()));
            longest = Math.max(longest, share.nanos);
        }
        return new BuiltInBenchmarkRun.Result(
                operation.name(),
                all.count(),
                Math.max(1, Math.round(all.count() * 1e9 / longest)),
                rounded(all.percentile(50)),
                rounded(all.percentile(99)),
                rounded(all.max()),
                null,
                null,
                null);
    }

    private static double rounded(double millis) {
        return Math.round(millis * 1e5) / 1e5;
    }
}
