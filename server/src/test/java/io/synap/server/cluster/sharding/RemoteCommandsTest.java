package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.Eventually;
import io.synap.server.core.dispatch.RemoteCommand;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the commands that several shard groups execute together. Group 1 serves the names with {a}, group 2 those with
 * {b}, and group 3 those with {c}. The tests that stop a group and create accounts run last.
 */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("ci")
class RemoteCommandsTest {
    private static final List<Integer> GROUPS = List.of(1, 2, 3);

    private static ShardGroupCluster groups;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new ShardGroupCluster(folder, 3, null, "monitor.paths=[/api/v1/kv-stats]");
        groups.startFirst(3);
        groups.add(2);
        groups.add(3);
        groups.awaitKnown(3);
        groups.move("{b}", 2);
        groups.move("{c}", 3);
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    private static void set(String key, String value) {
        groups.command(1, "kv.set", "{'key':'" + key + "','value':'" + value + "'}");
    }

    private static String post(int group, String path, String body) {
        return groups.post(group, path, body.replace('\'', '"'));
    }

    private static String text(JsonNode json) {
        return json.toString().replace('"', '\'');
    }

    @Test
    void multiKeyReadHasTheSameBytesInOneGroupAndInTwo() {
        set("{a}text", "grüße");
        set("{d}json", "[1.50, 2]");
        groups.command(1, "kv.set", "{'key':'{d}bytes','value_base64':'/wA='}");
        groups.command(1, "list.rpush", "{'key':'{d}list','values':['x']}");
        List<String> inOneGroup = readInAllEncodings(1);
        assertThat(inOneGroup.getFirst()).contains("grüße", "/wA=");

        groups.move("{d}", 2);

        GROUPS.forEach(group -> assertThat(readInAllEncodings(group)).isEqualTo(inOneGroup));
    }

    private static List<String> readInAllEncodings(int group) {
        List<String> keys = List.of("{d}json", "{a}text", "{d}absent", "{d}bytes", "{a}text", "{d}list", "{d}json");
        String body = "{'keys':['" + String.join("','", keys) + "']}";
        try (SynapClient client = SynapClient.connect("127.0.0.1:" + groups.httpPort(group))) {
            return List.of(
                    post(group, "/kv/mget", body),
                    post(group, "/command", "{'command':'kv.mget','request_id':'r','payload':" + body + "}"),
                    text(groups.command(group, "kv.touch", body)),
                    client.command("kv.mget", Arguments.none().texts("keys", keys))
                            .toCompletableFuture()
                            .join()
                            .get("values")
                            .toString());
        }
    }

    @Test
    void retriedDeletionIsDeduplicatedHoweverItIsSplit() {
        String delete = "{'command':'kv.mdel','number':1,'session':'" + "1".repeat(32)
                + "','payload':{'keys':['{a}x','{h}absent','{h}x','{a}y']}}";
        List<String> keys = List.of("{a}x", "{h}x", "{a}y");
        keys.forEach(key -> set(key, "old"));
        groups.move("{h}", 2);
        assertThat(post(1, "/command", delete)).contains("\"deleted\":3");
        keys.forEach(key -> set(key, "new"));
        set("{h}absent", "new");

        assertThat(post(3, "/command", delete)).contains("\"deleted\":3");
        groups.move("{h}", 1);
        assertThat(post(1, "/command", delete)).contains("\"deleted\":3");

        assertThat(groups.call(1, "EXISTS", "{a}x", "{h}absent", "{h}x", "{a}y"))
                .isEqualTo(4L);
    }

    @Test
    void pipelinedRequestsKeepTheirOrderBesideLongPollsAndMigrations() throws InterruptedException {
        List<String> keys = List.of("{a}p", "{b}p", "{c}p", "{j}p");
        String body = "{'keys':['" + String.join("','", keys) + "']}";
        try (JsonWebSocketClient socket = groups.socket(1, null)) {
            socket.send("list.blpop", "{'keys':['{b}empty'],'wait_ms':60000}");
            socket.send("list.blpop", "{'keys':['{c}empty'],'wait_ms':60000}");
            CompletableFuture<Void> moves = CompletableFuture.runAsync(
                    () -> List.of(2, 3, 1, 3, 2, 1, 2, 1, 3, 1).forEach(group -> groups.move("{j}", group)));
            for (int round = 0; round < 3 || !moves.isDone(); round++) {
                keys.forEach(key -> socket.send("kv.set", "{'key':'" + key + "','value':'v'}"));
                socket.send("kv.mget", body);
                socket.send("kv.mdel", body);
                socket.send("kv.exists", "{'key':'{a}p'}");
                Map<String, String> replies = new HashMap<>();
                for (int i = 0; i < keys.size() + 3; i++) {
                    JsonNode reply = socket.next();
                    replies.put(reply.path("request_id").asText(), text(reply));
                }
                assertThat(replies.get("kv.mget")).contains("['v','v','v','v']");
                assertThat(replies.get("kv.mdel")).contains("'deleted':4");
                assertThat(replies.get("kv.exists")).contains("'exists':false");
            }
            moves.join();
        }
    }

