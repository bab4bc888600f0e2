package io.synap.server.config;

/** Which node of a cluster answers a linearizable read. */
public enum ReadLocation {
    /** The leader. */
    LEADER,
    /** The node that the client has connected to, after a fence. */
    MEMBER
}
