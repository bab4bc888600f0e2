package io.synap.server.cluster.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.room.From;
import io.synap.client.room.RoomItem;
import io.synap.server.Eventually;
import io.synap.server.cli.CommandLineDriver;
import io.synap.server.cluster.sharding.ShardSizeGate;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster grows from one group to three, and shrinks again. Each test continues where the former one has ended. */
@Tag("ci")
@Timeout(240)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RebalanceTest {
    private static final int KEYS = 2000;
    private static final int ROOMS = 8;
    private static final long WRITE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static ShardGroupCluster groups;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new ShardGroupCluster(folder, 3, null, "cluster.auto_rebalance=true");
        groups.startFirst(3);
        try (RespClient client = groups.connect(1)) {
            for (int key = 0; key < KEYS; key++) {
                client.send("SET", "key" + key, value(key));
            }
            client.flush();
            for (int key = 0; key < KEYS; key++) {
                assertThat(client.receive()).isEqualTo("OK");
            }
        }
    }

    /** The first 16 shards have three quarters of the bytes, so equal numbers of shards are far from even. */
    private static String value(int key) {
        return key + "x".repeat(TestCluster.shardOf("key" + key) < 16 ? 3000 : 300);
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    private static JsonNode status() {
        return groups.json(1, "GET", "/cluster/rebalance", "");
    }

    private static String cli(int group, String arguments) {
        return new CommandLineDriver(groups.httpPort(group)).printed("cluster " + arguments, "");
    }

    private static List<JsonNode> listed(String member) {
        return groups.json(1, "GET", "/cluster/groups", "").findValues(member);
    }

    @Test
    @Order(1)
    void rebalanceOfSingleGroupMovesNoShards() {
        assertThat(cli(1, "rebalance --status")).isEqualTo("the cluster has not been rebalanced\n");
        assertThat(cli(1, "rebalance")).isEqualTo("moved shards: 0\n");
        assertThat(cli(1, "rebalance --without 1")).contains("but not all", "exit 2");
        assertThat(cli(1, "rebalance --status --dry-run")).contains("exit 2");
        for (String without : List.of("[1]", "[2]", "[\"x\"]", "[4294967297]", "2")) {
            assertThat(groups.post(1, "/cluster/rebalance", "{\"without\":" + without + "}"))
                    .startsWith("400");
        }
    }

    @Test
    @Order(2)
    void joiningGroupsReceiveShardsWhileClientsWriteAndSubscribe() throws Exception {
        groups.command(1, "stream.create", "{'room':'pinned'}");
        groups.command(1, "group.create", "{'group_id':'readers','room':'pinned'}");
        AtomicBoolean isOver = new AtomicBoolean();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Integer> rounds = threads.submit(() -> writeAndFollow(isOver));
            try {
                groups.add(2);
                Eventually.until(() -> status().path("automatic").asBoolean());
                groups.add(3);
                Eventually.untilAskingRarely(() -> {
                    JsonNode status = status();
                    return status.path("state").asText().equals("done")
                            && status.path("groups").size() == 3;
                });
            } finally {
                isOver.set(true);
            }
            assertThat(rounds.get()).isPositive();
        }

        assertThat(status().path("even").asBoolean()).isTrue();
        assertThat(status().findValuesAsText("state")).containsOnly("done");
        LongSummaryStatistics sizes =
                listed("used_bytes").stream().mapToLong(JsonNode::asLong).summaryStatistics();
        assertThat(sizes.getMin()).isGreaterThan(sizes.getMax() * 85 / 100);
        assertAllKeysExist();
        assertThat(groups.metrics(1))
                .contains("cluster_rebalance_running 0", "cluster_group_feature_level{group=\"3\"}")
                .containsPattern("cluster_rebalance_moves.state=.done.. [1-9]");
        assertThat(cli(3, "rebalance")).isEqualTo("moved shards: 0\n");
    }

    /** Each round increments a counter and publishes an event, and checks both. Returns the number of rounds. */
    private static int writeAndFollow(AtomicBoolean isOver) throws Exception {
        List<LiveItems<RoomItem<String>>> followers = new ArrayList<>();
        try (SynapClient connected = SynapClient.connect("127.0.0.1:" + groups.httpPort(1))) {
            SynapClient client = connected.within(Duration.ofMinutes(1));
            for (int room = 0; room < ROOMS; room++) {
                groups.command(1, "stream.create", "{'room':'room" + room + "'}");
                followers.add(Live.items(client.rooms().follow("room" + room, From.first())));
            }
            int round = 0;
            for (; !isOver.get() || round < ROOMS; round++) {
                int room = round % ROOMS;
                assertThat(groups.command(1, "kv.incr", "{'key':'count" + room + "'}")
                                .path("value")
                                .asInt())
                        .isEqualTo(round / ROOMS + 1);
                var _ = client.rooms().blocking().publish("room" + room, "event" + round);
                RoomItem<String> item = followers.get(room).next();
                String received = item instanceof RoomItem.Event<String>(var event, var _) ? event.value() : "" + item;
                assertThat(received).isEqualTo("event" + round);
                LockSupport.parkNanos(WRITE_PAUSE_NANOS);
            }
            return round;
        } finally {
            followers.forEach(LiveItems::close);
        }
    }

    private static void assertAllKeysExist() throws IOException {
        List<Integer> found = new ArrayList<>();
        for (int group = 1; group <= 3; group++) {
            try (RespClient client = groups.connect(group)) {
                for (int key = 0; key < KEYS; key++) {
                    client.send("GET", "key" + key);
                }
                client.flush();
                for (int key = 0; key < KEYS; key++) {
                    if (value(key).equals(client.receive())) {
                        found.add(key);
                    }
                }
            }
        }
        assertThat(found.stream().sorted().toList())
                .isEqualTo(IntStream.range(0, KEYS).boxed().toList());
    }

    @Test
    @Order(3)
    void dryRunPrintsThePlanButMovesNoShards() {
        List<JsonNode> before = listed("shards");
        JsonNode last = status();

        assertThat(cli(2, "rebalance --dry-run --without 3"))
                .containsPattern("SHARD +FROM +TO +BYTES +STATE\n *\\d+ +3 +[12] +\\d+ +pending")
                .containsPattern("\n +3 +\\d+ +\\d+ +0 +0\n")
                .endsWith("bytes; nothing was moved\n");
        assertThat(cli(2, "rebalance --dry-run --without 1"))
                .containsPattern("\n +1 +\\d+ +\\d+ +2 +\\d+\n")
                .contains("group 1 has shards that cannot migrate", "exit 1");

        assertThat(listed("shards")).isEqualTo(before);
        assertThat(status()).isEqualTo(last);
    }

    @Test
    @Order(4)
    void cliMovesAllShardsOffAGroupAndPrintsTheProgress() throws IOException {
        assertThat(cli(2, "rebalance --without 3"))
                .containsPattern("shard \\d+ has moved from group 3 to [12] \\(1 of \\d+\\)\n")
                .containsPattern("\nmoved shards: \\d+\n$");
        assertThat(listed("shards").getLast()).isEmpty();
        assertAllKeysExist();
    }

    /** The planner cannot know of a level that is still being committed. */
    @Test
    @Order(5)
    void rejectedMigrationIsReportedAndShardStaysOnSource() {
        int shard = listed("shards").get(1).get(0).asInt();
        groups.json(1, "POST", "/cluster/move", "{'shard':" + shard + ",'group':3}");
        groups.node(3).featureLevel().confirm(FeatureLevel.MAX + 1);
        try {
            assertThat(cli(1, "rebalance --without 3"))
                    .contains("upgrade it first\n", "group 3 has shards that cannot migrate")
                    .endsWith("; other shards cannot be moved\nexit 1\n");
            assertThat(status().findValuesAsText("state")).containsOnlyOnce("failed");
        } finally {
            groups.node(3).featureLevel().confirm(FeatureLevel.MAX);
        }
    }

    @Test
    @Order(6)
    void blockedRebalanceReportsReasonAndCanBeCancelled() {
        ShardSizeGate gate = new ShardSizeGate(groups.node(3));
        JsonNode started = groups.json(3, "POST", "/cluster/rebalance", "{'without':[3]}");
        assertThat(started.path("state").asText()).isEqualTo("running");

        Eventually.untilAskingRarely(() -> status().path("waits_for").asText().endsWith(ShardSizeGate.REASON));
        assertThat(cli(2, "rebalance --status")).contains("is running", "waiting: group 3", ShardSizeGate.REASON);
        assertThat(cli(2, "rebalance --cancel")).startsWith("rebalance " + started.path("id") + " is cancelled");
        gate.open();

        assertThat(status().path("state").asText()).isEqualTo("cancelled");
        assertThat(status().path("even").asBoolean()).isFalse();
    }

    @Test
    @Order(7)
    void rebalanceIsRejectedUntilUnreachableGroupIsRemoved() {
        groups.stop(3);
        assertThat(cli(1, "rebalance")).isEqualTo("group 3 has no leader; nothing was moved\nexit 1\n");
        assertThat(groups.post(1, "/cluster/rebalance", "{}")).startsWith("409").contains("group 3 has no leader");
        groups.json(1, "POST", "/cluster/remove-group", "{'group':3}");
        assertThat(cli(1, "rebalance --dry-run")).doesNotContain("exit");
    }
}
