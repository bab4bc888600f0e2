package io.synap.monitoring.replay;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.concurrent.atomic.LongAdder;

/** This process's metrics of captures and replays. Thread-safe. */
public final class HttpReplayCounters implements ExtensionMetrics {
    public final Captures captures = new Captures();
    public final LongAdder same = new LongAdder();
    public final LongAdder different = new LongAdder();
    public final LongAdder refused = new LongAdder();
    public final LongAdder failed = new LongAdder();

    /** Capture counts by outcome. Each capture increments exactly one counter. */
    public static final class Captures {
        public final LongAdder stored = new LongAdder();

        /** Captures that were not sampled, or that came from a replay. */
        public final LongAdder skipped = new LongAdder();

        /** Captures dropped by the rate limit. */
        public final LongAdder dropped = new LongAdder();

        /** Captures that could not be stored. */
        public final LongAdder failed = new LongAdder();
    }

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter("replay_captures_total", "Captures that services have offered, by result.", points -> {
            points.add(captures.stored, "result", "stored");
            points.add(captures.skipped, "result", "skipped");
            points.add(captures.dropped, "result", "dropped");
            points.add(captures.failed, "result", "failed");
        });
        sink.counter("replay_requests_total", "Replays of snapshots, by result.", points -> {
            points.add(same, "result", "same");
            points.add(different, "result", "different");
            points.add(refused, "result", "refused");
            points.add(failed, "result", "failed");
        });
    }
}
