package io.synap.client.websocket;

import java.net.URI;
import java.time.Duration;
import java.util.List;

/** Creates transports whose deadlines and timeouts expire only when the test says so. Thread-safe. */
final class ManualTimer {
    private volatile long nanos = System.nanoTime();

    WebSocketTransport client(URI... endpoints) {
        return client(Duration.ofDays(1), endpoints);
    }

    WebSocketTransport client(Duration silence, URI... endpoints) {
        return new WebSocketTransport(
                TransportFixtures.options(List.of(endpoints), 64, silence),
                TransportFixtures.DEADLINE,
                List.of(),
                () -> nanos);
    }

    WebSocketTransport clientWithKey(URI endpoint) {
        return new WebSocketTransport(
                TransportFixtures.options(List.of(endpoint), 64, Duration.ofHours(1), () -> "Bearer key"),
                TransportFixtures.DEADLINE,
                List.of(),
                () -> nanos);
    }

    /** Expires the timeouts of this length that have begun, but no later ones. */
    void expire(Duration timeout) {
        set(System.nanoTime() + timeout.toNanos());
    }

    void set(long nowNanos) {
        nanos = nowNanos;
    }
}
