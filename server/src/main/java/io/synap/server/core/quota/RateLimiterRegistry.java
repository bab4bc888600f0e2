package io.synap.server.core.quota;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The rate limiters of all clients. Thread-safe. A connection caches its limiter, to avoid a lookup per request.
 *
 * <p>A refilled limiter equals a new one, so it is evicted. Each call checks the least recently used limiters, so no
 * background task is needed.
 */
public final class RateLimiterRegistry {
    /** At about 500 bytes each. */
    static final int CLIENTS_MAX = 10_000;

    private static final int LOOKS = 4;

    private final RateLimitSettings settings;
    /** Ordered by the last call of {@link #of}. */
    private final LinkedHashMap<String, ClientRateLimiter> clients = new LinkedHashMap<>();

    public RateLimiterRegistry(RateLimitSettings settings) {
        this.settings = settings;
    }

    /** The quota of the client with this name. */
    public synchronized ClientRateLimiter of(String client) {
        ClientRateLimiter known = clients.remove(client);
        for (int i = 0; i < LOOKS && !clients.isEmpty(); i++) {
            Map.Entry<String, ClientRateLimiter> eldest = clients.pollFirstEntry();
            if (eldest.getValue().isFull() || clients.size() >= CLIENTS_MAX - 1) {
                eldest.getValue().drop();
            } else {
                clients.putLast(eldest.getKey(), eldest.getValue());
            }
        }
        ClientRateLimiter quota = known == null ? new ClientRateLimiter(settings) : known;
        clients.putLast(client, quota);
        return quota;
    }

    synchronized int size() {
        return clients.size();
    }
}
