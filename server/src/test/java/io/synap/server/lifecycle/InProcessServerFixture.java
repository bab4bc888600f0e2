package io.synap.server.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.config.SynapConfig;
import io.synap.server.process.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A server that starts again within the process when it asks for that, as the program does. Thread-safe. */
public final class InProcessServerFixture implements AutoCloseable {
    private final JsonClient client = new JsonClient();
    private final RestartingServer restarting;

    /** Starts the first server; it starts the others again. */
    @FunctionalInterface
    public interface Start {
        SynapServer start(SynapConfig config) throws IOException;
    }

    public InProcessServerFixture(Path data, String... settings) throws IOException {
        this(SynapServer::start, data, settings);
    }

    InProcessServerFixture(Start first, Path data, String... settings) throws IOException {
        List<String> all = new ArrayList<>(List.of(
                "http.port=" + TestPorts.free(),
                "resp.port=" + TestPorts.free(),
                "replication.port=" + TestPorts.free()));
        all.add("persistence.dir=" + data);
        all.add("replication.name=" + data.getFileName());
        all.addAll(List.of(settings));
        restarting = new RestartingServer(first.start(SynapConfig.load(null, Map.of(), all)));
    }

    /** Sends a request as {@link JsonClient} does; the answer is missing while the server restarts. */
    JsonNode ask(String request) {
        try {
            return client.ask(server(), request);
        } catch (IOException down) {
            return MissingNode.getInstance();
        } catch (Exception failed) {
            throw new IllegalStateException(request, failed);
        }
    }

    /** Sends a command over the Redis protocol; the reply is null while the server restarts. */
    @Nullable
    Object redis(String... command) {
        try (RespClient connection = new RespClient(server().respPort())) {
            return connection.call(command);
        } catch (IOException down) {
            return null;
        }
    }

    SynapServer server() {
        return restarting.current();
    }

    public int respPort() {
        return server().respPort();
    }

    public int httpPort() {
        return TestServer.httpPort(server());
    }

    public String httpAddress() {
        return TestServer.httpAddress(server());
    }

    /** The address for replicas. */
    String address() {
        return "127.0.0.1:" + ask("GET /api/v1/replication").path("port").asInt();
    }

    /** Waits until this server follows another one and has all its operations. */
    void awaitCopyOf(InProcessServerFixture primary) {
        Eventually.until(() -> {
            JsonNode state = ask("GET /api/v1/replication");
            return state.path("role").asText().equals("replica")
                    && state.path("primary").path("stage").asText().equals("streaming")
                    && state.path("operations")
                            .equals(primary.ask("GET /api/v1/replication").path("operations"));
        });
    }

    @Override
    public void close() {
        restarting.close();
        client.close();
    }
}
