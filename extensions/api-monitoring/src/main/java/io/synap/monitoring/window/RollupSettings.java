package io.synap.monitoring.window;

import java.time.Duration;

/**
 * The request rollup settings, documented in the {@code monitor.windows} configuration section. Immutable.
 *
 * @param grace the allowed lateness of a record, measured from the start of its request
 */
public record RollupSettings(
        Duration grace, int endpointsMax, WindowRetention minutes, WindowRetention hours, WindowRetention days) {

    /** A project's retention per resolution. */
    public record WindowRetention(Duration age, long bytes) {}
}
