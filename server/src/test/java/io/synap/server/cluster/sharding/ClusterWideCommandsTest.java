package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.SynapClient;
import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.pubsub.PubSubItem;
import io.synap.client.pubsub.SubscribeOptions;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.Eventually;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.data.kv.KeyspaceScatterGather;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TwoGroupCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
 * Tests that cluster-wide commands give the same result on both groups. Group 2 serves the names with {far}. The tests
 * that create accounts and stop servers run last.
 */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("ci")
class ClusterWideCommandsTest {
    private static final String ADMIN = basic("ann", "password1");

    private static TwoGroupCluster groups;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new TwoGroupCluster(folder).join();
        groups.move("{far}", 2);
        groups.move("synap-audit", 2);
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    private static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    private static JsonObject json(String reply) {
        assertThat(reply).startsWith("20");
        return new JsonObject(reply.substring(4));
    }

    private static JsonObject command(int group, String name, String payload) {
        String reply = groups.post(
                group, "/command", "{\"command\":\"" + name + "\",\"payload\":" + payload.replace('\'', '"') + "}");
        assertThat(reply).contains("\"success\":true");
        return json(reply).getJsonObject("payload");
    }

    private static String get(int group, String path) {
        return groups.request(group, "GET", path, "");
    }

    private static List<String> texts(JsonArray array) {
        return array.stream().map(String::valueOf).toList();
    }

    /** Collects one field from the elements of all pages. */
    private static List<String> pages(int group, String path, String field) {
        List<String> all = new ArrayList<>();
        for (String cursor = ""; cursor != null; ) {
            JsonObject page = json(get(group, path + (cursor.isEmpty() ? "" : "&cursor=" + cursor)));
            page.getJsonArray("data").forEach(each -> all.add(((JsonObject) each).getString(field)));
            cursor = page.getJsonObject("metadata").getString("cursor");
        }
        return all;
    }

    private static List<String> scan(int group, int limit, @Nullable String from) {
        List<String> all = new ArrayList<>();
        String cursor = from;
        do {
            JsonObject page = command(
                    group,
                    "kv.scan",
                    new JsonObject().put("limit", limit).put("cursor", cursor).encode());
            all.addAll(texts(page.getJsonArray("keys")));
            cursor = page.getString("cursor");
        } while (cursor != null);
        return all;
    }

    private static SynapClient client(int group) {
        return SynapClient.connect("127.0.0.1:" + groups.httpPort(group));
    }

    @Test
    void clusterStatusOfOneShardGroupCanBeQueriedThroughAnother() {
        JsonObject status = json(groups.request(1, "GET", "/cluster?group=2", ""));
        JsonObject member = status.getJsonArray("members").getJsonObject(0);

        assertThat(status.getInteger("group")).isEqualTo(2);
        assertThat(member.getString("name")).isEqualTo(status.getString("leader"));
        assertThat(member.getInteger("http_port")).isEqualTo(groups.httpPort(2));
        assertThat(member.getInteger("connections")).isNotNegative();
        assertThat(json(groups.request(2, "GET", "/cluster", "")).getInteger("group"))
                .isEqualTo(2);
        assertThat(groups.request(1, "GET", "/cluster?group=3", ""))
                .startsWith("400")
                .contains("no group 3");
    }

    @Test
    @Order(0)
    void keyspaceWideCommandsSuchAsDbsizeAndFlushallCoverBothShardGroups() {
        List<String> keys = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            keys.add(i % 2 == 0 ? "{far}" + i : "key" + i);
            command(1, "kv.set", "{'key':'" + keys.getLast() + "','value':'v'}");
        }
        for (int group = 1; group <= 2; group++) {
            assertThat(command(group, "kv.dbsize", "{}").getLong("size")).isEqualTo(30);
            assertThat(texts(command(group, "kv.keys", "{}").getJsonArray("keys")))
                    .containsExactlyInAnyOrderElementsOf(keys);
            assertThat(scan(group, 7, null)).containsExactlyInAnyOrderElementsOf(keys);
            assertThat(pages(group, "/kv?limit=7", "key")).containsExactlyInAnyOrderElementsOf(keys);
        }
        assertThat(command(1, "kv.scan", "{'prefix':'{far}1'}").getJsonArray("keys"))
                .hasSize(5);
        assertThat((Long) groups.call(2, "DBSIZE")).isBetween(15L, 29L);

