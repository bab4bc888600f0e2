package io.synap.server.data.stream;

import static io.synap.server.data.stream.HistoryServer.entries;
import static io.synap.server.data.stream.HistoryServer.value;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.cluster.sharding.JsonWebSocketClient;
import io.synap.server.process.RespClient;
import io.synap.server.process.RespClient.ErrorReply;
import io.synap.server.transport.mcp.McpClient;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.lifecycle.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads of sealed events while loads hang or fail. Each test begins with the room r. */
class HistoryReadsTest {
    private static final int EVENTS = 700;
    private static HistoryServer server;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = new HistoryServer(folder);
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void fill() throws IOException {
        server.call("FLUSHALL");
        Eventually.until(() -> server.files().isEmpty());
        server.node().history().readTimeout(60_000);
        server.store().useRepair(_ -> CompletableFuture.failedFuture(new IOException("there is no other copy")));
        server.fill("r", EVENTS);
    }

    private static String error(@Nullable Object reply) {
        assertThat(reply).isInstanceOf(ErrorReply.class);
        return ((ErrorReply) reply).message();
    }

    private static long pending(String room) throws IOException {
        return (Long) ((List<?>) server.call("XPENDING " + room + " g")).getFirst();
    }

    private static void assertEvents(JsonWebSocketClient socket, int from, int to) throws InterruptedException {
        for (int offset = from; offset < to; offset++) {
            assertThat(socket.next().path("data").asText()).isEqualTo(value(offset));
        }
    }

    @Test
    void groupReadChangesNothingUntilItsEventsAreLoaded() throws IOException {
        server.call("XGROUP CREATE r g 0");
        RespClient reader;
        try (var stall = server.stall()) {
            reader = server.send("XREADGROUP GROUP g c COUNT 500 BLOCK 1 STREAMS r >");
            stall.awaitLoad();
            assertThat(pending("r")).isZero();
            assertThat(server.call("XINFO CONSUMERS r g")).isEqualTo(List.of());
        }
        assertThat(reader.receive()).isEqualTo(List.of(List.of("r", entries(0, 500))));
        assertThat(pending("r")).isEqualTo(500);
    }

    @Test
    void groupReadOfSeveralRoomsOmitsNone() throws IOException {
        server.call("XGROUP CREATE r g 0");
        server.call("XGROUP CREATE tail g 0 MKSTREAM");
        HistoryServer.append(server.connect(), "tail", 0, 2);
        RespClient reader = server.send("XREADGROUP GROUP g c COUNT 2 STREAMS tail r > >");
        assertThat(reader.receive()).isEqualTo(List.of(List.of("tail", entries(0, 2)), List.of("r", entries(0, 2))));
    }

    @Test
    void longClaimTakesNothingUntilAllItsEventsAreLoaded() throws IOException {
        server.call("XGROUP CREATE r g $");
        HistoryServer.append(server.connect(), "r", EVENTS, EVENTS + 1);
        // The first operation has only the event in memory.
        String ids = (HistoryServer.id(EVENTS) + " ").repeat(64) + "1-0";
        RespClient claimer;
        try (var stall = server.stall()) {
            claimer = server.send("XCLAIM r g c 0 " + ids + " FORCE");
            stall.awaitLoad();
            assertThat(pending("r")).isZero();
        }
        assertThat((List<?>) claimer.receive()).hasSize(65).last().isEqualTo(entries(0, 1).getFirst());
    }

    @Test
    void longPollThatIsShorterThanItsLoadGetsEvents() throws IOException {
        server.call("XGROUP CREATE r g 0");
        CompletableFuture<JsonNode> poll;
        try (var stall = server.stall()) {
            poll = server.request("POST /streams/r/groups/g/receive {'consumer':'c','limit':3,'wait_ms':1}");
            stall.awaitLoad();
            assertThat(server.call("BLPOP none 0.02")).isNull();
        }
        assertThat(poll.join().findValuesAsText("offset")).containsExactly("0", "1", "2");
        assertThat(pending("r")).isEqualTo(3);
    }

    @Test
    void waitingReadersGetEventsThatArriveSealed() throws IOException {
        RespClient reader = server.send("XREAD COUNT 3 BLOCK 0 STREAMS none next 0 0");
        Eventually.until(() -> server.node().waiters().count(HashSlots.shardOf("next".getBytes(UTF_8))) > 0);
        server.call("RENAME r next");
        assertThat(reader.receive()).isEqualTo(List.of(List.of("next", entries(0, 3))));
    }

