package io.synap.server.control.admin;

import java.util.Map;

/** An entry of the client list. Written by its event loop; other threads may see slightly stale values. */
public interface ClientListEntry {
    /** As in {@link io.synap.server.core.node.ClientRegistry}. */
    long id();

    /** Host and port of the client. */
    String address();

    /** The name of its user; empty for none. */
    String user();

    /** Closes the connection; from any thread. */
    void disconnect();

    /** For the list; at least protocol, id and addr, times in seconds. */
    Map<String, Object> describe(long nowNanos);
}
