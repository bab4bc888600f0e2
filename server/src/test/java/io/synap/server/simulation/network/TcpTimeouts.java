package io.synap.server.simulation.network;

import io.vertx.core.net.TcpConfig;
import io.vertx.core.net.TcpOption;
import java.util.concurrent.TimeUnit;

/**
 * The socket options that decide when the kernel gives up a connection; see tcp(7). Immutable.
 *
 * @param idleNanos the idle time before the first keep-alive probe, or 0 without keep-alive
 * @param userTimeoutNanos TCP_USER_TIMEOUT, or 0 for the system's limits
 */
record TcpTimeouts(long idleNanos, long probeIntervalNanos, int probes, long userTimeoutNanos) {
    static final TcpTimeouts DEFAULT = new TcpTimeouts(0, 0, 0, 0);

    /** Options that are not set have the defaults of Linux. */
    static TcpTimeouts of(TcpConfig config) {
        return new TcpTimeouts(
                config.isSoKeepAlive() ? TimeUnit.SECONDS.toNanos(option(config, TcpOption.KEEPIDLE, 7200)) : 0,
                TimeUnit.SECONDS.toNanos(option(config, TcpOption.KEEPINTVL, 75)),
                option(config, TcpOption.KEEPCNT, 9),
                TimeUnit.MILLISECONDS.toNanos(option(config, TcpOption.USER_TIMEOUT, 0)));
    }

    /** The time without any response after which keep-alive closes a connection. */
    long keepAliveLimitNanos() {
        return userTimeoutNanos > 0
                ? Math.max(userTimeoutNanos, idleNanos + probeIntervalNanos)
                : idleNanos + probes * probeIntervalNanos;
    }

    private static int option(TcpConfig config, TcpOption<Integer> option, int defaultValue) {
        Integer value = config.getOption(option);
        return value == null || value <= 0 ? defaultValue : value;
    }
}