    @Test
    void transactionIsNeverSplit() {
        set("{a}kept", "v");
        String step = "{'command':'kv.mdel','payload':{'keys':['{a}kept','{b}kept']}}";

        assertThat(post(1, "/command", "{'command':'transaction.run','payload':{'commands':[" + step + "]}}"))
                .contains("CROSS_SLOT", "braces");

        assertThat(groups.call(1, "GET", "{a}kept")).isEqualTo("v");
    }

    @Test
    void queuedTransactionDoesNotIgnoreAWatchOnAKeyOfAnotherGroup() {
        groups.command(1, "transaction.watch", "{'keys':['{b}watched'],'client_id':'c'}");
        groups.command(1, "transaction.multi", "{'client_id':'c'}");
        groups.command(1, "kv.set", "{'key':'{a}guarded','value':'v','client_id':'c'}");

        assertThat(post(1, "/command", "{'command':'transaction.exec','payload':{'client_id':'c'}}"))
                .containsAnyOf("CROSS_SLOT", "NOT_SUPPORTED");

        assertThat(groups.call(1, "EXISTS", "{a}guarded")).isEqualTo(0L);
    }

    @Test
    void oversizedPartIsRefused() {
        groups.call(2, "SET", "{b}large", "x".repeat(RemoteCommand.RESULT_BYTES_MAX / 8));

        assertThat(post(1, "/kv/mget", "{'keys':[" + "'{b}large',".repeat(8) + "'{a}small']}"))
                .contains("REPLY_TOO_LARGE");
    }

    @Test
    void statisticsCoverAllGroups() {
        groups.call(1, "ZADD", "{a}z", "1", "m");
        groups.call(2, "ZADD", "{b}z", "1", "m", "2", "n");
        long keys = groups.command(1, "kv.dbsize", "{}").path("size").asLong();

        for (int group : GROUPS) {
            assertThat(groups.command(group, "kv.stats", "{}")
                            .path("total_keys")
                            .asLong())
                    .isEqualTo(keys);
            assertThat(text(groups.command(group, "sortedset.stats", "{}")))
                    .contains("'total_keys':2,'total_members':3,'avg_members_per_key':1.5");
        }
        for (String type : List.of("hash", "list", "set", "bitmap", "hyperloglog", "geospatial")) {
            assertThat(groups.command(3, type + ".stats", "{}")).isEqualTo(groups.command(1, type + ".stats", "{}"));
        }
    }

    @Test
    @Order(Integer.MAX_VALUE - 1)
    void statisticsNameTheGroupThatLacksAShardInALongCutover() throws Exception {
        // The target is down, so the cutover cannot end.
        groups.stop(3);
        int shard = TestCluster.shardOf("leaving");
        new ShardMigrationCommitter(groups.node(1))
                .setPlacement(shard, ShardPlacement.INITIAL, new ShardPlacement(ShardPlacement.State.LEAVING, 3, 1));

        for (int group = 1; group <= 2; group++) {
            assertThat(text(groups.command(group, "kv.stats", "{}"))).endsWith("'missing_groups':[1,3]}");
        }
    }

    @Test
    @Order(0) // The extensions subscribe to channels once they run.
    void publishAndChannelListsCountTheSubscribersOfAllGroups() throws InterruptedException {
        try (JsonWebSocketClient second = groups.socket(2, null);
                JsonWebSocketClient third = groups.socket(3, null)) {
            for (JsonWebSocketClient socket : List.of(second, third)) {
                socket.ask("pubsub.subscribe", "{'channels':['news.a','news.*']}");
                socket.ask("pubsub.subscribe", "{'channels':['work'],'group':'workers'}");
            }
            second.ask("pubsub.subscribe", "{'channels':['gone'],'subscription':'gone'}");
            second.ask("subscription.close", "{'subscription':'gone'}");

            for (int group : GROUPS) {
                assertThat(Stream.of("news.a", "news.b", "work", "gone").map(channel -> publish(group, channel)))
                        .containsExactly(4, 2, 1, 0);
                assertThat(text(groups.command(group, "pubsub.stats", "{}")))
                        .contains("'total_topics':2,'total_subscribers':6,'total_wildcard_subscriptions':1");
                assertThat(text(groups.command(group, "pubsub.topics", "{}"))).contains("['news.a','work']");
                assertThat(text(groups.command(group, "pubsub.info", "{'topic':'news.a'}")))
                        .contains("'subscriber_count':2");
                assertThat(text(groups.json(group, "GET", "/channels?match=w*", "")))
                        .contains("[{'channel':'work','subscriptions':2}]");
            }
        }
    }

