package io.synap.server.core.dispatch;

/** Where a member executes a request of its own client. */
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
