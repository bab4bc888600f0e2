package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.lifecycle.InProcessServerFixture;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.lifecycle.TestServer;
import io.synap.server.process.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Shard groups in this process, with one member each. They are numbered in the order in which they are {@linkplain #add added}, and
 * group 1 has all shards at first. Thread-safe.
 */
public class ShardGroupCluster implements AutoCloseable {

    private final Path folder;
    private final List<String> settings;
    private final String scheme;
    private final HttpClient http;
    private final List<Integer> raftPorts;
    private final List<Integer> httpPorts;
    private final AtomicReferenceArray<@Nullable SynapServer> servers;
    private final @Nullable GridFaults gridFaults = Boolean.getBoolean("synap.grid_faults") ? new GridFaults() : null;

    private volatile InProcessServerFixture.Start starter = gridFaults == null ? TestServer::start : gridFaults::start;
    private volatile String authorization = "";

    /**
     * Starts no server.
     *
     * @param tls for requests; null for plain HTTP
     */
    public ShardGroupCluster(Path folder, int count, @Nullable SSLContext tls, String... settings) {
        this.folder = folder;
        this.settings = List.of(gridFaults == null ? settings : gridFaults.settings(settings));
        this.scheme = tls == null ? "http" : "https";
        HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        this.http = (tls == null ? builder : builder.sslContext(tls)).build();
        this.raftPorts = Stream.generate(TestPorts::free).limit(count).toList();
        this.httpPorts = Stream.generate(TestPorts::free).limit(count).toList();
        this.servers = new AtomicReferenceArray<>(count);
    }

    final void startWith(InProcessServerFixture.Start other) {
        starter = other;
    }

    /** Starts the first groups as separate clusters, and waits for their leaders. */
    public void startFirst(int count) throws IOException {
        for (int group = 1; group <= count; group++) {
            start(group);
        }
        IntStream.rangeClosed(1, count).forEach(this::awaitLeader);
    }

    /** Sets the header of that name for the requests that follow. */
    public void authorize(String header) {
        authorization = header;
    }

    /** Adds the next group. */
    public void add(int group) {
        assertThat(tryAdd(group)).isEqualTo("200 {\"group\":" + group + "}");
    }

    public String tryAdd(int group) {
        return post(1, "/cluster/add-group", "{\"nodes\":\"" + member(group) + "\"}");
    }

    /** Waits until each of the first groups knows the leaders of the others. */
    public void awaitKnown(int count) {
        Eventually.until(() -> IntStream.rangeClosed(1, count)
                .allMatch(group -> IntStream.rangeClosed(1, count)
                        .allMatch(
                                other -> other == group || node(group).groups().leader(other) != null)));
    }

    public String member(int group) {
        return "n1@127.0.0.1:" + raftPorts.get(group - 1);
    }

    public void start(int group, String... further) throws IOException {
        List<String> all = new ArrayList<>(List.of(
                "persistence.dir=" + folder.resolve("group" + group),
                "http.port=" + httpPort(group),
                "resp.port=0",
                "replication.port=0",
                "cluster.enabled=true",
                "cluster.nodes=[" + member(group) + "]"));
        all.addAll(settings);
        all.addAll(List.of(further));
        servers.set(group - 1, starter.start(SynapConfig.load(null, Map.of(), all)));
    }

    /** Waits until the member leads, and accepts every command. */
    public void awaitLeader(int group) {
        Eventually.until(() -> node(group).role() == ReplicationRole.PRIMARY
                && node(group).featureLevel().allows(FeatureLevel.MAX));
    }

    public void stop(int group) {
        SynapServer running = servers.getAndSet(group - 1, null);
        if (running != null) {
            assertThat(running.close()).isTrue();
        }
    }

    public SynapServer server(int group) {
        return Objects.requireNonNull(servers.get(group - 1));
    }

    public DataNode node(int group) {
        return TestServer.node(server(group));
    }

    public int httpPort(int group) {
        return httpPorts.get(group - 1);
    }

    public RespClient connect(int group) throws IOException {
        return new RespClient(server(group).respPort());
    }

    /** The reply of the Redis protocol; an error as its text. */
    public @Nullable Object call(int group, String... command) {
        try (RespClient client = connect(group)) {
            Object reply = client.call(command);
            return reply instanceof RespClient.ErrorReply error ? error.message() : reply;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    public static int shardOf(String name) {
        return HashSlots.shardOf(name.getBytes(StandardCharsets.UTF_8));
    }

    /** Moves the shard of a name. */
    public void move(String name, int to) {
        assertThat(tryMove(name, to)).startsWith("200 ");
    }

    public String tryMove(String name, int to) {
        return post(1, "/cluster/move", "{\"shard\":" + shardOf(name) + ",\"group\":" + to + "}");
    }

    public String post(int group, String path, String body) {
        return request(group, "POST", path, body);
    }

    public JsonWebSocketClient socket(int group, @Nullable String key) {
        return new JsonWebSocketClient(
                http, URI.create(scheme.replace("http", "ws") + "://127.0.0.1:" + httpPort(group) + "/ws"), key);
    }

    /** The body of a request that must succeed; the request has ' for ". */
    public JsonNode json(int group, String method, String path, String body) {
        String reply = request(group, method, path, body.replace('\'', '"'));
        assertThat(reply).startsWith("20");
        return BoundedJsonParser.read(reply.substring("200 ".length()).getBytes(StandardCharsets.UTF_8));
    }

    /** The result of a command that must succeed. */
    public JsonNode command(int group, String name, String payload) {
        JsonNode reply = json(group, "POST", "/command", "{'command':'" + name + "','payload':" + payload + "}");
        assertThat(reply.path("success").asBoolean()).as(reply.toString()).isTrue();
        return reply.path("payload");
    }

    /** Returns the status and the body. */
    public String request(int group, String method, String path, String body) {
        return send(group, method, "/api/v1" + path, body);
    }

    String readiness(int group) {
        return send(group, "GET", "/health/ready", "");
    }

    public String metrics(int group) {
        return send(group, "GET", "/metrics", "");
    }

    private String send(int group, String method, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create(scheme + "://127.0.0.1:" + httpPort(group) + path))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!authorization.isEmpty()) {
            request.header("Authorization", authorization);
        }
        HttpResponse<String> reply = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
        return reply.statusCode() + " " + reply.body();
    }

    @Override
    public void close() {
        http.shutdownNow();
        for (int group = servers.length(); group > 0; group--) {
            stop(group);
        }
        if (gridFaults != null) {
            gridFaults.close();
        }
    }
}