    private static int publish(int group, String channel) {
        return groups.command(group, "pubsub.publish", "{'topic':'" + channel + "','payload':'m'}")
                .path("subscribers_matched")
                .asInt();
    }

    @Test
    void alertsReachARoomOfAnotherGroupAlsoAfterItsRestart() throws IOException {
        groups.json(1, "POST", "/projects", "{'id':'shop'}");
        groups.json(1, "POST", "/projects/shop/alerts/channels", "{'id':'ops','type':'room','room':'{b}alerts'}");
        assertThat(post(3, "/projects/shop/alerts/channels/ops/test", "")).contains("\"delivered\"");

        groups.stop(2);
        groups.start(2);
        groups.awaitLeader(2);
        groups.awaitKnown(3);

        assertThat(post(1, "/projects/shop/alerts/channels/ops/test", "")).contains("\"delivered\"");
        assertThat(groups.call(2, "XLEN", "{b}alerts")).isEqualTo(2L);
    }

    @Test
    void selfMonitoringRecordsTheRequestsOfOtherGroups() {
        groups.json(3, "GET", "/kv-stats", "");

        Eventually.until(() ->
                groups.request(1, "GET", "/monitor/requests?project=synap", "").contains("/kv-stats"));
    }

    @Test
    @Order(Integer.MAX_VALUE - 3)
    @Tag("nightly")
    void deletionReportsThatItIsPartialWhileAGroupIsDown() {
        groups.stop(3);
        set("{a}partial", "v");
        String keys = "{'keys':['{a}partial','{c}partial']}";

        assertThat(post(1, "/kv/mdel", keys)).contains("LEADER_LOST", "some of its keys");

        assertThat(post(1, "/kv/mget", keys)).contains("NO_LEADER");
    }

    @Test
    @Order(Integer.MAX_VALUE - 2)
    void groupThatIsDownAffectsOnlyItsOwnKeys() {
        groups.stop(3);
        assertThat(text(groups.command(1, "script.load", "{'script':'return 1'}")))
                .contains("sha1");
        assertThat(text(groups.command(1, "script.kill", "{}"))).contains("'terminated':false");
        assertThat(publish(1, "nobody")).isZero();
        for (String command : List.of("kv.stats", "hash.stats", "pubsub.stats", "pubsub.topics")) {
            assertThat(text(groups.command(1, command, "{}"))).endsWith("'missing_groups':[3]}");
        }
        assertThat(text(groups.json(1, "GET", "/channels", ""))).endsWith("},'missing_groups':[3]}");
        Eventually.until(() -> groups.node(1).groups().leader(3) == null);

        assertThat(post(1, "/kv/mdel", "{'keys':['{a}old','{b}old']}")).contains("\"deleted\":0");
        assertThat(groups.request(1, "GET", "/kv-stats", "")).startsWith("200");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void everyKeyIsAuthorizedBeforeAnyPartRuns() {
        set("{a}mine", "v");
        groups.command(1, "user.create", "{'username':'ann','password':'password1','is_admin':true}");
        groups.authorize(
                "Basic " + Base64.getEncoder().encodeToString("ann:password1".getBytes(StandardCharsets.UTF_8)));
        String grant = "{'resource':'kv:%s','actions':['read','write']}";
        String grants = grant.formatted("{a}mine") + "," + grant.formatted("{b}mine");
        groups.authorize("Bearer "
                + groups.command(1, "apikey.create", "{'name':'app','permissions':[" + grants + "]}")
                        .at("/key/key")
                        .asText());

        assertThat(post(1, "/kv/mget", "{'keys':['{a}mine','{b}theirs']}")).startsWith("403");
        assertThat(post(1, "/kv/mdel", "{'keys':['{a}mine','{b}theirs']}")).startsWith("403");
        assertThat(post(1, "/kv/mdel", "{'keys':['{a}mine','{b}mine']}")).contains("\"deleted\":1");
    }
}
