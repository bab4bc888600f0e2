package io.synap.monitoring.window;

import java.time.Duration;

/**
 * The request rollup settings, documented in the {@code monitor.windows} configuration section. Immutable.
 *
 * @param grace how long a window stays open after its end
 */
public record RollupSettings(
        Duration grace, int endpointsMax, WindowRetention minutes, WindowRetention hours, WindowRetention days) {

    /** A project's retention per resolution. */
    public record WindowRetention(Duration age, long bytes) {}
}
