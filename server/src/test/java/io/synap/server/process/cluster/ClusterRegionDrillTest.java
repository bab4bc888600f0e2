package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cli.CliRun;
import io.synap.server.process.SealedRoom;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loss of a region, on real processes. Two shard groups are killed under writes and during a rebalance, while one of
 * their replicas lags. The seed chooses the moments.
 */
@Tag("nightly")
@Timeout(600)
final class ClusterRegionDrillTest {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterRegionDrillTest.class);
    private static final String KEY = "key-of-the-administrator";
    private static final String PASSWORD = "a long password";
    private static final int PARTITIONS = 4;
    private static final int ROOMS = 6;
    private static final int WRITES_MAX = 20_000;
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path folder;

    private final TestHttpClient http = new TestHttpClient();
    private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();
    private final List<Integer> replicationPorts = List.of(TestPorts.free(), TestPorts.free());
    private final List<String> formerMembers = List.of(member("n1"), member("m1"));
    private final List<FaultProxy> links = new ArrayList<>();
    private final AtomicInteger writes = new AtomicInteger();

    // What was seen on either replica at any time, even if a migration has removed it there since.
    private final Set<String> reachedKeys = ConcurrentHashMap.newKeySet();
    private final AtomicLongArray reachedEvents = new AtomicLongArray(PARTITIONS);

    private volatile boolean isLost;

    @AfterEach
    void stopAll() throws Exception {
        isLost = true;
        for (AutoCloseable resource : resources) {
            resource.close();
        }
        http.shutdownNow();
    }

    /** If the source's replica lags, both replicas own some shards. If the target's lags, neither does. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void replicasServeAllShardsAfterOneCommandWithEveryWriteThatHadReachedThem(int laggingGroup) throws Exception {
        Files.writeString(folder.resolve("key"), KEY);
        Files.writeString(folder.resolve("secret"), "the secret of both regions");
        replicationPorts.forEach(port -> links.add(new FaultProxy(port)));
        resources.addAll(links);
        List<ServerProcess> former = startFormerCluster();
        List<ServerProcess> replicas = startReplicas();
        List<SealedRoom> rooms = fill(former, replicas);

        killDuringWritesAndRebalance(former, replicas, links.get(laggingGroup - 1));
        CliRun promotion = CliRun.of(
                Map.of("SYNAP_KEY", KEY),
                List.of(
                        "cluster",
                        "promote",
                        "127.0.0.1:" + replicas.getFirst().httpPort(),
                        "127.0.0.1:" + replicas.getLast().httpPort(),
                        "--node=" + member("a1"),
                        "--node=" + member("b1"),
                        "--deadline=3m",
                        "--yes"));
        LOG.warn(
                "{} of {} keys had reached a replica; the promotion has printed {}",
                reachedKeys.size(),
                writes,
                promotion);
        assertThat(promotion.exitCode()).as("%s", promotion).isZero();
        assertThat(promotion.printed()).contains(laggingGroup == 1 ? "have migrated to group 2" : "group 1 rebuilds");
        assertContent(replicas, rooms);

        // The former region returns and finishes its rebalance, while the promoted one crashes and restarts.
        replicas.forEach(ServerProcess::kill);
        links.forEach(FaultProxy::heal);
        List<ServerProcess> returned = startFormerCluster();
        List<ServerProcess> promoted = startReplicas();
        Eventually.untilAskingRarely(
                () -> ask(returned.getFirst(), "PUT", "/kv/returned", "v").has("version"));
        Eventually.untilAskingRarely(() -> promoted.stream().allMatch(this::servesWithOtherGroup));
        assertContent(promoted, rooms);
        assertThat(onOwner(promoted, "EXISTS", "returned")).isEqualTo(0L);
    }

    private List<ServerProcess> startFormerCluster() {
        return IntStream.range(0, 2)
                .parallel()
                .mapToObj(index -> start(
                        "former" + index,
                        "cluster.enabled=true",
                        "cluster.node=" + formerMembers.get(index).replaceAll("@.*", ""),
                        "cluster.nodes=[" + formerMembers.get(index) + "]",
                        "replication.port=" + replicationPorts.get(index)))
                .toList();
    }

    private List<ServerProcess> startReplicas() {
        return IntStream.range(0, 2)
                .parallel()
                .mapToObj(index -> start(
                        "replica" + index,
                        "replication.follow=" + links.get(index).endpoint()))
                .toList();
    }

    private ServerProcess start(String name, String... settings) {
        List<String> all = new ArrayList<>(List.of(settings));
        all.add("auth.admin_key_file=" + folder.resolve("key"));
        all.add("replication.secret_file=" + folder.resolve("secret"));
        ServerProcess server = ServerProcess.start(folder.resolve(name), all.toArray(String[]::new));
        resources.add(server);
        return server;
    }

    /** Joins the groups, and stores an account, a topic and rooms with history files. All of it reaches the replicas. */
    private List<SealedRoom> fill(List<ServerProcess> former, List<ServerProcess> replicas) {
        ServerProcess first = former.getFirst();
        Eventually.untilAskingRarely(
                () -> ask(first, "POST", "/cluster/add-group", "{'nodes':'" + formerMembers.getLast() + "'}")
                        .has("group"));
        Eventually.untilAskingRarely(() -> former.stream().allMatch(this::servesWithOtherGroup));
        String user = "{'command':'user.create','payload':{'username':'ann','password':'" + PASSWORD + "'}}";
        assertThat(ask(first, "POST", "/command", user).path("success").asBoolean())
                .isTrue();
        Eventually.untilAskingRarely(() -> ask(first, "POST", "/topics/clicks", "{'num_partitions':" + PARTITIONS + "}")
                .has("topic"));
        List<SealedRoom> rooms = new ArrayList<>();
        for (int i = 0; i < ROOMS; i++) {
            rooms.add(new SealedRoom("room" + i, command -> redis(first, command)));
            rooms.getLast().append(command -> redis(first, command), 1);
        }
        for (int index = 0; index < 2; index++) {
            long operations = operations(former.get(index));
            ServerProcess replica = replicas.get(index);
            Eventually.untilAskingRarely(() -> operations(replica) >= operations);
        }
        return rooms;
    }

    private long operations(ServerProcess server) {
        JsonNode state = ask(server, "GET", "/replication", "");
        return state.path("role").asText().equals("loading")
                ? -1
                : state.path("operations").asLong(-1);
    }

    private void killDuringWritesAndRebalance(
            List<ServerProcess> former, List<ServerProcess> replicas, FaultProxy laggingLink) throws IOException {
        Random random = new Random(TestSeed.get());
        ServerProcess first = former.getFirst();
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> write(first), Thread.ofPlatform()::start);
        CompletableFuture<Void> watcher = CompletableFuture.runAsync(
                () -> Eventually.within(Duration.ofMinutes(10), () -> {
                    recordReached(replicas);
                    return isLost;
                }),
                Thread.ofPlatform()::start);
        Eventually.until(() -> reachedKeys.size() >= 300);
        assertThat(ask(first, "POST", "/cluster/rebalance", "{'without':[1]}")
                        .path("state")
                        .asText())
                .isEqualTo("running");
        int lagFrom = 4 + random.nextInt(16);
        awaitMigrations(first, lagFrom);
        laggingLink.stall(FaultProxy.From.SERVER);
        awaitMigrations(first, lagFrom + 8 + random.nextInt(16));
        former.forEach(server -> server.process().destroyForcibly());
        former.forEach(ServerProcess::kill);
        isLost = true;
        writer.join();
        watcher.join();
        laggingLink.refuse();
        laggingLink.reset();
        Eventually.untilAskingRarely(() -> replicas.stream()
                .allMatch(replica -> ask(replica, "GET", "/replication", "")
                        .at("/primary/stage")
                        .asText()
                        .equals("connecting")));
        recordReached(replicas);
    }

    private void awaitMigrations(ServerProcess server, int count) {
        Eventually.until(
                () -> ask(server, "GET", "/cluster/rebalance", "").path("moved").asInt() >= count);
    }

    private void write(ServerProcess server) {
        for (int i = 0; i < WRITES_MAX && !isLost; i = writes.incrementAndGet()) {
            var _ = ask(server, "PUT", "/kv/key" + i, "value of key" + i);
            var _ = ask(server, "POST", "/topics/clicks/events", "{'key':'user" + i + "','data':" + i + "}");
        }
    }

    private void recordReached(List<ServerProcess> replicas) {
        for (ServerProcess replica : replicas) {
            if (redis(replica, "KEYS", "key*") instanceof List<?> keys) {
                keys.forEach(key -> reachedKeys.add(String.valueOf(key)));
            }
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (redis(replica, "XLEN", "clicks/" + partition) instanceof Long events) {
                    reachedEvents.accumulateAndGet(partition, events, Math::max);
                }
            }
        }
    }

    private void assertContent(List<ServerProcess> cluster, List<SealedRoom> rooms) throws IOException {
        List<Integer> shards = new ArrayList<>();
        for (JsonNode group :
                ask(cluster.getLast(), "GET", "/cluster/groups", "").path("groups")) {
            group.path("shards").forEach(shard -> shards.add(shard.asInt()));
        }
        assertThat(shards)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, HashSlots.SHARDS).boxed().toList());
        for (String key : reachedKeys) {
            ServerProcess any = cluster.get(key.hashCode() & 1);
            assertThat(ask(any, "GET", "/kv/" + key, "").path("value").asText()).isEqualTo("value of " + key);
        }
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(reachedEvents.get(partition)).isPositive();
            assertThat((Long) onOwner(cluster, "XLEN", "clicks/" + partition))
                    .isGreaterThanOrEqualTo(reachedEvents.get(partition));
        }
        rooms.forEach(room -> room.assertServedBy(command -> onOwner(cluster, command)));
        for (ServerProcess server : cluster) {
            assertThat(ask(server, "POST", "/topics/clicks/events", "{'key':'ann','data':1}")
                            .toString())
                    .contains("offset");
            try (RespClient client = new RespClient(server.respPort())) {
                assertThat(client.call("AUTH", "ann", PASSWORD)).isEqualTo("OK");
            }
        }
    }

    /** Whether both groups report a leader, and a command that needs all shards succeeds. */
    private boolean servesWithOtherGroup(ServerProcess server) {
        List<String> leaders = ask(server, "GET", "/cluster/groups", "").findValuesAsText("leader");
        return leaders.size() == 2
                && !leaders.contains("")
                && ask(server, "POST", "/command", "{'command':'kv.dbsize','payload':{}}")
                        .path("success")
                        .asBoolean();
    }

    private static @Nullable Object onOwner(List<ServerProcess> cluster, String... command) {
        Object reply = redis(cluster.getFirst(), command);
        return reply instanceof RespClient.ErrorReply ? redis(cluster.getLast(), command) : reply;
    }

    /** Returns null while the server is unreachable. */
    private static @Nullable Object redis(ServerProcess server, String... command) {
        try (RespClient client = new RespClient(server.respPort())) {
            var _ = client.call("AUTH", KEY);
            return client.call(command);
        } catch (IOException e) {
            return null;
        }
    }

    /** The body has ' for ". Returns a missing node while the server is unreachable. */
    private JsonNode ask(ServerProcess server, String method, String path, String body) {
        try {
            return JSON.readTree(http.send(TestRequest.to(server.httpPort(), "/api/v1" + path)
                            .bearer(KEY)
                            .method(method, body.replace('\'', '"')))
                    .body());
        } catch (IOException e) {
            return MissingNode.getInstance();
        } catch (InterruptedException e) {
            throw new IllegalStateException(path, e);
        }
    }

    private static String member(String name) {
        return name + "@127.0.0.1:" + TestPorts.free();
    }
}
