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
     * The kernel also closes connections whose peer is reachable but reads nothing. The server checks those itself once
     * a second and logs them, so its limit must be shorter.
     */
    private static final long LATER_MILLIS = 15_000;

    private TcpKeepAlive() {}

    /**
     * Sets the options that a listening socket passes on to its connections.
     *
     * @param stallMillis how long the server waits for a client that reads nothing; with 0 the system decides how long
     *     sent data may be unacknowledged. Only Linux has such a limit
     */
    public static void detect(TCPSSLOptions options, long stallMillis) {
        options.setTcpKeepAlive(true)
                .setTcpKeepAliveIdleSeconds(IDLE_SECONDS)
                .setTcpKeepAliveIntervalSeconds(PROBE_SECONDS)
                .setTcpKeepAliveCount(PROBES)
                .setTcpUserTimeout(
                        stallMillis == 0 ? 0 : (int) Math.min(stallMillis + LATER_MILLIS, Integer.MAX_VALUE));
    }
}
