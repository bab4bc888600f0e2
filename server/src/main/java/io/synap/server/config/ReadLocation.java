package io.synap.server.config;

/** The routing of linearizable reads: leader reads or follower reads. */
public enum ReadLocation {
    /** The leader serves all reads. */
    LEADER,
    /** The node that the client is connected to serves the read, after a read fence (ReadIndex). */
    MEMBER
}
