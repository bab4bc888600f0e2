package io.synap.server.cluster.promotion;

import static io.synap.server.testkit.TestCluster.shardOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cli.CliRun;
import io.synap.server.cluster.sharding.ClusterIdentityRecords;
import io.synap.server.cluster.sharding.MigrationProbe;
import io.synap.server.process.SealedRoom;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Promotes the replicas of two shard groups with {@code cluster promote}. A proxy lets each replica lag. */
@Timeout(300)
final class ClusterPromotionTest {
    @TempDir
    Path folder;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final Map<Integer, FaultProxy> links = new HashMap<>();
    private final Map<Integer, TestServer> replicas = new HashMap<>();
    private final Map<Integer, String> members = new HashMap<>();

    @AfterEach
    void closeResources() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    @Test
    @Tag("ci")
    void shardsThatBothOrNeitherReplicaOwnsAreServedWithTheirHistory() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        live.move("both", 2);
        SealedRoom both = sealedRoom("{both}events", live.member(2));
        SealedRoom neither = sealedRoom("{neither}events", live.member(1));
        var _ = set(live.member(1), "neither", "in the snapshot");
        awaitReplicas(live);
        new MigrationProbe(replica(1)).snapshotTwice();
        var _ = set(live.member(1), "neither", "in the log");
        String cursor =
                live.json(1, "GET", "/changes", "").at("/metadata/cursor").asText();
        assertThat(cursor).isNotEmpty();

        // Replica 2 sees neither migration. Replica 1 sees both, but cannot connect again to fetch history files.
        link(2).stall(FaultProxy.From.SERVER);
        link(1).refuse();
        live.move("neither", 2);
        live.move("both", 1);
        var _ = set(live.member(1), "both", "after its migration");
        long lostVersion = set(live.member(2), "neither", "lost");
        replica(1).awaitCopyOf(live.member(1));
        assertThat(replica(1).persistence().historyFiles().missingOrDamagedFiles())
                .isNotEmpty();
        lose(live);

        String plan = promote();
        assertThat(plan)
                .startsWith("0 ")
                .contains(
                        "may be missing: writes that group 2 acknowledged after 20",
                        "shards [" + shardOf("both") + "]: they have migrated to group 1",
                        "shards [" + shardOf("neither") + "]: group 1 rebuilds them from its log",
                        "Nothing was changed");
        assertUntouched();
        assertThat(promote("--yes")).startsWith("0 ").contains("Promoted.");

