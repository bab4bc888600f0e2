package io.synap.server.core.socket;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Numbers that let all event loops of a server share one free port. Thread-safe.
 *
 * <p>Vert.x selects one free port for all servers with the same negative port, so each server needs its own number.
 */
public final class SharedEphemeralPorts {
    private static final AtomicInteger LAST = new AtomicInteger();

    private SharedEphemeralPorts() {}

    /** The port to listen on; 0 is replaced with a number that selects a free port. */
    public static int orFree(int port) {
        return port == 0 ? LAST.decrementAndGet() : port;
    }
}
