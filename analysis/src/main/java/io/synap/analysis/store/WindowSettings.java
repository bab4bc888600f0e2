package io.synap.analysis.store;

import java.time.Duration;

/**
 * The request rollup settings; the server's section {@code monitor.windows} explains them. Immutable.
 *
 * @param grace how long after its start a request may be reported
 */
public record WindowSettings(Duration grace, int endpointsMax, Kept minutes, Kept hours, Kept days) {
    public static final WindowSettings NONE = new WindowSettings(Duration.ZERO, 0, Kept.NONE, Kept.NONE, Kept.NONE);

    /** How much a project keeps of one level. */
    public record Kept(Duration age, long bytes) {
        static final Kept NONE = new Kept(Duration.ZERO, 0);
    }
}
