package io.synap.server.config;

/** The routing of linearizable reads: leader reads or follower reads. */
public enum ReadLocation {
    /** The leader. */
    LEADER,
    /** The node that the client has connected to, after a fence. */
    MEMBER
}
