package io.synap.bench.row;

import io.synap.bench.load.LoadThreads;
import io.synap.bench.load.LogLineGenerator;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * The row {@code tail}: the time from sending a line to its event in a live tail. Batches are sent on a schedule, and a
 * line is timed from the scheduled time of its batch, so a stall counts in full. Thread-safe, no state.
 */
public final class LiveTailBenchmark {
    private static final int BATCH_LINES = 100;
    private static final Duration INTERVAL = Duration.ofMillis(10);
    private static final int BATCHES = 300;

    private LiveTailBenchmark() {}

    public static void measure(ApiBenchmarkContext run) throws IOException, InterruptedException {
        String project = run.createProject("shop");
        int batches = run.scaledCount(BATCHES);
        try (BufferedReader events = new BufferedReader(
                new InputStreamReader(run.api().open(project + "/logs/stream"), StandardCharsets.UTF_8))) {
            skipTo("event: connected", events);
            run.recordSample(
                    "logs.tail.first",
                    "line to tail just after the start, p99",
                    "ms",
                    millis(round(run, project, events, batches), 99));
            // The two negative rounds are an unrecorded warm-up.
            for (int round = -2; round < run.rounds(); round++) {
                Histogram nanos = round(run, project, events, batches);
                if (round >= 0) {
                    run.recordSample("logs.tail.p50", "line to tail at 10,000 lines/s, p50", "ms", millis(nanos, 50));
                    run.recordSample("logs.tail.p99", "line to tail at 10,000 lines/s, p99", "ms", millis(nanos, 99));
                }
            }
        }
    }

    /** Measures one round. A single sender preserves line order, so an event's index identifies its batch. */
    private static Histogram round(ApiBenchmarkContext run, String project, BufferedReader events, int batches)
            throws IOException, InterruptedException {
        Histogram nanos = new Histogram(3);
        long start = System.nanoTime();
        Callable<Long> sender = () -> {
            LogLineGenerator lines = new LogLineGenerator(batches);
            for (int batch = 0; batch < batches; batch++) {
                long now = System.currentTimeMillis();
                String body = lines.text(BATCH_LINES, now, now);
                long due = start + batch * INTERVAL.toNanos();
                for (long remainingNanos = due - System.nanoTime();
                        remainingNanos > 0;
                        remainingNanos = due - System.nanoTime()) {
                    LockSupport.parkNanos(remainingNanos);
                }
                run.api().post(project + "/logs", body);
            }
            return 0L;
        };
        Callable<Long> reader = () -> {
            for (int line = 0; line < batches * BATCH_LINES; line++) {
                skipTo("event: log-update", events);
                int batch = line / BATCH_LINES;
                nanos.recordValue(System.nanoTime() - start - batch * INTERVAL.toNanos());
            }
            return 0L;
        };
        var _ = LoadThreads.runAll(List.of(sender, reader));
        return nanos;
    }

    /**
     * Skips to the expected line. It needs its own deadline, because SSE keep-alive comments prevent a socket timeout.
     */
    private static void skipTo(String expectedLine, BufferedReader events) throws IOException {
        long start = System.nanoTime();
        for (String line = events.readLine(); !expectedLine.equals(line); line = events.readLine()) {
            if (line == null
                    || System.nanoTime() - start > Duration.ofMinutes(1).toNanos()) {
                throw new EOFException("the tail has not sent " + expectedLine);
            }
        }
    }

    private static double millis(Histogram nanos, double percentile) {
        return nanos.getValueAtPercentile(percentile) / 1e6;
    }
}
