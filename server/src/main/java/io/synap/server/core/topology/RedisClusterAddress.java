package io.synap.server.core.topology;

import io.synap.server.core.topology.LeaderTracker.Server;

/**
 * Formats a member's address for Redis Cluster clients, which expect IPv6 addresses without brackets, even before a
 * port. Stateless.
 */
public final class RedisClusterAddress {
    private RedisClusterAddress() {}

    /** Returns the member's host name or IP address. */
    public static String host(Server member) {
        String host = member.host();
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    /** {@code HOST:PORT}, with the port of the Redis protocol. */
    public static String of(Server member) {
        return host(member) + ":" + member.ports().resp();
    }
}
