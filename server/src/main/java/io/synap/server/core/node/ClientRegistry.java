package io.synap.server.core.node;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The connected clients of all transports, by an ID that is never used again. Thread-safe. */
public final class ClientRegistry {
    /**
     * A client connection.
     *
     * @param address host and port of the client
     * @param user returns the name of its user, from any thread; empty for none
     * @param closeAction closes the connection, from any thread
     */
    public record Client(long id, String address, Supplier<String> user, Runnable closeAction) {}

    private final ConcurrentHashMap<Long, Client> clients = new ConcurrentHashMap<>();
    private final AtomicLong ids = new AtomicLong();
    private volatile long writesPausedUntilMillis = Long.MIN_VALUE;

    public long nextId() {
        return ids.incrementAndGet();
    }

    /** Adds a client, or replaces the one with the same ID. */
    public void add(Client client) {
        clients.put(client.id(), client);
    }

    public void remove(long id) {
        clients.remove(id);
    }

    /** Sets the node time at which CLIENT PAUSE ends. */
    public void pauseWritesUntil(long untilMillis) {
        writesPausedUntilMillis = untilMillis;
    }

    public void resumeWrites() {
        writesPausedUntilMillis = Long.MIN_VALUE;
    }

    public boolean areWritesPaused(long nowMillis) {
        return nowMillis < writesPausedUntilMillis;
    }

    /** The number of different users that are connected. */
    public long users() {
        return clients.values().stream()
                .map(client -> client.user().get())
                .filter(user -> !user.isEmpty())
                .distinct()
                .count();
    }

    /** Disconnects the clients that match a condition; returns their number. */
    public int disconnect(Predicate<Client> filter) {
        int count = 0;
        for (Client client : clients.values()) {
            if (filter.test(client)) {
                client.closeAction().run();
                count++;
            }
        }
        return count;
    }
}
