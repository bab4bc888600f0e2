package io.synap.server.transport.resp.stats;

import io.synap.server.core.metrics.RequestMetricSource;

/** The counters of the Redis protocol. */
public enum RespCounterType {
    CONNECTIONS_OPENED,
    CONNECTIONS_CLOSED,
    /** Connections above {@code resp.connections_max}. */
    CONNECTIONS_REJECTED,
    /** Connections that were closed because their buffers exceeded a limit. */
    BUFFER_LIMITS_EXCEEDED,
    /** Connections that were closed because they sent HTTP or TLS. */
    WRONG_PROTOCOLS,
    COMMANDS,
    /** Error replies. */
    ERRORS,
    /**
     * The error replies whose code means that the server is unavailable; see {@link RequestMetricSource#isUnavailable}.
     */
    UNAVAILABLE,
    BYTES_RECEIVED,
    BYTES_SENT
}