        assertServesAllShards();
        assertThat(get(2, "neither")).isEqualTo("in the log");
        assertThat(get(2, "both")).isEqualTo("after its migration");
        both.assertServedBy(replica(1)::redis);
        neither.assertServedBy(replica(1)::redis);
        assertThat(set(replica(2), "neither", "promoted")).isGreaterThan(lostVersion);
        // The feed continues or reports a gap.
        TestRequest changes = replica(1).request("/api/v1/changes?match=neither&cursor=" + cursor);
        assertThat(TestHttpClient.sendOnce(changes).body()).containsAnyOf("promoted", "CURSOR_EXPIRED");
    }

    @Test
    @Tag("nightly")
    void promotedClusterIsOrdinaryAndTheFormerOneCannotChangeIt() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        live.move("cart", 2);
        var _ = set(live.member(1), "cart", "before");
        String formerId = ClusterIdentityRecords.topologyOf(live.node(1)).clusterId();
        awaitReplicas(live);
        lose(live);
        assertThat(promote("--yes")).startsWith("0 ");
        assertThat(ClusterIdentityRecords.topologyOf(replica(2).node()).clusterId())
                .isNotIn(formerId, "");

        // The former cluster returns, and the promoted servers restart with the settings of its replicas.
        bringBack(live);
        restartReplica(1);
        restartReplica(2);
        assertThat(promote("--yes")).startsWith("0 ").contains("the plan of an earlier command");
        live.move("cart", 1);
        var _ = set(live.member(1), "cart", "former");
        assertThat(live.post(1, "/cluster/add-group", "{\"nodes\":\"" + member(2) + "\"}"))
                .contains("another cluster");
        assertThat(get(1, "cart")).isEqualTo("before");
        assertThat(replica(2).redis("GET", "cart")).isEqualTo("before");

        // Group 2 gets the printed settings, a second member and another shard.
        String second = "m2@127.0.0.1:" + TestPorts.free();
        String nodes = "cluster.nodes=[" + member(2) + "," + second + "]";
        replica(2).close();
        replicas.put(2, start("replica2", "cluster.enabled=true", "cluster.node=n1", nodes));
        TestServer joined = start("joined", "cluster.enabled=true", "cluster.node=m2", nodes);
        Eventually.untilAskingRarely(() -> replica(2)
                .ask("POST /api/v1/cluster/drain {\"to\":\"m2\"}")
                .path("changed")
                .asBoolean());
        Eventually.untilAskingRarely(() -> replica(1)
                .ask("POST /api/v1/cluster/move {\"shard\":" + shardOf("other") + ",\"group\":2}")
                .has("changed"));
        var _ = set(replica(1), "other", "moved");
        assertThat(joined.redis("GET", "cart")).isEqualTo("before");
        assertThat(joined.redis("GET", "other")).isEqualTo("moved");
    }

    @Test
    @Tag("nightly")
    void wayBackIsAnotherPromotion() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        live.move("cart", 2);
        awaitReplicas(live);
        lose(live);
        assertThat(promote("--yes")).startsWith("0 ");
        long version = set(replica(1), "cart", "second region");

        List<TestServer> secondRegion = List.of(replica(1), replica(2));
        for (int group = 1; group <= 2; group++) {
            TestServer primary = replica(group);
            replicas.put(group, start("back" + group, "replication.follow=" + primary.address()));
            replica(group).awaitCopyOf(primary);
        }
        members.clear();
        secondRegion.forEach(TestServer::close);
        awaitDisconnected();
        assertThat(promote("--yes")).startsWith("0 ");
        assertThat(get(1, "cart")).isEqualTo("second region");
        assertThat(set(replica(1), "cart", "home")).isGreaterThan(version);
    }

    @Test
    @Tag("ci")
    void refusalChangesNothing() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        awaitReplicas(live);
        TestServer foreignPrimary = start("foreign");
        var _ = set(foreignPrimary, "key", "foreign");
        TestServer foreign = start("foreign-replica", "replication.follow=" + foreignPrimary.address());
        foreign.awaitCopyOf(foreignPrimary);
        FaultProxy unreachable = new FaultProxy(live.httpPort(1));
        resources.add(unreachable);
        unreachable.refuse();
        TestServer syncing = start("syncing", "replication.follow=" + unreachable.endpoint());

        assertThat(promote("--yes")).startsWith("3 ").contains("is connected to its primary", "--force");
        assertThat(promoteServers(List.of(replica(1)), "--yes", "--force"))
                .startsWith("3 ")
                .contains("the replica of group 2 is missing");
        assertThat(promoteWithSecond(foreign)).contains("replicas of different clusters");
        assertThat(promoteWithSecond(syncing)).contains(syncing.httpAddress(), "has not finished its full sync");
        assertThat(promoteWithSecond(foreignPrimary)).contains("it is a standalone server");
        assertThat(promoteWithSecond(live.member(2))).contains("it is a member of a cluster");
        try (ServerSocket _ =
                new ServerSocket(ClusterMember.parse(member(2)).port(), 1, InetAddress.getLoopbackAddress())) {
            assertThat(promoteWithSecond(replica(2))).contains("it cannot run as the member " + member(2));
        }
        assertThat(step(1, "commit", planForReplicas()).toString()).contains("it is not detached");

        assertUntouched();
        var _ = set(live.member(1), "key", "still replicated");
        Eventually.until(() -> "still replicated".equals(replica(1).redis("GET", "key")));
    }

    @Test
    @Tag("nightly")
    void interruptedPromotionIsFinishedByRepeatingIt() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        var _ = set(live.member(1), "cart", "full");
        awaitReplicas(live);
        link(2).stall(FaultProxy.From.SERVER);
        live.move("cart", 2);
        replica(1).awaitCopyOf(live.member(1));
        lose(live);

        // The command dies after it has detached both replicas, and has sent its plan to the second one.
        var _ = step(1, "detach", "");
        var _ = step(2, "detach", "");
        String plan = planForReplicas();
        assertThat(step(2, "commit", plan).path("stage").asText()).isEqualTo("committed");
        Eventually.until(() -> replica(2).instance().isClusterMember());
        assertThat(step(2, "commit", plan.replace("interrupted", "another")).toString())
                .contains("another command has promoted it");
        assertThat(promoteServers(List.of(replica(2)), "--yes")).contains("name one server of each of its 2 groups");

        bringBack(live);
        restartReplica(1);
        assertThat(replica(1).ask("GET /api/v1/replication").toString()).contains("has detached this replica");

        // Group 1 stores the plan too. Its first start fails, and has not recorded that it has applied the plan.
        replica(1).close();
        Path data = folder.resolve("replica1");
        PromotionPlan decoded = PromotionJson.decode(plan, PromotionPlan.class);
        new CommittedPromotion(1, /* applied= */ false, decoded).write(new DiskFileStore(), data);
        try (ServerSocket _ =
                new ServerSocket(ClusterMember.parse(member(1)).port(), 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> restartReplica(1)).hasMessageContaining("cannot listen for members");
        }
        new CommittedPromotion(1, /* applied= */ false, decoded).write(new DiskFileStore(), data);
        restartReplica(1);

        assertThat(promote("--yes")).startsWith("0 ").contains("rebuilds them from its log");
        assertServesAllShards();
        assertThat(get(2, "cart")).isEqualTo("full");
    }

    @Test
    @Tag("nightly")
    void storedPlanReachesADetachedReplicaAndFollowEndsADetachment() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        live.move("cart", 2);
        var _ = step(2, "detach", "");
        var _ = set(live.member(2), "cart", "full");
        var _ = replica(2).ask("POST /api/v1/replication/follow {\"address\":\"" + link(2).endpoint() + "\"}");
        awaitReplicas(live);
        lose(live);

        var _ = step(1, "detach", "");
        var _ = step(2, "detach", "");
        var _ = step(1, "commit", planForReplicas());
        Eventually.until(() -> replica(1).instance().isClusterMember());
        bringBack(live);
        live.move("cart", 1);
        restartReplica(2);

        assertThat(promote("--yes")).startsWith("0 ").contains("the plan of an earlier command");
        assertThat(get(1, "cart")).isEqualTo("full");
    }

    @Test
    @Tag("nightly")
    void shardThatLeftTheSourcesLogIsServedFromTheTargetsPartialCopyOrStartsEmpty() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        var _ = set(live.member(1), "partial", "copied");
        long lostVersion = set(live.member(1), "gone", "lost");
        AtomicInteger pieces = new AtomicInteger();
        new MigrationProbe(live.member(2)).beforePiece(() -> {
            if (pieces.incrementAndGet() == 2) {
                replica(2).awaitCopyOf(live.member(2));
                link(2).stall(FaultProxy.From.SERVER);
            }
        });
        awaitReplicas(live);
        live.move("partial", 2);
        live.move("gone", 2);
        replica(1).awaitCopyOf(live.member(1));
        assertThat(replica(2).engine().shard(shardOf("partial")).placement().state())
                .isEqualTo(State.ARRIVING);
        // A full sync leaves a replica with a snapshot, and no earlier log.
        new MigrationProbe(live.member(1)).snapshotTwice();
        replica(1).close();
        replicas.put(1, start("resynced", "replication.follow=" + live.member(1).address()));
        replica(1).awaitCopyOf(live.member(1));
        lose(live);

        assertThat(promote("--yes"))
                .startsWith("3 ")
                .contains("shards [" + shardOf("gone") + "]", "--allow-incomplete");
        assertThat(promote("--yes", "--allow-incomplete")).startsWith("0 ").contains("start empty in group 1");
        assertServesAllShards();
        assertThat(replica(2).redis("GET", "partial")).isEqualTo("copied");
        assertThat(replica(1).redis("EXISTS", "gone")).isEqualTo(0L);
        assertThat(set(replica(2), "gone", "again")).isGreaterThan(lostVersion);
    }

    @Test
    @Tag("nightly")
    void replicaThatWasPromotedAloneBecomesAClusterWithoutALostGroup() throws Exception {
        TwoGroupCluster live = startWithReplicas();
        live.move("cart", 2);
        awaitReplicas(live);
        lose(live);
        assertThat(replica(1)
                        .ask("POST /api/v1/replication/promote")
                        .path("changed")
                        .asBoolean())
                .isTrue();
        assertThat(replica(1).redis("SET", "user", "ann")).isEqualTo("OK");
        // One partition is in the shard of group 2.
        String topic = IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> "orders" + number)
                .filter(name -> shardOf(name) != shardOf("cart") && shardOf(name + "/0") == shardOf("cart"))
                .findFirst()
                .orElseThrow();
        assertThat(List.of("GET /api/v1/kv/cart", "POST /api/v1/topics/" + topic + " {}"))
                .extracting(request -> replica(1).ask(request).path("code").asText())
                .containsExactly("CLUSTER_REFUSED", "CLUSTER_REFUSED");
        assertThat(replica(1).redis("GET", "cart")).asString().contains("copy of shard group 1");

        assertThat(promoteServers(List.of(replica(1)), "--yes", "--lost", "2", "--allow-incomplete"))
                .startsWith("0 ")
                .contains("missing: all writes of group 2");
        assertThat(replica(1).node().groups().servedShards()).isEqualTo(-1L);
        assertThat(get(1, "user")).isEqualTo("ann");
        assertThat(replica(1).redis("SET", "cart", "empty")).isEqualTo("OK");
    }

    @Test
    @Tag("nightly")
    void replicaOfASingleGroupBecomesAClusterThatCanAddAGroup() throws Exception {
        TwoGroupCluster separate = new TwoGroupCluster(folder.resolve("live"), TestServer.NO_AUDIT_EVENTS);
        resources.add(separate);
        var _ = set(separate.member(1), "cart", "full");
        replicas.put(
                1, start("replica1", "replication.follow=" + separate.member(1).address()));
        awaitReplicas(separate);
        assertThat(promoteServers(List.of(replica(1)), "--yes", "--force")).startsWith("0 ");

        Eventually.untilAskingRarely(() -> replica(1)
                .ask("POST /api/v1/cluster/add-group {\"nodes\":\"" + separate.nodeEntry(2) + "\"}")
                .has("group"));
        Eventually.untilAskingRarely(() -> replica(1)
                .ask("POST /api/v1/cluster/move {\"shard\":" + shardOf("cart") + ",\"group\":2}")
                .has("changed"));
        assertThat(separate.call(2, "GET", "cart")).isEqualTo("full");
    }

    @Test
    void replicaWithAccountsAndWithoutTlsIsRefusedBeforeItsCommit() throws Exception {
        TwoGroupCluster live = new TwoGroupCluster(folder.resolve("live"), TestServer.NO_AUDIT_EVENTS);
        resources.add(live);
        String key = "the-key-of-the-administrator";
        TestServer replica = start(
                "replica1",
                "replication.follow=" + live.member(1).address(),
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), key),
                "cluster.trust_local_users=false");

        List<String> arguments =
                List.of("cluster", "promote", replica.httpAddress(), "--node", member(1), "--yes", "--force");
        // Until its full sync is complete, it is refused for that reason.
        Eventually.untilAskingRarely(() -> {
            String result = CliRun.of(Map.of("SYNAP_KEY", key), arguments).toString();
            assertThat(result).doesNotStartWith("0 ");
            return result.startsWith("3 ") && result.contains("cluster.trust_local_users");
        });
    }

    private TwoGroupCluster startWithReplicas() throws IOException {
        TwoGroupCluster live = new TwoGroupCluster(folder.resolve("live"), TestServer.NO_AUDIT_EVENTS);
        resources.add(live);
        var _ = live.join();
        for (int group = 1; group <= 2; group++) {
            links.put(group, new FaultProxy(replicationPort(live.member(group))));
            resources.add(link(group));
            startReplica(group);
        }
        awaitReplicas(live);
        return live;
    }

    private static int replicationPort(TestServer server) {
        return server.ask("GET /api/v1/replication").path("port").asInt();
    }

    private TestServer start(String data, String... settings) throws IOException {
        TestServer server = TestServer.restarting(folder.resolve(data), settings);
        resources.add(server);
        return server;
    }

    private void startReplica(int group) throws IOException {
        replicas.put(
                group,
                start("replica" + group, "replication.follow=" + link(group).endpoint()));
    }

    private void restartReplica(int group) throws IOException {
        replica(group).close();
        startReplica(group);
    }

    private void awaitReplicas(TwoGroupCluster live) {
        replicas.forEach((group, replica) -> replica.awaitCopyOf(live.member(group)));
    }

    /** Cuts the replicas off, and then stops the cluster. */
    private void lose(TwoGroupCluster live) throws IOException {
        for (int group = 1; group <= 2; group++) {
            link(group).refuse();
            link(group).reset();
            live.stop(group);
        }
        awaitDisconnected();
    }

    private void awaitDisconnected() {
        Eventually.until(() -> replicas.values().stream()
                .allMatch(replica -> replica.ask("GET /api/v1/replication")
                        .at("/primary/stage")
                        .asText()
                        .equals("connecting")));
    }

    /** Starts the former cluster, and lets its replicas reach it. */
    private void bringBack(TwoGroupCluster live) throws IOException {
        live.startFirst(2);
        live.awaitKnown();
        for (int group = 1; group <= 2; group++) {
            link(group).target(replicationPort(live.member(group)));
            link(group).heal();
        }
    }

    private String promote(String... options) {
        return promoteServers(List.of(replica(1), replica(2)), options);
    }

    private String promoteWithSecond(TestServer second) {
        String result = promoteServers(List.of(replica(1), second), "--yes", "--force");
        assertThat(result).startsWith("3 ");
        return result;
    }

    private String promoteServers(List<TestServer> servers, String... options) {
        List<String> arguments = new ArrayList<>(List.of("cluster", "promote", "--deadline", "2m"));
        for (int i = 0; i < servers.size(); i++) {
            arguments.addAll(List.of(servers.get(i).httpAddress(), "--node", member(i + 1)));
        }
        arguments.addAll(List.of(options));
        return CliRun.of(Map.of(), arguments).toString();
    }

    private JsonNode step(int group, String step, String plan) throws IOException, InterruptedException {
        JsonNode body = JsonNodeFactory.instance.objectNode().put("step", step).put("plan", plan);
        TestRequest request = replica(group).request("/api/v1/replication/promote-group");
        return new ObjectMapper()
                .readTree(TestHttpClient.sendOnce(request.post(body.toString())).body());
    }

    /** Makes a plan as the command does. */
    private String planForReplicas() throws IOException, InterruptedException {
        List<PromotionPlanner.Candidate> candidates = new ArrayList<>();
        for (int group = 1; group <= 2; group++) {
            String report = step(group, "inspect", "").path("report").asText();
            candidates.add(new PromotionPlanner.Candidate(
                    "replica" + group,
                    ClusterMember.parse(member(group)),
                    PromotionJson.decode(report, ReplicaSurvey.class)));
        }
        return PromotionJson.encode(PromotionPlanner.plan("interrupted", candidates, Set.of()));
    }

    private void assertUntouched() {
        for (int group = 1; group <= 2; group++) {
            assertThat(folder.resolve("replica" + group + "/DETACHED")).doesNotExist();
            assertThat(folder.resolve("replica" + group + "/PROMOTION")).doesNotExist();
        }
    }

    private void assertServesAllShards() {
        assertThat(replica(1).node().groups().servedShards())
                .isEqualTo(~replica(2).node().groups().servedShards());
    }

    private static SealedRoom sealedRoom(String name, TestServer owner) {
        SealedRoom room = new SealedRoom(name, owner::redis);
        room.append(owner::redis, 2);
        return room;
    }

    /** Returns the version. */
    private static long set(TestServer server, String key, String value) {
        JsonNode reply = server.ask("PUT /api/v1/kv/" + key + " " + value);
        assertThat(reply.has("version")).as("%s", reply).isTrue();
        return reply.path("version").asLong();
    }

    private String get(int group, String key) {
        return replica(group).ask("GET /api/v1/kv/" + key).path("value").asText();
    }

    private TestServer replica(int group) {
        return Objects.requireNonNull(replicas.get(group));
    }

    private FaultProxy link(int group) {
        return Objects.requireNonNull(links.get(group));
    }

    private String member(int group) {
        return members.computeIfAbsent(group, _ -> "n1@127.0.0.1:" + TestPorts.free());
    }
}