    @Test
    void roomThatIsReplacedDuringALoadGivesNoEventsOfTheOtherOne() throws Exception {
        server.call("XADD other 5-0 data other");
        RespClient range;
        JsonWebSocketClient subscriber = server.socket();
        try (var stall = server.stall()) {
            range = server.send("XRANGE r - +");
            stall.awaitLoad();
            subscriber.ask("stream.subscribe", "{'room':'r','from':'first'}");
            server.call("RENAME other r");
        }
        assertThat(range.receive()).isEqualTo(List.of());
        assertThat(subscriber.next().path("type").asText()).isEqualTo("deleted");
    }

    @Test
    void readThatIsRepeatedSeesTheRoomOfThatMoment() throws IOException {
        server.call("XADD other 5-0 data other");
        RespClient range;
        try (var stall = server.stall()) {
            range = server.send("XRANGE r - + COUNT 1");
            stall.awaitLoad();
            server.call("RENAME other r");
        }
        assertThat(range.receive()).isEqualTo(List.of(List.of("5-0", List.of("data", "other"))));
    }

    @Test
    void trimDuringALoadIsAGap() throws Exception {
        JsonWebSocketClient subscriber = server.socket();
        try (var stall = server.stall()) {
            subscriber.ask("stream.subscribe", "{'room':'r','from':'first'}");
            stall.awaitLoad();
            server.call("XTRIM r MAXLEN 5");
        }
        assertThat(subscriber.next().path("to").asInt()).isEqualTo(EVENTS - 6);
        assertEvents(subscriber, EVENTS - 5, EVENTS);
    }

    @Test
    void hangingLoadDelaysOnlyItsOwnConnection() throws Exception {
        JsonWebSocketClient behind = server.socket();
        JsonWebSocketClient tail = server.socket();
        JsonWebSocketClient pipeline = server.socket();
        RespClient reader;
        CompletableFuture<Value> embedded;
        try (SynapClient client = SynapClient.over(server.server.transport(), new ClientOptions())) {
            try (var stall = server.stall()) {
                reader = server.send("XRANGE r - + COUNT 2", "GET k");
                stall.awaitLoad();
                behind.ask("stream.subscribe", "{'room':'r','from':'first'}");
                tail.ask("stream.subscribe", "{'room':'r'}");
                pipeline.send("stream.get", "{'room':'r','offset':1}");
                pipeline.send("kv.get", "{'key':'k'}");
                embedded = client.command("stream.get", Arguments.none().text("room", "r").number("offset", 1))
                        .toCompletableFuture();

                assertThat(server.call("SET k 1")).isEqualTo("OK");
                assertThat(Caller.await(client.command("kv.get", Arguments.none().text("key", "k")))).isNotNull();
                HistoryServer.append(server.connect(), "r", EVENTS, EVENTS + 2);
                assertEvents(tail, EVENTS, EVENTS + 2);
                assertThat(server.call("XREVRANGE r + - COUNT 1")).isEqualTo(entries(EVENTS + 1, EVENTS + 2));
                assertThat(embedded).isNotDone();
            }
            assertThat(embedded.join().get("data").text()).isEqualTo(value(1));
        }
        assertThat(reader.receive()).isEqualTo(entries(0, 2));
        assertThat(reader.receive()).isEqualTo("1");
        assertThat(pipeline.next().at("/payload/data").asText()).isEqualTo(value(1));
        assertThat(pipeline.next().path("request_id").asText()).isEqualTo("kv.get");
        assertEvents(behind, 0, EVENTS + 2);
    }

    @Test
    void hangingLoadEndsInARetryableErrorButKeepsSubscriptions() throws Exception {
        server.node().history().readTimeout(20);
        server.call("XGROUP CREATE r g 0");
        JsonWebSocketClient subscriber = server.socket();
        try (var _ = server.stall()) {
            subscriber.ask("stream.subscribe", "{'room':'r','from':'first'}");
            for (String read : List.of("XRANGE r - +", "XRANGE r - + COUNT 1", "XREADGROUP GROUP g c STREAMS r >")) {
                assertThat(error(server.call(read))).startsWith("TRYAGAIN ").contains("read_timeout_ms");
            }
            JsonNode page = server.ask("GET /streams/r/events");
            assertThat(page.path("http_status").asInt()).isEqualTo(503);
            assertThat(page.path("code").asText()).isEqualTo("HISTORY_UNAVAILABLE");
            assertThat(pending("r")).isZero();
            server.node().history().readTimeout(60_000);
        }
        assertEvents(subscriber, 0, EVENTS);
    }

    @Test
    void damagedFileIsAnErrorThatNamesIt() throws Exception {
        for (Path file : server.files()) {
            byte[] content = Files.readAllBytes(file);
            content[content.length / 2] ^= 1;
            Files.write(file, content);
        }
        assertUnreadable();
    }

