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
    private final ConcurrentHashMap<Long, RespConnection> all = new ConcurrentHashMap<>();
    private final String runId = UUID.randomUUID().toString();
    private final DataNode node;
    private final ClientRegistry registry;
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong accepted = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();

    RespConnectionRegistry(DataNode node) {
        this.node = node;
        this.registry = node.clients();
    }

    /** Counts a new connection; returns false if the limit or the capacity of the process is reached. */
    boolean admit(int connectionsMax) {
        boolean full = ConnectionLimit.opened(node) > 0;
        if (open.incrementAndGet() > connectionsMax || full) {
            open.decrementAndGet();
            ConnectionLimit.closed();
            refused.incrementAndGet();
            return false;
        }
        accepted.incrementAndGet();
        return true;
    }

    long nextId() {
        return registry.nextId();
    }

    void add(RespConnection connection) {
        all.put(connection.client().id(), connection);
        registry.add(new ClientRegistry.Client(
                connection.client().id(),
                connection.client().address(),
                () -> connection.client().identity().user(),
                connection::abortFromAnywhere));
    }

    void remove(RespConnection connection) {
        if (all.remove(connection.client().id(), connection)) {
            registry.remove(connection.client().id());
            open.decrementAndGet();
            ConnectionLimit.closed();
        }
    }

    @Nullable
    public RespConnection byId(long id) {
        return all.get(id);
    }

    /** The connection that a client means by an ID. The client of another member uses the IDs of that member. */
    public @Nullable RespConnection byVisibleId(RespClientState caller, long id) {
        RespClientState.Origin origin = caller.origin();
        if (origin == null) {
            return byId(id);
        }
        RespClientState.Origin wanted = new RespClientState.Origin(origin.runId(), id);
        return all.values().stream()
                .filter(each -> wanted.equals(each.client().origin()))
                .findAny()
                .orElse(null);
    }

    /** Distinguishes these IDs from those of other members, and from those before a restart. */
    String runId() {
        return runId;
    }

    public Collection<RespConnection> all() {
        return all.values();
    }

    public int open() {
        return open.get();
    }

    long accepted() {
        return accepted.get();
    }

    long refused() {
        return refused.get();
    }
}
