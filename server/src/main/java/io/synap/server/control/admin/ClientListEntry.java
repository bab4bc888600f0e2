package io.synap.server.control.admin;

import java.util.Map;

/** An entry of the client list. Written by its event loop; other threads may see slightly stale values. */
public interface ClientListEntry {
    /** The connection's ID in the {@link io.synap.server.core.node.ClientRegistry}. */
    long id();

    /** Host and port of the client. */
    String address();

    /** The name of the authenticated user; empty for none. */
    String user();

    /** Closes the connection; from any thread. */
    void disconnect();

    /** Returns the fields for the client list: at least protocol, id and addr. Times are in seconds. */
    Map<String, Object> describe(long nowNanos);
}
