package io.synap.server.lifecycle;

import io.synap.server.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Restarts a server within the process when it asks for that. Its ports must come from {@code TestPorts}. Thread-safe.
 */
public final class RestartingServer implements AutoCloseable {
    private final Thread runner;
    private volatile SynapServer server;
    private volatile boolean closed;

    public RestartingServer(SynapServer first) {
        server = first;
        runner = Thread.ofPlatform().name("server-restarts").daemon().start(this::run);
    }

    private void run() {
        try {
            server.awaitEnd();
            while (!closed && server.wantsRestart() && server.close()) {
                server = server.startAgain();
                if (closed) {
                    // The earlier one was closed instead.
                    server.close();
                }
                server.awaitEnd();
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    /** During a restart, this is the server that stops. */
    public SynapServer current() {
        return server;
    }

    /** Waits for the end of a restart. */
    public SynapServer awaitRunning() {
        Eventually.until(() -> closed || !server.wantsRestart());
        return server;
    }

    @Override
    public void close() {
        closed = true;
        server.close();
        try {
            runner.join();
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        server.close();
    }
}
