package io.synap.monitoring.window;

import java.time.Duration;

/**
 * The request rollup settings; the server's section {@code monitor.windows} explains them. Immutable.
 *
 * @param grace how long after its start a request may be reported
 */
public record RollupSettings(
        Duration grace, int endpointsMax, WindowRetention minutes, WindowRetention hours, WindowRetention days) {

    /** A project's retention per resolution. */
    public record WindowRetention(Duration age, long bytes) {}
}
