package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The life of one cluster with accounts and without a replication secret: its first election, leadership transfers, a spare. */
@Tag("ci")
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class LeadershipTransferTest {
    private static final String KEY = "key-of-the-administrator";
    private static final List<String> VOTERS = List.of("n1", "n2", "n3");
    private static final List<String> NODES = new ArrayList<>();
    private static final Map<String, TestServer> MEMBERS = new TreeMap<>();

    @TempDir
    static Path folder;

    @BeforeAll
    static void startVoters() throws IOException {
        Files.writeString(folder.resolve("key"), KEY);
        for (String name : VOTERS) {
            addAddress(name);
        }
        for (String name : VOTERS) {
            start(name);
        }
    }

    @AfterAll
    static void stop() {
        MEMBERS.values().forEach(TestServer::close);
    }

    private static void addAddress(String name) throws IOException {
        NODES.add(name + "@127.0.0.1:" + TestPorts.free());
    }

    private static void start(String name) throws IOException {
        MEMBERS.put(
                name,
                TestServer.restarting(
                        folder.resolve(name),
                        "auth.admin_key_file=" + folder.resolve("key"),
                        "memory.max=64mb",
                        "memory.policy=allkeys-lru",
                        "cluster.enabled=true",
                        "cluster.spare=" + !VOTERS.contains(name),
                        "cluster.node=" + name,
                        "cluster.nodes=" + NODES));
    }

    private static TestServer member(String name) {
        return Objects.requireNonNull(MEMBERS.get(name));
    }

    private static DataNode node(String name) {
        return member(name).node();
    }

    private static Optional<String> leader() {
        return MEMBERS.keySet().stream()
                .filter(name -> node(name).role() == ReplicationRole.PRIMARY)
                .findFirst();
    }

    private static String awaitLeader() {
        Eventually.until(() -> leader().isPresent());
        return leader().orElseThrow();
    }

    private static List<String> followersOf(String leader) {
        return VOTERS.stream().filter(name -> !name.equals(leader)).toList();
    }

    private static RespClient connect(String name) throws IOException {
        RespClient client = new RespClient(member(name).respPort());
        client.call("AUTH", KEY);
        return client;
    }

    private static String call(String name, String command) throws IOException {
        try (RespClient client = connect(name)) {
            return String.valueOf(client.call(command.split(" ")));
        }
    }

    /** Returns the status and the body. */
    private static String post(String action, String json) throws Exception {
        URI route = URI.create("http://" + member("n1").httpAddress() + "/api/v1/cluster/" + action);
        HttpResponse<String> response =
                TestHttpClient.sendOnce(TestRequest.to(route).bearer(KEY).post(json.replace('\'', '"')));
        return response.statusCode() + " " + response.body();
    }

    @Test
    @Order(1)
    void newClusterSupportsTheNewestFeaturesRightAfterItsFirstElection() throws IOException {
        assertThat(call(awaitLeader(), "HSET hash field value")).isEqualTo("1");
        for (String name : followersOf(awaitLeader())) {
            Objects.requireNonNull(node(name).leaderTracker()).links().fence().join();
            assertThat(node(name).engine().keyCount()).isOne();
        }
    }

    @Test
    @Order(2)
    void nodeDrainEndpointTransfersLeadershipToTheRequestedVoter() throws Exception {
        String target = followersOf(awaitLeader()).getLast();
        assertThat(post("drain", "{'node':'" + awaitLeader() + "','to':'" + target + "'}"))
                .isEqualTo("200 {\"changed\":true}");
        assertThat(awaitLeader()).isEqualTo(target);

        assertThat(post("drain", "{'to':'" + target + "'}")).isEqualTo("200 {\"changed\":false}");
        assertThat(post("drain", "{'to':'n9'}")).startsWith("400").contains("n9 is not a voter");
        assertThat(post("drain", "{'node':'n1','to':'n1'}")).startsWith("400");
        assertThat(post("drain", "{'node':''}")).startsWith("400");
        assertThat(post("drain", "{}")).startsWith("400");
    }

    @Test
    @Order(3)
    void leadershipTransferIsRejectedWhileAScriptIsRunning() throws Exception {
        String leader = awaitLeader();
        try (RespClient script = connect(leader)) {
            script.send("EVAL", "while true do end", "1", "key");
            script.flush();
            Eventually.until(() -> node(leader).longScriptLocks().isAnyHeld());

            String response = post("drain", "{'node':'" + leader + "'}");
            call(leader, "SCRIPT KILL");

            assertThat(response).startsWith("409").contains("\"detail\":\"a script is running");
            assertThat(script.receive()).isInstanceOf(RespClient.ErrorReply.class);
            assertThat(script.call("SET", "key", "on the same connection")).isEqualTo("OK");
            assertThat(leader()).contains(leader);
        }
    }

    @Test
    @Order(4)
    void newLeaderWithLessMemoryThanItsPredecessorRejectsWritesInsteadOfEvicting() throws Exception {
        String large = awaitLeader();
        for (int i = 0; i < 20; i++) {
            call(large, "SETRANGE large:" + i + " 1000000 x");
        }
        String keys = call(large, "DBSIZE");
        for (String name : followersOf(large)) {
            assertThat(call(name, "CONFIG SET maxmemory 16mb")).isEqualTo("OK");
        }
        assertThat(List.of(
                        post("drain", "{'node':'" + large + "'}"),
                        post("drain", "{'to':'" + followersOf(large).getFirst() + "'}"),
                        post("remove", "{'node':'" + large + "'}")))
                .allSatisfy(response -> assertThat(response).startsWith("409").contains("memory.max of 16mb"));

        Objects.requireNonNull(MEMBERS.remove(large)).close();
        String small = awaitLeader();
        assertThat(call(small, "SET one more")).contains("OOM");
        assertThat(call(small, "EVAL return(redis.call('SET','one','more')) 1 one"))
                .contains("OOM");
        assertThat(call(small, "DBSIZE")).isEqualTo(keys);

        start(large);
        Eventually.until(() -> node(large).role() == ReplicationRole.PRIMARY);
        assertThat(call(large, "DBSIZE")).isEqualTo(keys);
    }

    @Test
    @Order(5)
    void evictionContinuesAfterLeaderChangeAtMemoryLimit() throws Exception {
        for (String name : VOTERS) {
            call(name, "CONFIG SET maxmemory 16mb");
        }
        // The leader evicts without a write, and the followers apply its evictions.
        Eventually.until(
                () -> VOTERS.stream().noneMatch(name -> node(name).budget().exceedsMax()));
        assertThat(post("drain", "{'node':'" + awaitLeader() + "'}")).startsWith("200");
        String next = awaitLeader();
        Eventually.holds(() -> call(next, "SETRANGE larger 2000000 x").equals("2000001"));
        assertThat(node(next).evictedKeys()).isPositive();
    }

    @Test
    @Order(6)
    void externalReplicaNeedsReplicationSecretButNonVotingMemberDoesNot() throws Exception {
        String leader = awaitLeader();
        try (TestServer replica = TestServer.restarting(
                folder.resolve("replica"), "replication.follow=127.0.0.1:" + call(leader, "REPLCONF SYNAP-PORT"))) {
            Eventually.untilAskingRarely(
                    () -> replica.ask("GET /api/v1/replication").toString().matches(".*(secret|streaming).*"));
            assertThat(replica.node().resumableSequences().total()).isZero();
        }
        long committed = node(leader).resumableSequences().total();
        addAddress("spare");
        start("spare");
        Eventually.untilAskingRarely(() -> member("spare").storage().operations() >= committed);
    }

    @Test
    @Order(7)
    void evictionIsSuspendedUntilTheFormerLeaderWithMoreMemoryLeavesTheCluster() throws Exception {
        String large = followersOf(awaitLeader()).getLast();
        for (String name : VOTERS) {
            call(name, "CONFIG SET maxmemory " + (name.equals(large) ? "64mb" : "16mb"));
        }
        assertThat(post("drain", "{'to':'" + large + "'}")).startsWith("200");
        for (int i = 0; i < 20; i++) {
            call(awaitLeader(), "SETRANGE large:" + i + " 1000000 x");
        }
        Objects.requireNonNull(MEMBERS.remove(large)).close();
        String small = awaitLeader();
        assertThat(call(small, "SET another key")).contains("OOM");

        assertThat(post("remove", "{'node':'" + large + "'}")).startsWith("200");
        Eventually.untilAskingRarely(() -> !node(small).budget().isEvictionSuspended());
        Eventually.holds(() -> call(small, "SET another key").equals("OK"));
    }
}
