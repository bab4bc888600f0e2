package io.synap.server.core.metrics;

import io.synap.protocol.error.ErrorCode;
import java.util.function.BiConsumer;

/** A source of metrics that also feeds the performance monitor. Thread-safe. All counts are since the start. */
public interface RequestMetricSource extends MetricSource {
    /** The requests that a transport has received. */
    default long requests() {
        return 0;
    }

    /** The connections of a transport that are open. */
    default long connections() {
        return 0;
    }

    /**
     * The number of server-side failures. Internal errors are counted from the server's log, not by their transport.
     */
    default long faults() {
        return 0;
    }

    /** Passes the durations of each operation, with a name such as {@code kv.get} or {@code GET /health}. A name can repeat. */
    default void forEachDuration(BiConsumer<String, Histogram> action) {}

    /** Whether {@link #forEachDuration} can pass this name. */
    default boolean isTimed(String operation) {
        return false;
    }

    /**
     * Whether the error means that the server could not accept or confirm a command. MOVED does not count, because
     * redirects are normal in a cluster.
     */
    static boolean isUnavailable(ErrorCode code) {
        return (code.httpStatus() == 503 || code.httpStatus() == 504) && code != ErrorCode.MOVED;
    }
}