    @Test
    void missingFileIsAnErrorThatNamesIt() throws Exception {
        for (Path file : server.files()) {
            Files.delete(file);
        }
        assertUnreadable();
    }

    private static void assertUnreadable() throws Exception {
        String[] names = server.files().stream().map(file -> file.getFileName().toString()).toArray(String[]::new);
        server.call("XGROUP CREATE r g 0");
        for (String read : List.of(
                "XRANGE r - +", "XREVRANGE r + -", "XREAD STREAMS r 0", "XREADGROUP GROUP g c COUNT 700 STREAMS r >", "SREAD r s 0 700", "DUMP r")) {
            assertThat(error(server.call(read))).as(read).startsWith("HISTORYUNREADABLE ").containsAnyOf(names);
        }
        for (String request : List.of(
                "GET /streams/r/events?limit=1000",
                "GET /streams/r/events?correlation_id=c1",
                "POST /streams/r/groups/g/receive {'consumer':'c','limit':700,'wait_ms':9000}")) {
            assertThat(server.ask(request).toString()).as(request).contains("HISTORY_UNREADABLE").containsAnyOf(names);
        }
        assertThat(pending("r")).isZero();

        JsonWebSocketClient subscriber = server.socket();
        subscriber.ask("stream.subscribe", "{'room':'r','from':'first'}");
        JsonNode message = subscriber.next();
        for (int offset = 0; message.has("data"); message = subscriber.next()) {
            assertThat(message.path("data").asText()).isEqualTo(value(offset++));
        }
        assertThat(message.toString()).contains("HISTORY_UNREADABLE").containsAnyOf(names);
        try (Stream<String> lines = server.events("/streams/r/events/live?from=first")) {
            assertThat(lines.filter(line -> line.contains("HISTORY_UNREADABLE")).findFirst().orElseThrow())
                    .containsAnyOf(names);
        }

        HistoryServer.append(server.connect(), "r", EVENTS, EVENTS + 1);
        server.call("XTRIM r MAXLEN 2");
        assertThat(server.call("XRANGE r - +")).isEqualTo(entries(EVENTS - 1, EVENTS + 1));
    }

    private static List<?> exec(String... commands) throws IOException {
        RespClient client = server.connect();
        client.call("MULTI");
        for (String each : commands) {
            assertThat(client.call(each.split(" ", -1))).isEqualTo("QUEUED");
        }
        return (List<?>) client.call("EXEC");
    }

    @Test
    void transactionIsRepeatedUntilItsFirstChange() throws IOException {
        assertThat(exec("XRANGE r - + COUNT 1", "XRANGE r - +", "INCR n")).isEqualTo(List.of(entries(0, 1), entries(0, EVENTS), 1L));
        server.call("COPY r r DB 1");
        assertThat(exec("GET n", "SELECT 1", "XRANGE r - + COUNT 1")).isEqualTo(List.of("1", "OK", entries(0, 1)));
        assertThat(server.eval("local ok, events = pcall(redis.call, 'XRANGE', 'r', '300', '300')"
                        + " return {events, redis.call('INCR', 'n')}"))
                .isEqualTo(List.of(entries(299, 300), 2L));
        JsonNode reply = server.ask("POST /command {'command':'transaction.run','payload':{'commands':["
                + "{'command':'redis.call','payload':{'args':['XRANGE','r','9','9']}},"
                + "{'command':'kv.incr','payload':{'key':'n'}}]}}");
        assertThat(reply.toString()).contains(value(8));
        assertThat(server.call("GET n")).isEqualTo("3");
    }

    @Test
    void transactionRefusesSealedEventsAfterAChangeWhateverTheCacheHolds() throws IOException {
        server.store().change(new RunStoreOptions(8 << 20, 0));
        try {
            server.call("XRANGE r - +");
            for (String change : List.of("INCR n", "PUBLISH channel message", "CLIENT SETNAME name")) {
                List<?> replies = exec(change, "XRANGE r - + COUNT 1", "XREVRANGE r + - COUNT 1");
                assertThat(error(replies.get(1))).contains("cannot read sealed events after");
                assertThat(replies.get(2)).isEqualTo(entries(EVENTS - 1, EVENTS));
            }
            assertThat(error(server.eval("redis.call('INCR', 'n') return redis.call('XRANGE', 'r', '1', '1')")))
                    .contains("cannot read sealed events after");
            assertThat(server.call("GET n")).isEqualTo("2");
        } finally {
            HistoryServer.dropCache(server.node());
        }
    }

