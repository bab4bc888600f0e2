package io.synap.server.control.admin;

import io.synap.server.core.node.ClientRegistry;
import io.synap.server.core.node.ConnectionLimit;
import io.synap.server.core.node.DataNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Every HTTP connection of every event loop. Thread-safe. */
public final class HttpConnectionRegistry {
    private final Set<ClientListEntry> entries = Collections.newSetFromMap(new ConcurrentHashMap<>());
    private final AtomicInteger openCount = new AtomicInteger();
    private final DataNode node;
    private final ClientRegistry registry;

    public HttpConnectionRegistry(DataNode node) {
        this.node = node;
        this.registry = node.clients();
    }

    public long nextId() {
        return registry.nextId();
    }

    /** Counts an opened connection, and returns by how many connections a limit is exceeded, or 0. */
    public int opened(int connectionsMax) {
        int excess = ConnectionLimit.opened(node);
        return Math.max(excess, openCount.incrementAndGet() - connectionsMax);
    }

    public void add(ClientListEntry entry) {
        entries.add(entry);
        registry.add(new ClientRegistry.Client(entry.id(), entry.address(), entry::user, entry::disconnect));
    }

    public void closed(ClientListEntry entry) {
        entries.remove(entry);
        registry.remove(entry.id());
        openCount.decrementAndGet();
        ConnectionLimit.closed();
    }

    /** Replaces the entry of a connection after a protocol upgrade. */
    public void replace(ClientListEntry previous, ClientListEntry replacement) {
        entries.remove(previous);
        add(replacement);
    }

    /** Disconnects the client with this ID on any transport, and returns whether it existed. */
    boolean disconnect(long id) {
        return registry.disconnect(client -> client.id() == id) > 0;
    }

    /** Returns the open connections, oldest first. */
    List<ClientListEntry> list() {
        List<ClientListEntry> sorted = new ArrayList<>(entries);
        sorted.sort(Comparator.comparingLong(ClientListEntry::id));
        return sorted;
    }
}
