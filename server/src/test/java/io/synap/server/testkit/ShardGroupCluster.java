package io.synap.server.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.cluster.sharding.GridFaults;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.lifecycle.ServerInternals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Shard groups in this process, with one member each. They are numbered in the order in which they are {@linkplain #add added}, and
 * group 1 has all shards at first. Thread-safe.
 */
public class ShardGroupCluster extends TestCluster {

    private final Path folder;
    private final List<String> settings;
    private final int groupCount;
    private final @Nullable GridFaults gridFaults = Boolean.getBoolean("synap.grid_faults") ? new GridFaults() : null;

    private volatile TestServer.Starter starter =
            gridFaults == null ? config -> ServerInternals.start(config, Clock.systemUTC()) : gridFaults::start;

    /**
     * Starts no server.
     *
     * @param tls for requests; null for plain HTTP
     */
    public ShardGroupCluster(Path folder, int count, @Nullable SSLContext tls, String... settings) {
        super(tls);
        this.folder = folder;
        this.settings = List.of(gridFaults == null ? settings : gridFaults.settings(settings));
        this.groupCount = count;
    }

    public final void startWith(TestServer.Starter other) {
        starter = other;
    }

    /** Starts the first groups as separate clusters, and waits for their leaders. */
    public void startFirst(int count) throws IOException {
        for (int group = 1; group <= count; group++) {
            start(group);
        }
        IntStream.rangeClosed(1, count).forEach(this::awaitLeader);
    }

    /** Adds the next group. */
    public void add(int group) {
        assertThat(tryAdd(group)).isEqualTo("200 {\"group\":" + group + "}");
    }

    public String tryAdd(int group) {
        return post(1, "/cluster/add-group", "{\"nodes\":\"" + nodeEntry(group) + "\"}");
    }

    /** Waits until each of the first groups knows the leaders of the others. */
    public void awaitKnown(int count) {
        Eventually.until(() -> IntStream.rangeClosed(1, count)
                .allMatch(group -> IntStream.rangeClosed(1, count)
                        .allMatch(
                                other -> other == group || node(group).groups().leader(other) != null)));
    }

    private static String memberName(int group) {
        return "group" + group;
    }

    /** The entry of the group's member in {@code cluster.nodes}. */
    public String nodeEntry(int group) {
        return "n1@" + raftAddress(memberName(group));
    }

    public void start(int group, String... further) throws IOException {
        List<String> all = new ArrayList<>(List.of(
                "persistence.dir=" + folder.resolve(memberName(group)),
                "http.port=" + httpPort(group),
                "resp.port=0",
                "replication.port=0",
                "cluster.enabled=true",
                TestServer.TRUST_LOCAL_USERS,
                "cluster.nodes=[" + nodeEntry(group) + "]"));
        all.addAll(settings);
        all.addAll(List.of(further));
        register(memberName(group), TestServer.of(starter.start(SynapConfig.load(null, Map.of(), all))));
    }

    /** Waits until the member leads. */
    public void awaitLeader(int group) {
        Eventually.until(() -> node(group).role() == ReplicationRole.PRIMARY);
    }

    public void stop(int group) {
        if (running().contains(memberName(group))) {
            assertThat(stop(memberName(group))).isTrue();
        }
    }

    public TestServer member(int group) {
        return member(memberName(group));
    }

    public DataNode node(int group) {
        return member(group).node();
    }

    public int httpPort(int group) {
        return httpPort(memberName(group));
    }

    public RespClient connect(int group) throws IOException {
        return new RespClient(member(group).respPort());
    }

    /** The reply of the Redis protocol; an error as its text. */
    public @Nullable Object call(int group, String... command) {
        try (RespClient client = connect(group)) {
            Object reply = client.call(command);
            return reply instanceof RespClient.ErrorReply error ? error.message() : reply;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Moves the shard of a name. */
    public void move(String name, int to) {
        AtomicReference<String> reply = new AtomicReference<>("");
        // A target serves its shard shortly before the source accepts the next migration.
        Eventually.until(() -> {
            reply.set(tryMove(name, to));
            return !reply.get().matches(".*is moving to group \\d+; retry later.*");
        });
        assertThat(reply.get()).startsWith("200 ");
    }

    public String tryMove(String name, int to) {
        return post(1, "/cluster/move", "{\"shard\":" + shardOf(name) + ",\"group\":" + to + "}");
    }

    public String post(int group, String path, String body) {
        return request(group, "POST", path, body);
    }

    public JsonWebSocketClient socket(int group, @Nullable String key) {
        return socket(memberName(group), "/ws", key);
    }

    /** The body of a request that must succeed; the request has ' for ". */
    public JsonNode json(int group, String method, String path, String body) {
        String reply = request(group, method, path, body.replace('\'', '"'));
        assertThat(reply).startsWith("20");
        return BoundedJsonParser.read(reply.substring("200 ".length()).getBytes(StandardCharsets.UTF_8));
    }

    /** The result of a command that must succeed. */
    public JsonNode command(int group, String name, String payload) {
        return call(memberName(group), name, payload);
    }

    /** Returns the status and the body. */
    public String request(int group, String method, String path, String body) {
        return send(group, method, "/api/v1" + path, body);
    }

    public String readiness(int group) {
        return send(group, "GET", "/health/ready", "");
    }

    public String metrics(int group) {
        return send(group, "GET", "/metrics", "");
    }

    private String send(int group, String method, String path, String body) {
        HttpResponse<String> reply = send(requestTo(memberName(group), path)
                        .method(method, body)
                        .asJson())
                .join();
        return reply.statusCode() + " " + reply.body();
    }

    @Override
    protected final void stopAll() {
        for (int group = groupCount; group > 0; group--) {
            stop(group);
        }
        if (gridFaults != null) {
            gridFaults.close();
        }
    }
}
