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
    private final Set<ClientListEntry> all = Collections.newSetFromMap(new ConcurrentHashMap<>());
    private final AtomicInteger open = new AtomicInteger();
    private final DataNode node;
    private final ClientRegistry registry;

    public HttpConnectionRegistry(DataNode node) {
        this.node = node;
        this.registry = node.clients();
    }

    public long nextId() {
        return registry.nextId();
    }

    /** Counts a new connection; returns the number above the limit, or 0. */
    public int opened(int connectionsMax) {
        int beyond = ConnectionLimit.opened(node);
        return Math.max(beyond, open.incrementAndGet() - connectionsMax);
    }

    public void add(ClientListEntry state) {
        all.add(state);
        registry.add(new ClientRegistry.Client(state.id(), state.address(), state::user, state::disconnect));
    }

    public void closed(ClientListEntry state) {
        all.remove(state);
        registry.remove(state.id());
        open.decrementAndGet();
        ConnectionLimit.closed();
    }

    /** Replaces the entry of a connection after a protocol upgrade. */
    public void replace(ClientListEntry former, ClientListEntry now) {
        all.remove(former);
        add(now);
    }

    /** Disconnects the client of any transport that has this id; whether there is one. */
    boolean disconnect(long id) {
        return registry.disconnect(each -> each.id() == id) > 0;
    }

    /** Those that are open now, in the order they came. */
    List<ClientListEntry> list() {
        List<ClientListEntry> sorted = new ArrayList<>(all);
        sorted.sort(Comparator.comparingLong(ClientListEntry::id));
        return sorted;
    }
}
