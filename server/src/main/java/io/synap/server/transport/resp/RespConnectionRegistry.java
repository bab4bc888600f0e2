package io.synap.server.transport.resp;

import io.synap.server.core.node.ClientRegistry;
import io.synap.server.core.node.ConnectionLimit;
import io.synap.server.core.node.DataNode;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The connections of all event loops, by ID. Thread-safe. */
public final class RespConnectionRegistry {
    private final ConcurrentHashMap<Long, RespConnection> connections = new ConcurrentHashMap<>();
    private final String runId = UUID.randomUUID().toString();
    private final DataNode node;
    private final ClientRegistry registry;
    private final AtomicInteger openCount = new AtomicInteger();
    private final AtomicLong acceptedCount = new AtomicLong();
    private final AtomicLong refusedCount = new AtomicLong();

    RespConnectionRegistry(DataNode node) {
        this.node = node;
        this.registry = node.clients();
    }

    /** Counts a new connection; returns false if the limit or the capacity of the process is reached. */
    boolean admit(int connectionsMax) {
        boolean full = ConnectionLimit.opened(node) > 0;
        if (openCount.incrementAndGet() > connectionsMax || full) {
            openCount.decrementAndGet();
            ConnectionLimit.closed();
            refusedCount.incrementAndGet();
            return false;
        }
        acceptedCount.incrementAndGet();
        return true;
    }

    long nextId() {
        return registry.nextId();
    }

    void add(RespConnection connection) {
        connections.put(connection.client().id(), connection);
        registry.add(new ClientRegistry.Client(
                connection.client().id(),
                connection.client().address(),
                () -> connection.client().identity().user(),
                connection::abortFromAnyThread));
    }

    void remove(RespConnection connection) {
        if (connections.remove(connection.client().id(), connection)) {
            registry.remove(connection.client().id());
            openCount.decrementAndGet();
            ConnectionLimit.closed();
        }
    }

    @Nullable
    public RespConnection byId(long id) {
        return connections.get(id);
    }

    /** Resolves a client ID as the caller sees it. A client that another member relays uses the IDs of that member. */
    public @Nullable RespConnection byVisibleId(RespClientState caller, long id) {
        RespClientState.Origin origin = caller.origin();
        if (origin == null) {
            return byId(id);
        }
        RespClientState.Origin wanted = new RespClientState.Origin(origin.runId(), id);
        return connections.values().stream()
                .filter(connection -> wanted.equals(connection.client().origin()))
                .findAny()
                .orElse(null);
    }

    /**
     * Returns the random ID of this process, which distinguishes its client IDs from those of other members and earlier
     * runs.
     */
    String runId() {
        return runId;
    }

    public Collection<RespConnection> all() {
        return connections.values();
    }

    public int openCount() {
        return openCount.get();
    }

    long acceptedCount() {
        return acceptedCount.get();
    }

    long refusedCount() {
        return refusedCount.get();
    }
}
