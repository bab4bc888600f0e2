package io.synap.monitoring.replay;

import java.util.concurrent.atomic.LongAdder;

/** What has become of captures and replays in this process. Thread-safe. */
public final class ReplayCounters {
    public final Captures captures = new Captures();
    public final LongAdder same = new LongAdder();
    public final LongAdder different = new LongAdder();
    public final LongAdder refused = new LongAdder();
    public final LongAdder failed = new LongAdder();

    /** Each capture counts in one of these. */
    public static final class Captures {
        public final LongAdder stored = new LongAdder();

        /** No rule has chosen it, or it is that of a replay. */
        public final LongAdder skipped = new LongAdder();

        /** It was beyond the rate. */
        public final LongAdder dropped = new LongAdder();

        /** Its room has refused it. */
        public final LongAdder failed = new LongAdder();
    }
}
