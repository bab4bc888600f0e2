package io.synap.server.core.topology;

import io.synap.server.core.topology.LeaderTracker.Server;

/**
 * Formats a member's advertised address for Redis Cluster and Sentinel clients, which expect IPv6 addresses without
 * brackets, even before a port. Stateless.
 */
public final class RedisClusterAddress {
    private RedisClusterAddress() {}

    /** Returns the member's host name or IP address. */
    public static String host(Server member) {
        String host = member.advertised().host();
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    /** Returns the member's port for the Redis protocol. */
    public static int port(Server member) {
        return member.advertised().ports().resp();
    }

    /** {@code HOST:PORT}, with the port of the Redis protocol. */
    public static String of(Server member) {
        return host(member) + ":" + port(member);
    }
}
