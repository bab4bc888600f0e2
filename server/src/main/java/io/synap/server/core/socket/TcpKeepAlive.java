package io.synap.server.core.socket;

import io.vertx.core.net.TCPSSLOptions;

/**
 * Lets the kernel close connections to hosts that were switched off or are unreachable. Without these options this
 * takes a quarter of an hour, or never happens if the server sends nothing. Stateless.
 */
public final class TcpKeepAlive {
    /** An idle connection is probed after one minute, and closed one minute later if there is no response. */
    private static final int IDLE_SECONDS = 60;

    private static final int PROBE_SECONDS = 15;
    private static final int PROBES = 4;

    /**
     * The margin added to TCP_USER_TIMEOUT, which also closes connections whose peer is reachable but reads nothing.
     * The server detects and logs those itself once a second, so its own timeout must expire first.
     */
    private static final long USER_TIMEOUT_MARGIN_MILLIS = 15_000;

    private TcpKeepAlive() {}

    /**
     * Sets the options that accepted connections inherit from a listening socket.
     *
     * @param stallMillis how long the server waits for a client that reads nothing; with 0 the system decides how long
     *     sent data may be unacknowledged. Only Linux has such a limit
     */
    public static void configure(TCPSSLOptions options, long stallMillis) {
        options.setTcpKeepAlive(true)
                .setTcpKeepAliveIdleSeconds(IDLE_SECONDS)
                .setTcpKeepAliveIntervalSeconds(PROBE_SECONDS)
                .setTcpKeepAliveCount(PROBES)
                .setTcpUserTimeout(
                        stallMillis == 0
                                ? 0
                                : (int) Math.min(stallMillis + USER_TIMEOUT_MARGIN_MILLIS, Integer.MAX_VALUE));
    }
}
