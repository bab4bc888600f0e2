package io.synap.server.core.rpc;

/** An empty request or response. Immutable. */
public enum NoBody {
    INSTANCE
}
