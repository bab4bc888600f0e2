package io.synap.monitoring.window;

import java.util.concurrent.atomic.LongAdder;

/** Counts this process's commits to the request rollups, for the metrics. Thread-safe. */
public final class RollupCounters {
    public final LongAdder folded = new LongAdder();
    public final LongAdder late = new LongAdder();
    public final LongAdder future = new LongAdder();
    public final LongAdder lostBatches = new LongAdder();
    public final LongAdder errors = new LongAdder();
}