        assertThat(command(2, "kv.flushall", "{}").getLong("flushed")).isEqualTo(30);

        assertThat(groups.call(1, "DBSIZE")).isEqualTo(0L);
        assertThat(groups.call(2, "DBSIZE")).isEqualTo(0L);
        groups.call(2, "SET", "{far}only", "v");
        assertThat(command(1, "key.randomkey", "{}").getString("key")).isEqualTo("{far}only");
        groups.call(2, "DEL", "{far}only");
    }

    @Test
    void scanReturnsAllKeysEvenIfTheirShardMigratesDuringTheScan() {
        List<String> keys = IntStream.range(0, 200).mapToObj(i -> "{scan}" + i).toList();
        groups.call(
                1,
                Stream.concat(Stream.of("MSET"), keys.stream().flatMap(key -> Stream.of(key, "v")))
                        .toArray(String[]::new));
        JsonObject first = command(1, "kv.scan", "{'limit':100}");

        groups.move("{scan}", 2);

        List<String> seen = new ArrayList<>(texts(first.getJsonArray("keys")));
        seen.addAll(scan(1, 100, Objects.requireNonNull(first.getString("cursor"))));
        assertThat(seen).containsAll(keys);
        command(1, "kv.flushall", "{}");
    }

    /** An RPC that has timed out can arrive after its retry was answered. */
    @Test
    void flushallThatArrivesAfterItsOwnRetryDoesNotDeleteNewerWrites() throws Exception {
        var rpc = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        IntFunction<Bytes> attempt = number -> Bytes.of(ByteBuffer.allocate(36)
                .putLong(42)
                .putInt(number)
                .putInt(1)
                .putLong(Long.MAX_VALUE)
                .putInt(2)
                .putLong(Long.MAX_VALUE)
                .array());
        rpc.gather(RawRpc.scattered("flush keys"), -1L, () -> attempt.apply(2));
        groups.call(2, "SET", "{far}later", "v");

        // The handlers of another leader have only the replicated state.
        KeyspaceScatterGather.registerRpcHandlers(
                (ShardGroupRpcClient) groups.node(2).groups().scatterGather());
        rpc.gather(RawRpc.scattered("flush keys"), -1L, () -> attempt.apply(1));

        assertThat(command(1, "kv.flushall", "{}").getLong("flushed")).isEqualTo(1);
    }

    @Test
    void flushallWithoutADeadlineIsRefused() {
        var rpc = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        Bytes attempt = Bytes.of(ByteBuffer.allocate(12).putLong(43).putInt(1).array());
        groups.call(2, "SET", "{far}kept", "v");

        assertThatThrownBy(() -> rpc.gather(RawRpc.scattered("flush keys"), -1L, () -> attempt))
                .hasMessageContaining("too late");

        assertThat(groups.call(2, "DEL", "{far}kept")).isEqualTo(1L);
    }

    @Test
    void configSetThatArrivesAfterItsOwnRetryDoesNotOverwriteANewerValue() throws Exception {
        sendTimeoutSetting("700", 2);
        assertThat(groups.call(1, "CONFIG", "GET", "timeout")).isEqualTo(List.of("timeout", "700"));
        assertThat(groups.call(2, "CONFIG", "SET", "timeout", "0")).isEqualTo("OK");

        assertThatIOException().isThrownBy(() -> sendTimeoutSetting("700", 1)).withMessageContaining("later attempt");

        assertThat(groups.call(1, "CONFIG", "GET", "timeout")).isEqualTo(List.of("timeout", "0"));
    }

    @Test
    void createTopicThatArrivesAfterItsOwnRetryDoesNotRecreateADeletedTopic() throws Exception {
        sendTopicCreation(2);
        command(1, "topic.delete", "{'topic':'late'}");

        assertThatIOException().isThrownBy(() -> sendTopicCreation(1)).withMessageContaining("later attempt");

        assertThat(groups.request(1, "GET", "/topics/late", "")).contains("TOPIC_NOT_FOUND");
    }

    private static void sendTopicCreation(int attempt) throws IOException {
        var settings = new StreamOperation.Settings(null, null, null, null);
        var rpc = (ShardGroupRpcClient) groups.node(2).groups().scatterGather();
        rpc.call(1, RawRpc.named("create topic"), RawRpc.body(out -> {
            new SharedTopic(Bytes.utf8("late"), SharedTopic.State.CREATING, 2, 0, 7, settings).writeTo(out);
            out.writeLong(42);
            out.writeInt(attempt);
        }));
    }

    @Test
    void retryDeduplicationStateMigratesWithShard() {
        String delete = "'command':'kv.del','number':1,'session':'" + "1".repeat(32) + "'";
        String expire = "'command':'kv.getex','retry_id':'" + "2".repeat(32) + "'";
        sendAttempt(delete, 2);
        sendAttempt(expire, 2);
        command(1, "kv.set", "{'key':'{retried}','value':'v'}");
        groups.move("{retried}", 2);

        sendAttempt(delete, 1);
        sendAttempt(expire, 1);
        String copy = "'command':'key.copy','retry_id':'" + "3".repeat(32) + "','attempt':2";
        String names = "'payload':{'source':'{retried}','destination':'{retried}copy'}";
        assertThat(groups.post(1, "/command", ("{" + copy + "," + names + "}").replace('\'', '"')))
                .doesNotContain("CROSS_SLOT");

        assertThat(groups.call(2, "TTL", "{retried}")).isEqualTo(-1L);
        groups.call(2, "DEL", "{retried}", "{retried}copy");
        groups.move("{retried}", 1);
    }

    private static void sendAttempt(String envelope, int attempt) {
        String body = "{" + envelope + ",'attempt':" + attempt + ",'payload':{'key':'{retried}','ttl':100}}";
        groups.post(1, "/command", body.replace('\'', '"'));
    }

    private static void sendTimeoutSetting(String seconds, int attempt) throws IOException {
        var rpc = (ShardGroupRpcClient) groups.node(2).groups().scatterGather();
        rpc.call(1, RawRpc.named("write settings"), RawRpc.body(out -> {
            out.writeBoolean(true);
            out.writeInt(1);
            RpcCodec.STRING.write(out, "resp.idle_timeout_seconds");
            RpcCodec.STRING.write(out, seconds);
            out.writeLong(1);
            out.writeLong(42);
            out.writeInt(attempt);
        }));
    }

    @Test
    void listingQueuesStreamsOrTopicsIncludesThoseOfBothShardGroups() {
        List<String> names = List.of("{far}1", "{far}2", "{near}1");
        for (String name : names) {
            command(1, "queue.create", "{'queue':'" + name + "'}");
            command(1, "topic.create", "{'topic':'" + name + "t','num_partitions':1}");
            command(1, "group.create", "{'group_id':'" + name + "','topic':'" + name + "t'}");
            groups.call(name.startsWith("{far}") ? 2 : 1, "XADD", name, "*", "event", "e", "correlation_id", "c");
        }
        List<String> topics = names.stream().map(name -> name + "t").toList();
        for (int group = 1; group <= 2; group++) {
            assertThat(texts(command(group, "queue.list", "{}").getJsonArray("queues")))
                    .containsSubsequence(names);
            assertThat(pages(group, "/queues?limit=2", "name"))
                    .containsSubsequence(names)
                    .doesNotHaveDuplicates();
            assertThat(texts(command(group, "topic.list", "{}").getJsonArray("topics")))
                    .isEqualTo(topics);
            assertThat(pages(group, "/topics?limit=2", "topic")).isEqualTo(topics);
            assertThat(texts(command(group, "group.list", "{}").getJsonArray("groups")))
                    .isEqualTo(names);
            assertThat(pages(group, "/consumer-groups?limit=2", "group_id")).isEqualTo(names);
            assertThat(texts(command(group, "stream.list", "{}").getJsonArray("rooms")))
                    .containsAll(names);
            assertThat(pages(group, "/streams?limit=2", "room"))
                    .containsAll(names)
                    .doesNotHaveDuplicates();
            assertThat(pages(group, "/events?correlation_id=c", "room")).containsExactlyInAnyOrderElementsOf(names);
        }
        String id = pages(1, "/events?correlation_id=c", "id").getFirst();
        assertThat(get(1, "/events/" + URLEncoder.encode(id, StandardCharsets.UTF_8) + "/descendants"))
                .startsWith("200");
        try (SynapClient client = client(2)) {
            Value listed = client.command("topic.list", Arguments.none())
                    .toCompletableFuture()
                    .join();
            assertThat(listed.get("topics").elements()).map(Value::text).isEqualTo(topics);
        }
    }

    @Test
    void traceCoversRoomsAndQueuesOfAllShardGroups() {
        List<String> near = List.of("a", "b", "c", "d", "e", "f");
        for (String room : near) {
            groups.call(1, "XADD", "trace-" + room, "*", "event", "e", "correlation_id", "tx", "headers", "no object");
        }
        groups.call(2, "XADD", "{far}trace", "*", "event", "e", "correlation_id", "tx");
        command(2, "queue.create", "{'queue':'{far}trace'}");
        command(2, "queue.publish", "{'queue':'{far}trace','payload':'m','headers':{'correlation_id':'tx'}}");

        json(groups.post(1, "/projects", "{\"id\":\"shop\"}"));
        json(groups.post(1, "/projects/shop/logs", "{\"msg\":\"paid\",\"correlation_id\":\"tx\"}"));
        Eventually.until(() -> get(1, "/trace/tx?timeout_ms=30000").contains("paid"));

        for (int group = 1; group <= 2; group++) {
            JsonObject trace = json(get(group, "/trace/tx?timeout_ms=30000"));
            assertThat(trace.getInteger("count")).isEqualTo(near.size() + 3);
            assertThat(texts(trace.getJsonArray("incomplete"))).isEmpty();
        }
    }

    @Test
    void pubSubMessagesReachSubscriberInOtherShardGroupOnceAndInOrder() throws IOException {
        try (RespClient subscriber = groups.connect(2);
                RespClient publisher = groups.connect(1)) {
            subscriber.call("SUBSCRIBE", "news");
            subscriber.call("SSUBSCRIBE", "sharded");
            for (int i = 0; i < 5_000; i++) {
                publisher.send("PUBLISH", "news", "m" + i);
            }
            publisher.send("SPUBLISH", "sharded", "last");
            publisher.flush();
            for (int i = 0; i < 5_000; i++) {
                assertThat(subscriber.receive()).isEqualTo(List.of("message", "news", "m" + i));
            }
            assertThat(subscriber.receive()).isEqualTo(List.of("smessage", "sharded", "last"));
        }
    }

    @Test
    void loadBalancedSubscriptionDeliversEachMessageToOneSubscriberClusterWide() throws InterruptedException {
        BlockingQueue<String> received = new LinkedBlockingQueue<>(100_000);
        try (SynapClient first = client(1);
                SynapClient second = client(2);
                Listening _ = work(second, 2, received)) {
            try (Listening _ = work(first, 1, received)) {
                groups.call(1, "PUBLISH", "work", "a");
                assertThat(received.take()).isEqualTo("a in 1");
            }
            Eventually.until(() -> List.of("work", 0L).equals(groups.call(1, "PUBSUB", "NUMSUB", "work")));
            groups.call(1, "PUBLISH", "work", "b");
            assertThat(received.take()).isEqualTo("b in 2");
        }
    }

    private static Listening work(SynapClient client, int group, BlockingQueue<String> received) {
        Listening listening = Live.forEach(
                client.pubsub()
                        .subscribe(List.of("work"), SubscribeOptions.usual().group("workers")),
                item -> {
                    if (item instanceof PubSubItem.Message<String> message) {
                        received.add(message.payload() + " in " + group);
                    }
                });
        Eventually.until(() -> List.of("work", 1L).equals(groups.call(group, "PUBSUB", "NUMSUB", "work")));
        return listening;
    }

    @Test
    void listOfOnlineUsersIsVisibleClusterWideAndClearedWhenItsShardMigrates() throws InterruptedException {
        String lobby = "/presence/%7Blobby%7D";
        try (TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient socket = new JsonWebSocketClient(http, groups.httpPort(2), "/ws", null)) {
            socket.ask("presence.join", "{'room':'{lobby}','member':'ann'}");
            assertThat(get(1, lobby)).contains("ann");
            assertThat(get(2, lobby)).contains("ann");

            groups.move("{lobby}", 2);

            assertThat(socket.next().toString()).contains("SHARD_MOVING");
            socket.ask("presence.join", "{'room':'{lobby}','member':'bob'}");
            assertThat(get(1, lobby)).contains("bob").doesNotContain("ann");
        }
    }

    @Test
    void deadLetterRedriveEmitsCompletionEventEvenAfterItsShardMigrated() {
        groups.call(1, "QCREATE", "{redrive}");
        for (int i = 0; i < 30; i++) {
            groups.call(1, "QPUBLISH", "{redrive}", "m");
        }
        Stream<String> receipts = ((List<?>)
                        Objects.requireNonNull(groups.call(1, "QRECEIVE", "{redrive}", "w", "COUNT", "30")))
                .stream().map(each -> (String) ((List<?>) each).getFirst());
        groups.call(
                1, Stream.concat(Stream.of("QREJECT", "{redrive}"), receipts).toArray(String[]::new));
        assertThat(groups.post(1, "/command", """
            {"command":"queue.redrive","request_id":"q1","payload":{"queue":"{redrive}","rate_per_second":1}}\
            """)).contains("\"active\":true");

        groups.move("{redrive}", 2);
        assertThat(groups.call(2, "QREDRIVE", "{redrive}", "STOP")).isEqualTo(1L);

        Eventually.until(() -> Long.valueOf(1).equals(groups.call(1, "XLEN", "request_q1")));
        assertThat(get(2, "/streams/request_q1/events")).contains("redrive.completed", "\"died_again\":0");
    }

    @Test
    @Order(Integer.MAX_VALUE - 2)
    void userAndApiKeyChangesTakeEffectInAllShardGroups() {
        command(2, "user.create", "{'username':'ann','password':'password1','is_admin':true}");
        assertThat(get(1, "/queues")).startsWith("401");
        assertThat(get(2, "/queues")).startsWith("401");
        groups.authorize(ADMIN);
        command(1, "queue.create", "{'queue':'{far}1'}");
        command(1, "queue.create", "{'queue':'{far}2'}");
        String limited = "'permissions':[{'resource':'queue:{far}1','actions':['read']}]";
        JsonObject key =
                command(1, "apikey.create", "{'name':'app'," + limited + "}").getJsonObject("key");
        JsonObject token = command(1, "auth.token", "{'username':'visitor'," + limited + "}");

        for (String credential : List.of(token.getString("token"), key.getString("key"))) {
            groups.authorize("Bearer " + credential);
            Eventually.until(() -> !get(2, "/queues").startsWith("401"));
            assertThat(pages(1, "/queues?limit=2", "name")).containsExactly("{far}1");
            // The cursor is no name that the client may not see.
            assertThat(get(1, "/queues?limit=2")).contains("\"cursor\":null");
        }

        groups.authorize(ADMIN);
        command(1, "apikey.remove", "{'id':'" + key.getString("id") + "'}");
        // The room is in group 2.
        Eventually.until(() -> get(1, "/streams/synap-audit/events").contains("key.removed"));
        groups.authorize("Bearer " + key.getString("key"));
        Eventually.until(() -> get(2, "/queues").startsWith("401"));
    }

    @Test
    @Order(Integer.MAX_VALUE - 1)
    void shardGroupWithAuthDisabledRejectsClientsIfTheRestOfTheClusterRequiresAuth(@TempDir Path empty)
            throws IOException {
        groups.authorize(ADMIN);
        groups.stop(2);
        groups.start(2, "auth.enabled=false");
        groups.awaitLeader(2);

        assertThat((String) groups.call(2, "GET", "{far}key"))
                .startsWith("NOAUTH")
                .contains("auth.enabled: true");

        groups.stop(2);
        groups.start(2, "auth.enabled=false", "persistence.dir=" + empty);
        groups.awaitLeader(2);

        assertThat(groups.post(1, "/cluster/add-group", "{\"nodes\":\"" + groups.nodeEntry(2) + "\"}"))
                .startsWith("409")
                .contains("have authentication disabled");
        groups.stop(2);
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void pubSubMessagesForUnreachableGroupAreDroppedAndCounted() throws IOException {
        groups.stop(2);
        String large = "x".repeat(1 << 20);
        try (RespClient client = groups.connect(1)) {
            client.call("AUTH", "ann", "password1");
            for (int i = 0; i < 36; i++) {
                assertThat(client.call("PUBLISH", "news", large)).isEqualTo(0L);
            }
        }
        assertThat(metrics()).containsPattern("pubsub_dropped_total.reason=.other_group.. [1-9]");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void nodeStopsExportingMetricsForAShardThatIsMigratingAway() throws Exception {
        groups.stop(2);
        int shard = TestCluster.shardOf("leaving");
        try (RespClient client = groups.connect(1)) {
            client.call("AUTH", "ann", "password1");
            client.call("SET", "{leaving}key", "value");
            client.call("QCREATE", "{leaving}jobs");
            client.call("XADD", "{leaving}room", "*", "field", "value");
        }
        String[] gauges = {
            "queue_depth.*leaving", "stream_buffer_size.*leaving", "kv_keys_total.shard=." + shard + ".. 1"
        };
        assertThat(gauges).allSatisfy(each -> assertThat(metrics()).containsPattern(each));
        new ShardMigrationCommitter(groups.node(1))
                .setPlacement(shard, ShardPlacement.INITIAL, new ShardPlacement(ShardPlacement.State.LEAVING, 2, 1));
        assertThat(gauges).allSatisfy(each -> assertThat(metrics()).doesNotContainPattern(each));
    }

    private static String metrics() throws IOException {
        URL metrics = URI.create("http://127.0.0.1:" + groups.httpPort(1) + "/metrics")
                .toURL();
        URLConnection scrape = metrics.openConnection();
        scrape.setRequestProperty("Authorization", ADMIN);
        try (InputStream in = scrape.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void rpcWithUnknownOutcomeIsRetriedOnlyIfItsDeclarationAllowsIt() throws Exception {
        var client = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        var idempotent =
                ShardGroupRpc.of("flaky", Effect.NONE, Idempotence.IDEMPOTENT, RpcCodec.NO_BODY, RpcCodec.INT32);
        var atMostOnce =
                ShardGroupRpc.of("flaky", Effect.WRITE, Idempotence.AT_MOST_ONCE, RpcCodec.NO_BODY, RpcCodec.INT32);
        AtomicInteger attempts = new AtomicInteger();
        client.registerHandler(idempotent, _ -> {
            if (attempts.incrementAndGet() % 2 == 1) {
                throw new IOException("every other response is lost");
            }
            return attempts.get();
        });

        assertThat(client.callWithRetry(() -> 1, 10_000, idempotent, () -> NoBody.INSTANCE))
                .isEqualTo(2);
        assertThatThrownBy(() -> client.callWithRetry(() -> 1, 10_000, atMostOnce, () -> NoBody.INSTANCE))
                .isInstanceOfSatisfying(
                        SynapException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.LEADER_LOST));
        assertThat(attempts).hasValue(3);
    }

    @Test
    void unansweredWriteNeverEndsWithAnErrorThatPromisesNoChange() {
        var client = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        var write = ShardGroupRpc.of("lost", Effect.WRITE, Idempotence.DEDUPLICATED, RpcCodec.INT32, RpcCodec.NO_BODY);
        var read = ShardGroupRpc.of("lost", Effect.NONE, Idempotence.IDEMPOTENT, RpcCodec.INT32, RpcCodec.NO_BODY);
        client.registerHandler(write, attempt -> {
            if (attempt == 0) {
                throw new IOException("the response is lost");
            }
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        });

        assertThatThrownBy(() -> client.callWithRetry(() -> 1, 0, read, () -> 0))
                .hasFieldOrPropertyWithValue("code", ErrorCode.NO_LEADER);
        assertThatThrownBy(() -> client.callWithRetry(() -> 1, 10_000, write, () -> 1))
                .hasFieldOrPropertyWithValue("code", ErrorCode.SHUTTING_DOWN);
        assertThatThrownBy(() -> client.callWithRetry(() -> 1, 0, write, () -> 0))
                .hasFieldOrPropertyWithValue("code", ErrorCode.LEADER_LOST);
        assertThatThrownBy(() -> client.callWithRetry(() -> 1, 10_000, write, new AtomicInteger()::getAndIncrement))
                .hasFieldOrPropertyWithValue("code", ErrorCode.LEADER_LOST);
    }

    @Test
    @Tag("nightly")
    void unansweredCancellationOfARebalanceHasAnUnknownOutcome() {
        var client = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        client.registerHandler(RawRpc.named("cancel rebalance"), _ -> {
            throw new IOException("the response is lost");
        });

        assertThat(groups.post(2, "/cluster/rebalance/cancel", "{}")).contains("LEADER_LOST");
    }

    @Test
    void refusedRetryOfAnUnansweredCancellationHasAnUnknownOutcome() {
        var client = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        AtomicInteger attempts = new AtomicInteger();
        client.registerHandler(RawRpc.named("cancel rebalance"), _ -> {
            if (attempts.getAndIncrement() == 0) {
                throw new IOException("the response is lost");
            }
            throw new SynapException(ErrorCode.CLUSTER_REFUSED);
        });

        assertThat(groups.post(2, "/cluster/rebalance/cancel", "{}")).contains("LEADER_LOST");
        assertThat(groups.post(2, "/cluster/rebalance/cancel", "{}")).contains("CLUSTER_REFUSED");
    }

    @Test
    void refusalOfAnOlderGroupNamesTheFeatureLevelOfTheRpc() {
        var client = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        var rpc = RawRpc.named("future").sinceLevel(FeatureLevel.MAX + 1);

        assertThatThrownBy(() -> client.callWithRetry(() -> 2, 10_000, rpc, () -> Bytes.EMPTY))
                .hasMessageContainingAll(
                        "does not support the RPC 'future'", "needs feature level " + (FeatureLevel.MAX + 1));
    }

    @Test
    void timeoutOfAMultiShardCommandCoversAllItsStepsTogether() {
        var rpc = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
        AtomicInteger attempts = new AtomicInteger();
        for (int group = 1; group <= 2; group++) {
            ((ShardGroupRpcClient) groups.node(group).groups().scatterGather())
                    .registerShardHandler(RawRpc.scattered("moving"), (_, _, _) -> {
                        attempts.incrementAndGet();
                        throw new SynapException(ErrorCode.SHARD_MOVING);
                    });
        }
        var secondStep = rpc.startWithTimeout(2000, RequestEffects.NONE, shards -> {
            for (int step = 1; step <= 2; step++) {
                attempts.set(0);
                assertThatThrownBy(() -> shards.query(RawRpc.scattered("moving"), 1, Bytes.EMPTY))
                        .isInstanceOf(SynapException.class);
            }
            return attempts.get();
        });
        assertThat(secondStep.toCompletableFuture().join()).isEqualTo(1);
    }
}
