package io.synap.server.cluster.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;

import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Advertised addresses and Sentinel events. The advertised hosts do not exist, so the members must not use them. */
@Tag("ci")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClientDiscoveryTest {
    private static final String HOST = "synap.invalid";
    private static final String NODE_REDIS =
            "PSUBSCRIBE switch-master [-+]sdown +slave +sentinel [-+]odown +slave-reconf-done";
    private static final String WATCHER_LOGIN = "AUTH watcher a-long-password";

    private static ThreeVoterCluster cluster;

    private String leader;
    private String follower;
    private String third;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(
                LongElectionTimeout::start,
                folder,
                "cluster.advertised_host=" + HOST,
                "cluster.advertised_http_port=443",
                "server.event_loops=4");
        assertThat(ask(cluster.leader(), "ACL SETUSER watcher on >a-long-password &+switch-master +@all -@dangerous"))
                .isEqualTo("OK");
    }

    @BeforeEach
    void awaitMembers() {
        leader = cluster.leader();
        follower = cluster.followers().getFirst();
        third = cluster.followers().getLast();
        Eventually.until(() -> cluster.tracker(follower).servers().size() == 3);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void repliesContainOnlyAdvertisedAddresses() throws IOException {
        for (String query : List.of(
                "CLUSTER SLOTS",
                "CLUSTER SHARDS",
                "CLUSTER NODES",
                "ROLE",
                "INFO replication",
                "SENTINEL MASTERS",
                "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster",
                "SENTINEL REPLICAS mymaster",
                "SENTINEL SENTINELS mymaster")) {
            assertThat(ask(follower, query)).as(query).contains(HOST).doesNotContain("127.0.0.1");
        }
        try (RespClient client = connect(follower, "CLUSTER SLOTS")) {
            assertThat(call(client, "SET a 1")).contains("MOVED 15495 " + HOST + ":" + port(leader));
        }
        assertThat(cluster.request(follower, "GET", "/cluster", "").join().body())
                .contains("\"advertised_http\":\"" + HOST + ":443\"");
    }

    @Test
    void sentinelClientsReceiveEventsButNoApplicationMessages() throws IOException {
        try (RespClient byQuery = connect(follower, "SENTINEL MASTER mymaster", "PSUBSCRIBE *");
                RespClient byGrant = connect(follower, WATCHER_LOGIN, "PSUBSCRIBE *");
                RespClient byChannel = connect(follower, "SUBSCRIBE +switch-master");
                RespClient nodeRedis = connect(follower, WATCHER_LOGIN, NODE_REDIS);
                RespClient application = connect(follower, "SENTINEL MASTERS", "PSUBSCRIBE *")) {
            for (String channel : List.of("orders", "+switch-master", "+slave")) {
                assertThat(ask(leader, "PUBLISH " + channel + " private")).isEqualTo("1");
                assertThat(application.receive()).isEqualTo(List.of("pmessage", "*", channel, "private"));
            }
            try (RespClient forger = connect(leader)) {
                assertThat(String.valueOf(forger.call("PUBLISH", "+switch-master", "mymaster a 1 private 2")))
                        .contains("only the server");
            }

            cluster.transferTo(third);

            for (RespClient client : List.of(byQuery, byGrant, byChannel, application)) {
                awaitEvent(client, "+switch-master, mymaster " + instance(leader) + " " + instance(third));
            }
            awaitEvent(nodeRedis, "+slave, " + replica(leader, third));
            assertThat(call(byChannel, "UNSUBSCRIBE")).isEqualTo("[unsubscribe, +switch-master, 0]");
        }
    }

    @Test
    void slotQueriesShowOnlyThePermittedKeysOfThatSlot() throws IOException {
        // The slots of "a" and of the neighbour are in one shard, which takes several steps to scan.
        int slot = HashSlots.slotOf("a".getBytes(UTF_8));
        String neighbour = IntStream.range(0, 10_000)
                .mapToObj(number -> "n" + number)
                .filter(name -> HashSlots.shardOf(name.getBytes(UTF_8)) == HashSlots.shardOfSlot(slot))
                .findFirst()
                .orElseThrow();
        String pairs = IntStream.range(0, 5000)
                .mapToObj(number -> " {a}:" + number + " v {" + neighbour + "}:" + number + " v")
                .collect(Collectors.joining());
        String narrow = "ACL SETUSER narrow on >a-long-password ~{a}:mine* +@all -@dangerous";
        connect(leader, narrow, "SELECT 7", "MSET {a}:mine v" + pairs, "XADD {a}:stream * f v")
                .close();

        for (String member : List.of(leader, follower)) {
            try (RespClient client = connect(member, "SELECT 7")) {
                Eventually.holds(
                        () -> call(client, "CLUSTER COUNTKEYSINSLOT " + slot).equals("5002"));
                assertThat(client.call("CLUSTER", "GETKEYSINSLOT", "" + slot, "4000"))
                        .asInstanceOf(LIST)
                        .hasSize(4000)
                        .doesNotHaveDuplicates()
                        .allMatch(key -> key.toString().startsWith("{a}:"));
                assertThat(call(client, "CLUSTER GETKEYSINSLOT " + slot + " 0")).isEqualTo("[]");
                assertThat(call(client, "CLUSTER COUNTKEYSINSLOT 16384")).contains("Invalid slot");
                assertThat(call(client, "CLUSTER GETKEYSINSLOT 0 -1")).contains("Invalid slot or number of keys");

                assertThat(call(client, "AUTH narrow a-long-password")).isEqualTo("OK");
                assertThat(call(client, "CLUSTER COUNTKEYSINSLOT " + slot)).isEqualTo("1");
                assertThat(call(client, "CLUSTER GETKEYSINSLOT " + slot + " 10"))
                        .isEqualTo("[{a}:mine]");
            }
        }
        try (RespClient client = connect(leader, WATCHER_LOGIN)) {
            assertThat(call(client, "CLUSTER COUNTKEYSINSLOT " + slot)).contains("NOPERM");
        }
    }

    @Test
    void replicasListsTheFollowersAndLeavesTheConnectionForwarded() throws IOException {
        String leaderId = ask(leader, "CLUSTER MYID");
        String followerId = ask(follower, "CLUSTER MYID");
        try (RespClient client = connect(follower)) {
            assertThat(client.call("CLUSTER", "REPLICAS", leaderId))
                    .asInstanceOf(LIST)
                    .containsExactlyElementsOf(ask(follower, "CLUSTER NODES")
                            .lines()
                            .filter(line -> line.contains("slave"))
                            .toList())
                    .hasSize(2);
            assertThat(call(client, "CLUSTER SLAVES " + followerId)).contains("not a master");
            assertThat(call(client, "CLUSTER REPLICAS " + leaderId.substring(1)))
                    .contains("Unknown node");
            assertThat(call(client, "CLUSTER COUNT-FAILURE-REPORTS " + leaderId))
                    .isEqualTo("0");
            assertThat(call(client, "CLUSTER MYSHARDID")).isEqualTo(ask(leader, "CLUSTER MYSHARDID"));
            assertThat(call(client, "CLUSTER LINKS")).isEqualTo("[]");
            assertThat(call(client, "CLUSTER RESET HARD")).contains("not allowed");
            assertThat(call(client, "DEL absent")).isEqualTo("0");
        }
    }

    @Test
    void readThatWaitsOnAFollowerGetsBothStreamsOfATransaction() throws IOException {
        try (RespClient reader = connect(follower)) {
            reader.send("XREAD", "BLOCK", "0", "STREAMS", "orders", "payments", "$", "$");
            reader.flush();
            Eventually.holds(() -> ask(follower, "INFO clients").contains("total_blocking_keys:2"));
            connect(leader, "MULTI", "XADD orders 1-1 f v", "XADD payments 1-1 f v", "EXEC")
                    .close();
            assertThat(reader.receive()).asString().contains("orders", "payments");
        }
    }

    @Test
    void resetEndsTheIdentification() throws IOException {
        try (RespClient client = connect(
                follower, "SENTINEL MASTER mymaster", "RESET", "AUTH " + ThreeVoterCluster.KEY, "PSUBSCRIBE *")) {
            assertWildcardReceivesMessages(client);
        }
    }

    @Test
    void applicationChannelsAreDeliveredAfterAQuery() throws IOException {
        try (RespClient client = connect(follower, "SENTINEL MASTER mymaster", "SUBSCRIBE news")) {
            assertThat(ask(leader, "PUBLISH news hello")).isNotEqualTo("0");
            assertThat(client.receive()).isEqualTo(List.of("message", "news", "hello"));
        }
    }

    @Test
    void everyGrantOnAllChannelsIsThatOfAnApplication() throws IOException {
        assertThat(ask(leader, "ACL SETUSER wide on >a-long-password &** +@all -@dangerous"))
                .isEqualTo("OK");
        try (RespClient client = connect(leader, "AUTH wide a-long-password", "PSUBSCRIBE *")) {
            assertWildcardReceivesMessages(client);
        }
    }

    @Test
    void goRedisAndRueidisNeedOnlyTheGrantOnSwitchMaster() throws IOException {
        for (String channels : List.of("+replica-reconf-done", "+sentinel +slave -sdown +sdown +reboot")) {
            try (RespClient client = connect(leader, WATCHER_LOGIN)) {
                assertThat(call(client, "SUBSCRIBE +switch-master " + channels)).startsWith("[subscribe");
            }
        }
    }

    @Test
    void eventsNeedTheGrantOnSwitchMasterWhichCoversNothingElse() throws IOException {
        assertThat(ask(leader, "ACL SETUSER app on >a-long-password &app:* +@all -@dangerous"))
                .isEqualTo("OK");
        try (RespClient app = connect(leader, "AUTH app a-long-password");
                RespClient watcher = connect(leader, WATCHER_LOGIN)) {
            assertThat(call(app, NODE_REDIS)).contains("NOPERM");
            assertThat(call(app, "PSUBSCRIBE *")).contains("NOPERM");
            assertThat(call(watcher, "SUBSCRIBE +switch-master orders")).contains("NOPERM");
            assertThat(call(watcher, "SENTINEL MASTER mymaster")).contains(HOST);
            assertThat(call(watcher, "SUBSCRIBE orders")).contains("NOPERM");
        }
    }

    @Test
    @Tag("nightly")
    void followerThatStopsAndReturnsIsAnnounced() throws IOException {
        try (RespClient client = connect(follower, NODE_REDIS)) {
            String stopped = replica(third, leader);
            cluster.stop(third);
            awaitEvent(client, "+sdown, " + stopped);
            cluster.start(third);
            awaitEvent(client, "+slave, " + replica(third, leader));
            awaitEvent(client, "-sdown, " + replica(third, leader));
            awaitEvent(client, "+sentinel, sentinel " + HOST + ":" + port(third));
        }
    }

    @Test
    @Tag("nightly")
    void subscriptionDuringAnElectionIsConfirmedAndHearsOfTheWinner() throws IOException {
        // The leader stops last, so that it cannot transfer its leadership.
        List.of(third, follower, leader).forEach(cluster::stop);
        cluster.start(follower);
        Eventually.holds(() -> ask(follower, "SENTINEL MASTERS").equals("[]"));
        try (RespClient client = connect(follower, "SUBSCRIBE +switch-master")) {
            cluster.start(third);
            awaitEvent(client, "+switch-master, mymaster ");
        } finally {
            cluster.start(leader);
        }
    }

    /** Runs last, because it leaves an unreachable shard group. */
    @Test
    @Order(Integer.MAX_VALUE)
    void shardGroupsRedirectToEachOthersAdvertisedAddresses() throws IOException {
        try (TestServer other =
                        cluster.addGroupWith("b", "cluster.advertised_host=::1", "cluster.advertised_resp_port=30380");
                RespClient otherClient = new RespClient(other.respPort())) {
            assertThat(ask(leader, "GET b")).contains("MOVED 3300 ::1:30380");
            assertThat(ask(follower, "CLUSTER NODES")).contains(" ::1:30380@");
            assertThat(otherClient.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
            assertThat(call(otherClient, "GET a")).contains("MOVED 15495 " + HOST + ":" + port(leader));
        }
    }

    /** Unsubscribes afterwards, because another test counts the receivers. */
    private void assertWildcardReceivesMessages(RespClient client) throws IOException {
        assertThat(ask(leader, "PUBLISH news hello")).isNotEqualTo("0");
        awaitEvent(client, "news, hello");
        if (!call(client, "PUNSUBSCRIBE").contains("punsubscribe")) {
            awaitEvent(client, "punsubscribe");
        }
    }

    /** Skips confirmations and other events. The read timeout ends the wait. */
    private static void awaitEvent(RespClient client, String expected) throws IOException {
        String message;
        do {
            message = String.valueOf(client.receive());
            assertThat(message).doesNotContain("private");
        } while (!message.contains(expected));
    }

    private static String replica(String member, String master) {
        return "slave " + HOST + ":" + port(member) + " " + instance(member) + " @ mymaster " + instance(master);
    }

    private static String instance(String member) {
        return HOST + " " + port(member);
    }

    private static int port(String member) {
        return cluster.member(member).respPort();
    }

    /** Logs in as the administrator, and sends commands that must succeed. */
    private static RespClient connect(String member, String... commands) throws IOException {
        RespClient client = new RespClient(port(member), 30_000);
        assertThat(client.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
        for (String command : commands) {
            assertThat(call(client, command)).as(command).doesNotStartWith("ErrorReply");
        }
        return client;
    }

    private static String ask(String member, String command) throws IOException {
        try (RespClient client = connect(member)) {
            return call(client, command);
        }
    }

    private static String call(RespClient client, String command) throws IOException {
        return Objects.toString(client.call(command.split(" ", -1)));
    }
}
