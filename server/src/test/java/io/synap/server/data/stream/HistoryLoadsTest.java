package io.synap.server.data.stream;

import static io.synap.server.data.stream.UncachedHistoryServer.entries;
import static io.synap.server.data.stream.UncachedHistoryServer.value;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads of sealed events while loads hang or fail. */
class HistoryLoadsTest extends SealedRoomFixture {
    @Test
    void xreadgroupAddsNoPendingEntriesUntilItsEventsAreLoadedFromDisk() throws IOException {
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
    void xreadgroupReturnsEventsOfBothOnDiskAndInMemoryStreams() throws IOException {
        server.call("XGROUP CREATE r g 0");
        server.call("XGROUP CREATE tail g 0 MKSTREAM");
        UncachedHistoryServer.append(server.connect(), "tail", 0, 2);
        RespClient reader = server.send("XREADGROUP GROUP g c COUNT 2 STREAMS tail r > >");
        assertThat(reader.receive()).isEqualTo(List.of(List.of("tail", entries(0, 2)), List.of("r", entries(0, 2))));
    }

    @Test
    void largeXclaimClaimsNothingUntilAllItsEventsAreLoadedFromDisk() throws IOException {
        server.call("XGROUP CREATE r g $");
        UncachedHistoryServer.append(server.connect(), "r", EVENTS, EVENTS + 1);
        // The first operation has only the event in memory.
        String ids = (UncachedHistoryServer.id(EVENTS) + " ").repeat(64) + "1-0";
        RespClient claimer;
        try (var stall = server.stall()) {
            claimer = server.send("XCLAIM r g c 0 " + ids + " FORCE");
            stall.awaitLoad();
            assertThat(pending("r")).isZero();
        }
        assertThat((List<?>) claimer.receive())
                .hasSize(65)
                .last()
                .isEqualTo(entries(0, 1).getFirst());
    }

    @Test
    void longPollReturnsEventsEvenIfTheDiskLoadExceedsItsWaitTime() throws IOException {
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
    void blockedXreadIsServedWhenAnOnDiskStreamIsRenamedToTheAwaitedKey() throws IOException {
        RespClient reader = server.send("XREAD COUNT 3 BLOCK 0 STREAMS none next 0 0");
        Eventually.until(() -> server.node().waiters().waiterCount(TestCluster.shardOf("next")) > 0);
        server.call("RENAME r next");
        assertThat(reader.receive()).isEqualTo(List.of(List.of("next", entries(0, 3))));
    }

    @Test
    void streamReplacedDuringDiskReadDoesNotMixOldAndNewEvents() throws Exception {
        UncachedHistoryServer.append(server.connect(), "r", EVENTS, 2 * EVENTS);
        UncachedHistoryServer.awaitSealed(server.node());
        server.call("XADD other 5-0 data other");
        RespClient range;
        RespClient shortRange;
        JsonWebSocketClient subscriber = server.socket();
        try (var stall = server.stall()) {
            range = server.send("XRANGE r - +");
            stall.awaitLoad();
            shortRange = server.send("XRANGE r - + COUNT 1000");
            subscriber.ask("stream.subscribe", "{'room':'r','from':'first'}");
            server.call("RENAME other r");
        }
        // A short read is atomic, so it starts again and sees only the other room.
        assertThat(shortRange.receive()).hasToString("[[5-0, [data, other]]]");
        assertThat(range.receive()).isEqualTo(List.of());
        assertThat(subscriber.next().path("type").asText()).isEqualTo("deleted");
    }

    @Test
    void xrangeWaitingForDiskReturnsNewContentIfStreamIsReplacedMeanwhile() throws IOException {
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
    void trimDuringDiskReadIsReportedToSubscribersAsAGap() throws Exception {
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
    void hungDiskReadDelaysOnlyTheConnectionThatNeedsIt() throws Exception {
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
                embedded = client.command(
                                "stream.get", Arguments.none().text("room", "r").integer("offset", 1))
                        .toCompletableFuture();

                assertThat(server.call("SET k 1")).isEqualTo("OK");
                assertThat(Caller.await(
                                client.command("kv.get", Arguments.none().text("key", "k"))))
                        .isNotNull();
                UncachedHistoryServer.append(server.connect(), "r", EVENTS, EVENTS + 2);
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
    void hungDiskReadTimesOutWithRetryableErrorButKeepsSubscriptionsOpen() throws Exception {
        server.node().history().setReadTimeoutMillis(20);
        server.call("XGROUP CREATE r g 0");
        JsonWebSocketClient subscriber = server.socket();
        try (var _ = server.stall()) {
            subscriber.ask("stream.subscribe", "{'room':'r','from':'first'}");
            for (String read : List.of("XRANGE r - +", "XRANGE r - + COUNT 1", "XREADGROUP GROUP g c STREAMS r >")) {
                assertThat(error(server.call(read)))
                        .startsWith("HISTORYUNAVAILABLE ")
                        .contains("read_timeout_millis");
            }
            JsonNode page = server.ask("GET /streams/r/events");
            assertThat(page.path("http_status").asInt()).isEqualTo(503);
            assertThat(page.path("code").asText()).isEqualTo("HISTORY_UNAVAILABLE");
            assertThat(pending("r")).isZero();
            server.node().history().setReadTimeoutMillis(60_000);
        }
        assertEvents(subscriber, 0, EVENTS);
    }

    @Test
    void readingCorruptSegmentFileReturnsAnErrorThatNamesTheFile() throws Exception {
        for (Path file : server.files()) {
            byte[] content = Files.readAllBytes(file);
            for (int at = content.length / 8; at < content.length / 8 * 7; at += 100) {
                content[at] ^= 1;
            }
            Files.write(file, content);
        }
        assertUnreadable();
    }

    @Test
    void readingMissingSegmentFileReturnsAnErrorThatNamesTheFile() throws Exception {
        for (Path file : server.files()) {
            Files.delete(file);
        }
        assertUnreadable();
    }

    @Test
    void missingSegmentFileDoesNotPreventCompactionOfLaterSegment() throws IOException {
        List<Path> missing = server.files();
        for (Path file : missing) {
            Files.delete(file);
        }
        UncachedHistoryServer.append(server.connect(), "r", EVENTS, 2 * EVENTS);
        UncachedHistoryServer.awaitSealed(server.node());
        assertThat(error(server.call("XRANGE r 2 2"))).startsWith("HISTORYUNREADABLE ");
        assertThat(server.call("XDEL r 1-0 " + UncachedHistoryServer.id(EVENTS)))
                .isEqualTo(2L);

        assertThat(server.reseal("r")).isTrue();

        assertThat(server.files()).containsAll(missing);
    }

    private static void assertUnreadable() throws Exception {
        String[] names = server.files().stream()
                .map(file -> file.getFileName().toString())
                .toArray(String[]::new);
        server.call("XGROUP CREATE r g 0");
        for (String read : List.of(
                "XRANGE r - +",
                "XREVRANGE r + -",
                "XREAD STREAMS r 0",
                "XREADGROUP GROUP g c COUNT 700 STREAMS r >",
                "SREAD r s 0 700",
                "DUMP r")) {
            assertThat(error(server.call(read)))
                    .as(read)
                    .startsWith("HISTORYUNREADABLE ")
                    .containsAnyOf(names);
        }
        for (String request : List.of(
                "GET /streams/r/events?limit=1000",
                "GET /streams/r/events?correlation_id=c1",
                "POST /streams/r/groups/g/receive {'consumer':'c','limit':700,'wait_ms':9000}")) {
            assertThat(server.ask(request).toString())
                    .as(request)
                    .contains("HISTORY_UNREADABLE")
                    .containsAnyOf(names);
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
            assertThat(lines.filter(line -> line.contains("HISTORY_UNREADABLE"))
                            .findFirst()
                            .orElseThrow())
                    .containsAnyOf(names);
        }

        UncachedHistoryServer.append(server.connect(), "r", EVENTS, EVENTS + 1);
        server.call("XTRIM r MAXLEN 2");
        assertThat(server.call("XRANGE r - +")).isEqualTo(entries(EVENTS - 1, EVENTS + 1));
    }
}
