package io.synap.replication.raft;

import io.synap.replication.replica.ClientPorts;

/**
 * The address that clients are given for a member. Members never connect to it. Immutable.
 *
 * @param host a name or an IP address, with brackets around an IPv6 address; empty if it is not set
 * @param ports 0 for a port that is not set
 */
public record AdvertisedAddress(String host, ClientPorts ports) {
    public static final AdvertisedAddress UNSET = new AdvertisedAddress("", new ClientPorts(0, 0));

    /** Fills in the parts that are not set. A protocol that the member does not serve gets port 0. */
    public AdvertisedAddress withDefaults(String raftHost, ClientPorts listenPorts) {
        return new AdvertisedAddress(
                host.isEmpty() ? raftHost : host,
                new ClientPorts(port(ports.http(), listenPorts.http()), port(ports.resp(), listenPorts.resp())));
    }

    private static int port(int advertisedPort, int listenPort) {
        return advertisedPort == 0 || listenPort == 0 ? listenPort : advertisedPort;
    }

    /** Returns {@code HOST:PORT} for HTTP. */
    public String http() {
        return host + ":" + ports.http();
    }

    /** Returns {@code HOST:PORT} for the Redis protocol. */
    public String resp() {
        return host + ":" + ports.resp();
    }
}
