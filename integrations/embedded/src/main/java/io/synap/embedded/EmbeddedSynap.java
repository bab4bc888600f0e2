package io.synap.embedded;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * A server in this JVM. It has its own Netty, Jackson and Logback, and logs through {@link System.Logger}. An open server
 * keeps the JVM alive. Thread-safe.
 */
public interface EmbeddedSynap extends Closeable {
    /** Whether this JVM can run the server, which needs Java 25. */
    static boolean isSupported() {
        return Runtime.version().feature() >= 25;
    }

    /**
     * Starts a server with settings such as {@code persistence.dir=data}; a later one wins. It reads no configuration
     * file. It opens no port unless {@code http.enabled}, {@code resp.enabled} or {@code replication.enabled} is set.
     *
     * @throws IllegalArgumentException if a setting is invalid
     * @throws IllegalStateException if this JVM is not {@linkplain #isSupported supported}
     * @throws IOException if the data is unreadable or a port is not available; nothing is left running
     */
    static EmbeddedSynap start(String... settings) throws IOException {
        if (!isSupported()) {
            throw new IllegalStateException("the embedded server needs Java 25, but this is Java "
                    + Runtime.version().feature());
        }
        return ServerClassLoader.instance().startServer(List.of(settings));
    }

    /** Creates an in-process client with the default options. The caller closes it. */
    default SynapClient connect() {
        return connect(new ClientOptions());
    }

    /**
     * Creates an in-process client. The caller closes it.
     *
     * @throws IllegalStateException if the server is closed
     */
    SynapClient connect(ClientOptions options);

    /** The port of HTTP and WebSocket; 0 if it is disabled. */
    int httpPort();

    /** The port of the Redis protocol; 0 if it is disabled. */
    int respPort();

    /**
     * Stops the server, and frees its data memory. It may be called again.
     *
     * @throws IOException if a clean shutdown is not confirmed: storage has failed, or the caller is a server thread
     */
    @Override
    void close() throws IOException;
}