    @Test
    void roomIsDumpedCopiedRenamedAndMovedWithItsHistory() throws IOException {
        assertThat((Long) server.call("MEMORY USAGE r")).isLessThan(EVENTS * 1000L / 2);
        try (var raw = new RawRespConnection(server.server.respPort())) {
            String dump = raw.call("DUMP", "r");
            assertThat(raw.call("RESTORE", "restored", "0", dump.substring(dump.indexOf('\n') + 1, dump.length() - 2)))
                    .isEqualTo("+OK\r\n");
        }
        assertThat(server.call("COPY r copy")).isEqualTo(1L);
        assertThat(server.call("RENAME r renamed")).isEqualTo("OK");
        assertThat(server.call("MOVE renamed 1")).isEqualTo(1L);
        assertThat(exec("XRANGE restored - +", "XRANGE copy - +", "SELECT 1", "XRANGE renamed - +"))
                .isEqualTo(List.of(entries(0, EVENTS), entries(0, EVENTS), "OK", entries(0, EVENTS)));
    }

    @Test
    void sealingIsNoChangeForClients() throws Exception {
        server.call("SCREATE late MEMORYBYTES 700000");
        HistoryServer.append(server.connect(), "late", 0, 600);
        String cursor = server.ask("GET /changes").at("/metadata/cursor").asText();
        server.call("CONFIG SET notify-keyspace-events KA");
        RespClient notified = server.send("SUBSCRIBE __keyspace@0__:late");
        notified.receive();
        RespClient watcher = server.connect();
        watcher.call("WATCH", "late");
        try (var tracking = new RawRespConnection(server.server.respPort())) {
            tracking.call("HELLO", "3");
            tracking.call("CLIENT", "TRACKING", "ON");
            tracking.call("XLEN", "late");
            SEAL_LATE
            assertThat(tracking.call("PING")).isEqualTo("+PONG\r\n");
        }
        watcher.call("MULTI");
        watcher.call("XADD", "late", "*", "a", "b");
        assertThat((List<?>) watcher.call("EXEC")).hasSize(1);
        assertThat((List<?>) notified.receive()).last().isEqualTo("xadd");
        assertThat(server.ask("GET /changes?wait_ms=60000&cursor=" + cursor).findValuesAsText("operation"))
                .containsExactly("appended");
    }

    @Test
    void modelReadsSealedEvents() {
        JsonNode reply = McpClient.at(TestServer.httpPort(server.server))
                .ask("tools/call", Map.of("name", "room_get_event", "arguments", Map.of("room", "r", "offset", 7)));
        assertThat(reply.toString()).contains(value(7).substring(0, 50));
    }

    @Test
    void readersFromTheStartMissNothingWhileEventsAreAppendedSealedAndTrimmed() throws Exception {
        int total = 5000;
        server.call("XGROUP CREATE r g 0");
        List<CompletableFuture<Void>> readers = new ArrayList<>();
        AtomicIntegerArray positions = new AtomicIntegerArray(5);
        for (int i = 0; i < positions.length() - 1; i++) {
            int number = i;
            JsonWebSocketClient socket = server.socket();
            socket.ask("stream.subscribe", "{'room':'r','from':'first'}");
            readers.add(inBackground(() -> {
                for (int offset = 0; offset < total; positions.set(number, ++offset)) {
                    assertEvents(socket, offset, offset + 1);
                }
            }));
        }
        RespClient consumer = server.connect();
        readers.add(inBackground(() -> {
            for (int offset = 0; offset < total; positions.set(positions.length() - 1, offset)) {
                List<?> rooms = (List<?>) consumer.call("XREADGROUP GROUP g c COUNT 50 BLOCK 0 NOACK STREAMS r >".split(" ", -1));
                List<?> events = (List<?>) ((List<?>) rooms.getFirst()).getLast();
                assertThat(events).isEqualTo(entries(offset, offset + events.size()));
                offset += events.size();
            }
        }));
        RespClient writer = server.connect();
        for (int offset = EVENTS; offset < total; offset += 430) {
            HistoryServer.append(writer, "r", offset, offset + 430);
            int read = IntStream.range(0, positions.length()).map(positions::get).min().orElseThrow();
            writer.call("XTRIM", "r", "MINID", HistoryServer.id(read));
        }
        readers.forEach(CompletableFuture::join);
    }

    private static CompletableFuture<Void> inBackground(Executable work) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        Thread.startVirtualThread(() -> {
            try {
                work.execute();
                done.complete(null);
            } catch (Throwable failure) {
                done.completeExceptionally(failure);
            }
        });
        return done;
    }
}
