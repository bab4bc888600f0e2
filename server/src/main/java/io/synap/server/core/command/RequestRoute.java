package io.synap.server.core.command;

/** The routing decision for a request from a client that is connected directly to this cluster member. */
public enum RequestRoute {
    /** No routing: as on a standalone server, the request runs locally if the node's role allows it. */
    UNROUTED,
    /** The request runs locally and immediately, because it concerns only the connection. */
    LOCAL,
    /** The request runs locally, after a read fence. */
    FENCED,
    /** The request cannot run locally, or not yet; the transport forwards or holds it. */
    FORWARDED
}
