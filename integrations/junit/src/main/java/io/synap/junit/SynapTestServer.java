package io.synap.junit;

import io.synap.client.SynapClient;
import io.synap.embedded.EmbeddedSynap;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * An empty in-memory server on free ports, with a client. Thread-safe. The first of these that applies runs it:
 *
 * <ol>
 *   <li>Testcontainers, if the system property {@code synap.test.image} names an image.
 *   <li>A child process, if the system property {@code synap.test.launcher} names the {@code synap} program.
 *   <li>This JVM, on Java 25 with {@code synap-embedded}.
 *   <li>A child process of the {@code synap} on the {@code PATH}.
 * </ol>
 */
public final class SynapTestServer implements Closeable {
    private static final List<String> DEFAULTS = List.of(
            "persistence.enabled=false",
            "replication.enabled=false",
            "http.enabled=true",
            "http.port=0",
            "resp.enabled=true",
            "resp.port=0",
            "logging.level=warn");

    private final RunningServer server;
    private final SynapClient client;

    private SynapTestServer(RunningServer server) {
        this.server = server;
        this.client = SynapClient.connect(endpoint());
    }

    /**
     * Starts a server with settings such as {@code memory.max=64mb}, and waits until it is ready. The caller closes it.
     *
     * @throws UncheckedIOException if the server does not start
     */
    public static SynapTestServer start(String... settings) {
        try {
            return new SynapTestServer(
                    run(Stream.concat(DEFAULTS.stream(), Stream.of(settings)).toList()));
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    private static RunningServer run(List<String> settings) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("server"));
        settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
        String image = System.getProperty("synap.test.image", "");
        if (!image.isEmpty()) {
            if (!isPresent("org/testcontainers/containers/GenericContainer")) {
                throw new IOException("synap.test.image needs the library org.testcontainers:testcontainers");
            }
            return ServerContainer.start(image, arguments);
        }
        String launcher = System.getProperty("synap.test.launcher", "");
        if (launcher.isEmpty() && isPresent("io/synap/embedded/EmbeddedSynap") && EmbeddedSynap.isSupported()) {
            EmbeddedSynap embedded = EmbeddedSynap.start(settings.toArray(String[]::new));
            return new RunningServer(RunningServer.LOOPBACK, embedded.httpPort(), embedded.respPort(), embedded);
        }
        return ServerProcess.start(launcher.isEmpty() ? "synap" : launcher, arguments);
    }

    private static boolean isPresent(String classFile) {
        return SynapTestServer.class.getResource("/" + classFile + ".class") != null;
    }

    /** A client that is connected over WebSocket, and is closed with this server. */
    public SynapClient client() {
        return client;
    }

    /** The address for further clients, as {@code host:port}. */
    public String endpoint() {
        return host() + ":" + httpPort();
    }

    /** The host of both ports. */
    public String host() {
        return server.host();
    }

    /** The port of HTTP and WebSocket. */
    public int httpPort() {
        return server.httpPort();
    }

    /** The port of the Redis protocol. */
    public int respPort() {
        return server.respPort();
    }

    /** Closes the client, and waits until the server has stopped. */
    @Override
    public void close() throws IOException {
        try {
            client.close();
        } finally {
            server.stop().close();
        }
    }
}
