package io.synap.server.core.dispatch;

/** The routing decision for a request of a member's own client. */
public enum RequestRoute {
    /** As on a single server: the role of the node can refuse it. */
    UNROUTED,
    /** Here and at once, because it is about the connection. */
    LOCAL,
    /** Here, after a fence. */
    FENCED,
    /** Not here or not yet; the transport takes it. */
    FORWARDED
}
