package io.synap.server.core.node;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The connected clients of all transports, by an ID that is never used again. Thread-safe. */
public final class ClientRegistry {
    /**
     * A connection of a client.
     *
     * @param address host and port of the client
     * @param user returns the name of its user, from any thread; empty for none
     * @param closing closes the connection, from any thread
     */
    public record Client(long id, String address, Supplier<String> user, Runnable closing) {}

    private final ConcurrentHashMap<Long, Client> all = new ConcurrentHashMap<>();
    private final AtomicLong ids = new AtomicLong();

    public long nextId() {
        return ids.incrementAndGet();
    }

    /** Adds a client, or replaces the one with the same ID. */
    public void add(Client client) {
        all.put(client.id(), client);
    }

    public void remove(long id) {
        all.remove(id);
    }

    /** The number of different users that are connected. */
    public long users() {
        return all.values().stream()
                .map(client -> client.user().get())
                .filter(user -> !user.isEmpty())
                .distinct()
                .count();
    }

    /** Disconnects the clients that match a condition; returns their number. */
    public int disconnect(Predicate<Client> which) {
        int count = 0;
        for (Client client : all.values()) {
            if (which.test(client)) {
                client.closing().run();
                count++;
            }
        }
        return count;
    }
}
