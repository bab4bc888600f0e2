package io.synap.server.simulation.network;

/** The ports on which every simulated node listens. Stateless. */
public final class Ports {
    public static final int HTTP = 15500;
    public static final int RESP = 6379;
    public static final int REPLICATION = 15501;
    public static final int RAFT = 15502;

    private Ports() {}
}
