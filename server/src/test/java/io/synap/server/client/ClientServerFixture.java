package io.synap.server.client;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.lifecycle.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;

/** A whole server in this process, and clients of it. Thread-safe. */
public final class ClientServerFixture implements AutoCloseable {
    private final SynapServer server;

    /** Without persistence. */
    public ClientServerFixture() {
        this("persistence.enabled=false");
    }

    public ClientServerFixture(Path folder) {
        this("persistence.dir=" + folder.resolve("data"));
    }

    private ClientServerFixture(String persistence) {
        try {
            server = TestServer.start(persistence, "metrics.host=false");
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    public int port() {
        return TestServer.httpPort(server);
    }

    SynapClient client() {
        return clientOf(port());
    }

    /** A client that connects again within moments. */
    static SynapClient clientOf(int port) {
        return SynapClient.connect(new ClientOptions()
                .endpoint("127.0.0.1:" + port)
                .backoff(Duration.ofMillis(10), Duration.ofMillis(50)));
    }

    @Override
    public void close() {
        if (!server.close()) {
            throw new IllegalStateException("the server did not stop cleanly");
        }
    }
}
