package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.kv.KeyEvent;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.room.From;
import io.synap.client.room.RoomItem;
import io.synap.client.room.SharedGroupSettings;
import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.WireEvent;
import io.synap.client.work.Worker;
import io.synap.server.Eventually;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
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

/** Clients with open connections to group 1 use the shards of both groups. Each test has a shard of its own. */
@Timeout(60)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("nightly")
class SocketsAcrossGroupsTest {

    private static final String KEY = "the key of the administrator";
    private static final int MOVES = Integer.getInteger("synap.moves", 4);
    private static final AtomicInteger DISCONNECTS = new AtomicInteger();

    private static TwoGroupCluster groups;
    private static TestHttpClient http;
    private static SynapClient client;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new TwoGroupCluster(
                folder,
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), KEY),
                "auth.token_secret_file=" + Files.writeString(folder.resolve("secret"), "secret".repeat(8)),
                "websocket.output_bytes_max=2mb");
        groups.authorize("Bearer " + KEY);
        groups.join();
        http = new TestHttpClient();
        client = SynapClient.connect(new ClientOptions()
                .endpoint("127.0.0.1:" + groups.httpPort(1))
                .key(KEY)
                .observer(new CallObserver() {
                    @Override
                    public Ending began(Command command) {
                        return failure -> {};
                    }

                    @Override
                    public void disconnected(URI endpoint) {
                        DISCONNECTS.incrementAndGet();
                    }
                }));
    }

    @AfterAll
    static void stop() {
        client.close();
        http.shutdownNow();
        groups.close();
    }

    private static JsonWebSocketClient socket(String path) {
        return new JsonWebSocketClient(http, groups.httpPort(1), path, KEY);
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static String text(JsonNode message, String path) {
        return message.at(path).asText();
    }

    @Test
    void shardMigrationNeitherReordersWritesNorLosesEventsOfAJavaClient() {
        join(client.queues().create("{a}jobs"));
        join(client.rooms().create("{a}room"));
        join(client.rooms().group("{a}room", "readers").create(From.first(), SharedGroupSettings.unchanged()));
        Set<String> read = ConcurrentHashMap.newKeySet();
        Set<String> done = ConcurrentHashMap.newKeySet();
        try (Worker _ = client.queues()
                        .worker("{a}jobs")
                        .concurrency(64)
                        .handle(delivery -> done.add(delivery.payload()));
                Worker _ = client.rooms()
                        .worker("{a}room", "readers")
                        .concurrency(64)
                        .handle(delivery -> read.add(delivery.value()));
                LiveItems<RoomItem<String>> room = Live.items(client.rooms().follow("{a}room", From.first()))) {
            CompletableFuture<Void> moves = CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; i < MOVES; i++) {
                            groups.move("{a}", 2 - i % 2);
                            int before = done.size();
                            Eventually.until(() -> done.size() > before);
                        }
                    },
                    Thread::startVirtualThread);
            List<CompletionStage<Long>> counts = new ArrayList<>();
            List<CompletionStage<?>> published = new ArrayList<>();
            while (!moves.isDone()) {
                // Some requests are always on their way.
                String number = Integer.toString(counts.size());
                counts.add(client.kv().increment("{a}count"));
                published.add(client.queues().publish("{a}jobs", number));
                published.add(client.rooms().publish("{a}room", number));
                join(counts.get(Math.max(0, counts.size() - 30)));
            }
            moves.join();

            published.forEach(SocketsAcrossGroupsTest::join);
            for (int i = 0; i < counts.size(); i++) {
                assertThat(join(counts.get(i))).isEqualTo(i + 1);
                assertThat(((RoomItem.Event<String>) room.next()).event().value())
                        .isEqualTo(Integer.toString(i));
            }
            Eventually.until(() -> done.size() == counts.size() && read.size() == counts.size());
            assertThat(DISCONNECTS).hasValue(0);
        }
    }

    @Test
    void requestsStayOrderedWhenShardMigratesBackToLocalGroup() {
        groups.move("{q}", 2);
        join(client.kv().set("{q}count", "0"));
        int shard = TestCluster.shardOf("q");
        CompletableFuture<Void> move =
                CompletableFuture.runAsync(() -> groups.move("{q}", 1), Thread::startVirtualThread);
        Eventually.until(() -> !groups.node(2).engine().shard(shard).isServed());
        CompletionStage<Long> first = client.kv().increment("{q}count");
        // Without a pause, because the first request looks for the shard only now and then.
        while (!groups.node(1).engine().shard(shard).isServed() && !move.isDone()) {
            Thread.onSpinWait();
        }

        assertThat(join(client.kv().increment("{q}count"))).isEqualTo(2);
        assertThat(join(first)).isEqualTo(1);
        move.join();
    }

    @Test
    void subscriptionCommandsAreRoutedToGroupThatHostsSubscription() throws Exception {
        join(client.rooms().create("{b}room"));
        join(client.topics().create("{b}topic", 2));
        groups.move("{b}", 2);
        join(client.rooms().publish("{b}room", "one"));
        try (JsonWebSocketClient socket = socket("/ws")) {
            String subscribe = "{'room':'{b}room','from':'first','credit':0,'subscription':'s2'}";
            socket.ask("pubsub.subscribe", "{'channels':['here']}");
            assertThat(text(socket.ask("stream.subscribe", "{'room':'{b}none'}"), "/code"))
                    .isEqualTo("ROOM_NOT_FOUND");
            socket.send("stream.subscribe", subscribe);
            socket.send("subscription.close", "{'subscription':'s2'}");
            socket.send("stream.subscribe", subscribe);
            socket.send("subscription.credit", "{'subscription':'s2','credit':1}");
            for (int i = 0; i < 4; i++) {
                assertThat(text(socket.next(), "/success")).isEqualTo("true");
            }
            assertThat(socket.next().toString()).contains("\"s2\"", "one");
            assertThat(text(socket.ask("topic.subscribe", "{'topic':'{b}topic'}"), "/payload/subscription"))
                    .isEqualTo("s3");
            assertThat(socket.ask("subscription.list", "{}").findValuesAsText("subscription"))
                    .containsExactly("s1", "s2", "s3");

            groups.move("{b}", 1);

            assertThat(List.of(socket.next(), socket.next()))
                    .allMatch(end -> text(end, "/code").equals("SHARD_MOVING"));
            assertThat(socket.ask("subscription.list", "{}").findValuesAsText("subscription"))
                    .containsExactly("s1");
        }
    }

    @Test
    void topicSubscriberResumesEveryPartitionAfterMigration() {
        join(client.topics().create("{p}topic", 2));
        try (LiveItems<WireEvent> topic =
                Live.items(client.events("topic.subscribe", Arguments.none().text("topic", "{p}topic")))) {
            List<String> rooms = topic.next().get("partitions").elements().stream()
                    .map(each -> each.get("room").text())
                    .toList();
            join(client.rooms().publish(rooms.getFirst(), "before"));
            assertThat(topic.next().get("room").text()).isEqualTo(rooms.getFirst());

            groups.move("{p}", 2);
            join(client.rooms().publish(rooms.getLast(), "after"));

            assertThat(topic.next().get("partitions").elements())
                    .allMatch(each -> each.get("recovered").flag());
            WireEvent next = topic.next();
            assertThat(next.get("room").text()).isEqualTo(rooms.getLast());
            assertThat(next.get("offset").integer()).isZero();
        }
    }

    @Test
    void consumerAtPrefetchLimitIsNotifiedOfMigrationAndCanStillAck() throws Exception {
        join(client.queues().create("{c}jobs"));
        join(client.queues().publishAll("{c}jobs", List.of("one", "two")));
        try (JsonWebSocketClient socket = socket("/ws")) {
            socket.ask("queue.subscribe", "{'queue':'{c}jobs','consumer':'me','prefetch':1,'lease_ms':600000}");
            String receipt = socket.next().findValue("receipt").asText();

            groups.move("{c}", 2);

            assertThat(text(socket.next(), "/code")).isEqualTo("SHARD_MOVING");
            assertThat(text(socket.ask("queue.ack", "{'queue':'{c}jobs','receipt':'" + receipt + "'}"), "/success"))
                    .isEqualTo("true");
        }
        try (JsonWebSocketClient path = socket("/ws/queues/%7Bc%7Djobs?consumer=me")) {
            assertThat(text(path.next(), "/type")).isEqualTo("connected");
            assertThat(path.next().toString()).contains("two");

            groups.move("{c}", 1);

            assertThat(text(path.next(), "/closed")).isEqualTo("4503");
        }
    }

    @Test
    void sseStreamEndsOnMigrationAndResumesFromLastEventId() throws Exception {
        join(client.rooms().create("{d}room"));
        String last = "";
        for (int to : new int[] {2, 1}) {
            join(client.rooms().publish("{d}room", "before " + to));
            TestRequest request = TestRequest.to(
                            groups.httpPort(1), "/api/v1/streams/%7Bd%7Droom/events/live?from=first")
                    .headers("Authorization", "Bearer " + KEY, "Last-Event-ID", last);
            try (Stream<String> body = http.lines(request)) {
                Iterator<String> lines = body.iterator();
                for (String line = lines.next(); !line.equals("event: event"); line = lines.next()) {
                    last = line.startsWith("id: ") ? line.substring(4) : last;
                }
                assertThat(lines.next()).contains("before " + to);

                groups.move("{d}", to);

                assertThat(lines).toIterable().allMatch(String::isEmpty);
            }
        }
    }

    @Test
    void keyWatchContinuesAfterMigrationWithoutMissingChanges() throws Exception {
        String cursor;
        try (JsonWebSocketClient socket = socket("/ws")) {
            cursor = text(socket.ask("kv.watch", "{'keys':['{j}key']}"), "/payload/cursor");
        }
        try (LiveItems<KeyEvent<String>> watch = Live.items(client.kv().watch("{j}*"))) {
            join(client.kv().set("{j}key", "first"));
            assertThat(watch.next()).isInstanceOf(KeyEvent.Written.class);
            for (int to : new int[] {2, 1}) {
                groups.move("{j}", to);

                join(client.kv().set("{j}key", "in " + to));
                assertThat(((KeyEvent.Written<String>) watch.next()).value()).isEqualTo("in " + to);
            }
        }
        try (JsonWebSocketClient socket = socket("/ws")) {
            assertThat(text(
                            socket.ask("kv.watch", "{'keys':['{j}key'],'cursor':'" + cursor + "'}"),
                            "/payload/recovered"))
                    .isEqualTo("true");
        }
    }

    @Test
    void slowClientReceivesLargeValuesAndEveryEventFromAnotherShardGroup() throws Exception {
        groups.move("{k}", 2);
        String large = "x".repeat(900_000);
        join(client.kv().set("{k}large", large));
        assertThat(join(client.kv().get("{k}large"))).contains(large);
        join(client.rooms().create("{k}room"));
        try (JsonWebSocketClient socket = socket("/ws")) {
            socket.ask("stream.subscribe", "{'room':'{k}room'}");
            int events = 200;
            List<CompletionStage<?>> published = new ArrayList<>();
            for (int i = 0; i < events; i++) {
                published.add(client.rooms().publish("{k}room", large.substring(0, 50_000)));
            }
            published.forEach(SocketsAcrossGroupsTest::join);

            for (int i = 0; i < events; i++) {
                assertThat(socket.next().path("offset").asInt(-1)).isEqualTo(i);
            }
            assertThat(text(socket.ask("kv.get", "{'key':'{k}large'}"), "/payload"))
                    .isEqualTo(large);
        }
    }

    private static String tokenFor(String room) {
        String answer = groups.post(
                1,
                "/auth/tokens",
                "{\"username\":\"ann\",\"permissions\":[{\"resource\":\"stream:" + room
                        + "\",\"actions\":[\"read\"]}]}");
        return text(BoundedJsonParser.read(answer.substring(4).getBytes(StandardCharsets.UTF_8)), "/token");
    }

    @Test
    void topicPermissionCoversItsPartitionInOtherGroup() throws Exception {
        groups.move("{tp}", 2);
        join(client.topics().create("{tp}orders", 1));
        join(client.rooms().create("{tp}orders/1"));
        String path = "/ws?access_token=" + tokenFor("{tp}orders");
        try (JsonWebSocketClient socket = new JsonWebSocketClient(http, groups.httpPort(1), path, null)) {
            assertThat(text(socket.ask("stream.subscribe", "{'room':'{tp}orders/0'}"), "/success"))
                    .isEqualTo("true");
            assertThat(text(socket.ask("stream.subscribe", "{'room':'{tp}orders/1'}"), "/code"))
                    .isEqualTo("NO_PERMISSION");
        }
    }

    @Test
    void reauthenticationAppliesToSubscriptionsInOtherGroup() throws Exception {
        groups.move("{l}", 2);
        join(client.rooms().create("{l}one"));
        join(client.rooms().create("{l}two"));
        String one = tokenFor("{l}one");
        try (JsonWebSocketClient socket =
                new JsonWebSocketClient(http, groups.httpPort(1), "/ws?access_token=" + one, null)) {
            assertThat(text(socket.ask("stream.stats", "{'room':'{l}one'}"), "/success"))
                    .isEqualTo("true");
            assertThat(text(socket.ask("stream.stats", "{'room':'{l}two'}"), "/code"))
                    .isEqualTo("NO_PERMISSION");
            socket.ask("connection.auth", "{'token':'" + tokenFor("{l}two") + "'}");
            assertThat(text(socket.ask("stream.subscribe", "{'room':'{l}two'}"), "/success"))
                    .isEqualTo("true");
            assertThat(join(client.rooms().stats("{l}two")).subscribers()).isEqualTo(1);

            socket.ask("connection.auth", "{'token':'" + one + "'}");

            assertThat(socket.next().toString()).contains("\"end\"", "NO_PERMISSION");
            Eventually.until(() -> join(client.rooms().stats("{l}two")).subscribers() == 0);
        }
    }

    @Test
    void inProcessClientCannotReadAKeyOwnedByAnotherShardGroup() {
        groups.move("{h}", 2);
        try (SynapClient embedded = SynapClient.over(groups.member(1).transport(), new ClientOptions())) {
            assertThatThrownBy(() -> embedded.kv().blocking().get("{h}key"))
                    .hasMessageContaining("group 2 of the cluster serves shard " + TestCluster.shardOf("h"));
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void clientIsDisconnectedIfTheShardGroupHandlingItsRequestStops() throws Exception {
        groups.move("{i}", 2);
        join(client.queues().create("{i}jobs"));
        try (RespClient writer = groups.connect(2)) {
            writer.call("AUTH", KEY);
            // More than the sockets on its way hold.
            assertThat(writer.call("SETRANGE", "{i}large", "15000000", "x")).isEqualTo(15_000_001L);
        }
        try (JsonWebSocketClient waiting = socket("/ws");
                JsonWebSocketClient reading = socket("/ws");
                JsonWebSocketClient idle = socket("/ws")) {
            waiting.send("queue.receive", "{'queue':'{i}jobs','consumer':'me','wait_ms':30000}");
            for (JsonWebSocketClient each : List.of(waiting, idle)) {
                assertThat(text(each.ask("kv.get", "{'key':'{i}key'}"), "/request_id"))
                        .isEqualTo("kv.get");
            }

            reading.send("kv.get", "{'key':'{i}large'}");
            reading.awaitPart();
            groups.stop(2);
            assertThat(text(reading.next(), "/closed")).isEqualTo("4504");

            assertThat(text(waiting.next(), "/closed")).isEqualTo("4504");
            assertThat(text(idle.ask("kv.get", "{'key':'{a}none'}"), "/success"))
                    .isEqualTo("true");
        }
    }
}
