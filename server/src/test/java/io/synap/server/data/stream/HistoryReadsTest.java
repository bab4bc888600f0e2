package io.synap.server.data.stream;

import static io.synap.server.data.stream.UncachedHistoryServer.entries;
import static io.synap.server.data.stream.UncachedHistoryServer.value;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.transport.mcp.McpClient;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reads of sealed events in transactions, in commands on whole rooms, and with concurrent clients. */
class HistoryReadsTest extends SealedRoomFixture {
    private static List<?> exec(String... commands) throws IOException {
        return list(queued(commands).call("EXEC"));
    }

    private static RespClient queued(String... commands) throws IOException {
        RespClient client = server.connect();
        client.call("MULTI");
        for (String each : commands) {
            assertThat(client.call(each.split(" ", -1))).isEqualTo("QUEUED");
        }
        return client;
    }

    @Test
    void transactionThatMustLoadEventsFromDiskAppliesItsWritesOnce() throws IOException {
        assertThat(exec("XRANGE r - + COUNT 1", "XRANGE r - +", "INCR n"))
                .isEqualTo(List.of(entries(0, 1), entries(0, EVENTS), 1L));
        server.call("COPY r r DB 1");
        assertThat(exec("GET n", "SELECT 1", "XRANGE r - + COUNT 1")).isEqualTo(List.of("1", "OK", entries(0, 1)));
        // A script that a busy machine has preempted gets an error instead of a repeat.
        String script = "local ok, events = pcall(redis.call, 'XRANGE', 'r', '300', '300')"
                + " return ok and {events, redis.call('INCR', 'n')}";
        Eventually.holds(() -> List.of(entries(299, 300), 2L).equals(server.eval(script)));
        JsonNode reply = server.ask("POST /command {'command':'transaction.run','payload':{'commands':["
                + "{'command':'redis.call','payload':{'args':['XRANGE','r','9','9']}},"
                + "{'command':'kv.incr','payload':{'key':'n'}}]}}");
        assertThat(reply.toString()).contains(value(8));
        assertThat(server.call("GET n")).isEqualTo("3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCREATE large", "SCREATE large MEMORYBYTES 1"})
    void pageEndsWithTheEventThatReachesItsSizeLimit(String create) throws IOException {
        int pageBytesMax = 8 * 1024 * 1024;
        server.call(create);
        for (int i = 0; i < 900; i++) {
            server.call("XADD large * data " + "v".repeat(10_000));
        }
        UncachedHistoryServer.awaitSealed(server.node());

        String read = "{'command':'stream.read','payload':{'room':'large','from':'0','limit':1000}}";
        JsonNode page = server.ask("POST /command " + read).get("payload");

        JsonNode events = page.get("data");
        int eventBytes = events.get(events.size() - 1).toString().length();
        assertThat(events.toString().length()).isBetween(pageBytesMax, pageBytesMax + eventBytes + 2);
        assertThat(page.at("/metadata/more").asBoolean()).isTrue();
        assertThat(page.at("/metadata/next_offset").asInt()).isEqualTo(events.size());
    }

    @Test
    void transactionsAndScriptsCanReadOnDiskEventsAfterAWrite() throws IOException {
        for (String change : List.of("INCR n", "PUBLISH channel message", "CLIENT SETNAME name")) {
            assertThat(exec(change, "XRANGE r - +").getLast()).isEqualTo(entries(0, EVENTS));
        }
        assertThat(server.eval("redis.call('INCR', 'n') return redis.call('XRANGE', 'r', '-', '+')"))
                .isEqualTo(entries(0, EVENTS));
        assertThat(server.call("GET n")).isEqualTo("2");
    }

    @Test
    void transactionReadsAnOnDiskStreamThatItHasRenamed() throws IOException {
        assertThat(exec("RENAME r s", "XRANGE s - +", "DEL s")).isEqualTo(List.of("OK", entries(0, EVENTS), 1L));
    }

    @Test
    void failedDiskReadRollsBackAnEarlierRename() throws IOException {
        try (var _ = server.stall()) {
            server.store()
                    .setRepairAction(_ -> CompletableFuture.failedFuture(new IOException("there is no other copy")));
            assertThat(error(queued("RENAME r s", "XRANGE s - +", "DEL s").call("EXEC")))
                    .contains("EXECABORT", "HISTORYUNREADABLE");
        }
        assertThat(server.call("XRANGE r - +")).isEqualTo(entries(0, EVENTS));
    }

    @Test
    void scriptThatHasWrittenWaitsForDiskReadWithoutBlockingEventLoop() throws IOException {
        RespClient client = server.connect();
        try (var stall = server.stall()) {
            client.send("EVAL", """
                redis.call('XGROUP', 'CREATE', 'r', 'g', 0)
                local read = redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 9, 'STREAMS', 'r', '>')
                redis.call('RENAME', 'r', 's')
                local all = redis.pcall('XRANGE', 's', '-', '+')
                return {read[1][2], all, redis.call('XCLAIM', 's', 'g', 'd', 0, 1, 2), redis.call('DEL', 's')}
                """, "0");
            client.flush();
            stall.awaitLoad();
            assertThat(server.node().longScriptLocks().isAnyHeld()).isTrue();
            assertThat(server.call("PING")).isEqualTo("PONG");
        }
        assertThat(client.receive()).isEqualTo(List.of(entries(0, 9), entries(0, EVENTS), entries(0, 2), 1L));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "select(2, pcall(redis.call, READ))",
                "select(2, pcall(function() return redis.call(READ) end))",
                "coroutine.wrap(function() coroutine.yield((select(2, pcall(redis.pcall, READ)))) end)()"
            })
    void diskReadInsidePcallOrCoroutineSuspendsScriptWithoutBlockingEventLoop(String read) throws IOException {
        RespClient client = server.connect();
        try (var stall = server.stall()) {
            client.send(
                    "EVAL", "redis.call('INCR', 'n') return " + read.replace("READ", "'XRANGE', 'r', '-', '+'"), "0");
            client.flush();
            stall.awaitLoad();
            assertThat(server.node().longScriptLocks().isAnyHeld()).isTrue();
            assertThat(server.call("PING")).isEqualTo("PONG");
        }
        assertThat(client.receive()).isEqualTo(entries(0, EVENTS));
    }

    @Test
    void diskReadErrorRollsBackAScriptDespitePcall() throws IOException {
        String script = "redis.call('INCR', 'n') return {pcall(function() redis.CALL('XRANGE', 'r', '-', '+') return"
                + " 'continued' end)}";
        try (var _ = server.stall()) {
            server.store()
                    .setRepairAction(_ -> CompletableFuture.failedFuture(new IOException("there is no other copy")));
            assertThat(error(server.eval(script.replace("CALL", "call")))).startsWith("HISTORYUNREADABLE");
            assertThat(error(server.eval(script.replace("CALL", "pcall")))).startsWith("HISTORYUNREADABLE");
        }
        assertThat(server.call("GET n")).isNull();
    }

    @Test
    void retriedIdempotentScriptRequestThatWaitedForDiskIsExecutedOnce() throws IOException {
        String request =
                "POST /command {'session':'" + "7".repeat(32) + "','number':1,'command':'script.eval','payload':{"
                        + "'script':'redis.call([[INCR]], [[n]]) return redis.call([[XRANGE]], [[r]], 9, 9)'}}";
        Executable ask = () -> assertThat(server.ask(request).toString()).contains(value(8));
        CompletableFuture<Void> first;
        try (var stall = server.stall()) {
            first = inBackground(ask);
            stall.awaitLoad();
            assertThat(server.node().longScriptLocks().isAnyHeld()).isTrue();
            assertThat(server.call("PING")).isEqualTo("PONG");
        }
        first.join();
        inBackground(ask).join();
        assertThat(server.call("GET n")).isEqualTo("1");
    }

    @Test
    void scriptCanReadOnDiskEventsInsideMultiOrMetamethod() throws IOException {
        String script = "redis.call('INCR','n');return(redis.call('XRANGE','r','-','+'))";
        assertThat(exec("EVAL " + script + " 0").getFirst()).isEqualTo(entries(0, EVENTS));
        for (String around : List.of(
                "return setmetatable({}, {__index = function() return select(2, pcall(function() BODY end))"
                        + " end}).events",
                "return setmetatable({}, {__index = function() BODY end}).events")) {
            assertThat(server.eval(around.replace("BODY", script))).isEqualTo(entries(0, EVENTS));
        }
    }

    @Test
    void scriptCannotTrimAStreamAfterFailingToReadItFromDisk() throws IOException {
        server.call("XGROUP CREATE r g 0");
        server.call("RPUSH jobs job");
        try (var _ = server.stall()) {
            server.store()
                    .setRepairAction(_ -> CompletableFuture.failedFuture(new IOException("there is no other copy")));
            for (String read : List.of("XRANGE r - +", "DUMP r", "XREADGROUP GROUP g c STREAMS r >")) {
                String arguments = "('" + read.replace(" ", "','") + "') ";
                for (String script : List.of(
                        "redis.pcall" + arguments,
                        "redis.call('INCR', 'n') redis.call" + arguments,
                        "local job = redis.call('LPOP', 'jobs') redis.pcall" + arguments
                                + "redis.call('LPUSH', 'jobs', job)")) {
                    assertThat(server.eval(script + " return redis.call('XTRIM', 'r', 'MAXLEN', 0)"))
                            .as(script)
                            .asString()
                            .contains("HISTORYUNREADABLE");
                }
            }
        }
        assertThat(server.call("XLEN r")).isEqualTo((long) EVENTS);
        assertThat(server.call("LLEN jobs")).isEqualTo(1L);
    }

    @Test
    void transactionLoadsOnDiskEventsBeforeItsFirstWriteWithoutHoldingLocks() throws IOException {
        server.call("MOVE r 1");
        RespClient client = queued("INCR n", "SELECT 1", "XRANGE r - +", "XTRIM r MAXLEN 0");
        try (var stall = server.stall()) {
            client.send("EXEC");
            client.flush();
            stall.awaitLoad();
            assertThat(server.call("GET n")).isNull();
        }
        assertThat(client.receive()).isEqualTo(List.of(1L, "OK", entries(0, EVENTS), (long) EVENTS));
        assertThat(server.call("GET n")).isEqualTo("1");
    }

    @Test
    void transactionWritesNothingIfOnDiskEventsItReadsAreUnreadable() throws IOException {
        server.call("XGROUP CREATE r g 0");
        server.call("XREADGROUP GROUP g c COUNT 1 STREAMS r >");
        server.fill("other", EVENTS);
        try (var _ = server.stall()) {
            server.store()
                    .setRepairAction(_ -> CompletableFuture.failedFuture(new IOException("there is no other copy")));
            for (String read : List.of(
                    "XRANGE r - +",
                    "XREVRANGE r + -",
                    "XREAD STREAMS r 0",
                    "XREADGROUP GROUP g c STREAMS r >",
                    "XCLAIM r g d 0 1",
                    "XAUTOCLAIM r g d 0 0",
                    "XINFO STREAM r",
                    "SREAD r s 0",
                    "DUMP r")) {
                assertThat(queued("INCR n", read, "DEL r").call("EXEC"))
                        .as(read)
                        .asString()
                        .contains("EXECABORT", "HISTORYUNREADABLE");
                assertThat(server.ask("POST /transactions {'commands':[{'command':'kv.incr','payload':{'key':'n'}},"
                                        + "{'command':'redis.call','payload':{'args':['" + read.replace(" ", "','")
                                        + "']}}]}")
                                .toString())
                        .contains("HISTORY_UNREADABLE");
                assertThat(server.call("GET n")).as(read).isNull();
            }
            assertThat(error(queued("XRANGE r - +", "XRANGE other - +", "DEL r").call("EXEC")))
                    .contains("EXECABORT", "HISTORYUNREADABLE");
        }
        assertThat(server.call("XLEN r")).isEqualTo((long) EVENTS);
    }

    @Test
    void transactionsThatCannotBeRepeatedFailFastAfterTheFirstTimeoutOnAHungDisk(@TempDir Path folder)
            throws IOException {
        try (var own = new UncachedHistoryServer(folder)) {
            own.fill("r", EVENTS);
            RespClient client = own.connect();
            try (var _ = own.stall()) {
                for (long timeoutMillis : new long[] {1, 600_000}) {
                    own.node().history().setReadTimeoutMillis(timeoutMillis);
                    assertThat(error(readAfterExternalEffect(client))).contains("EXECABORT", "HISTORYUNAVAILABLE");
                }
            }
            Eventually.holds(() -> List.of("OK", entries(0, 1)).equals(readAfterExternalEffect(client)));
        }
    }

    private static @Nullable Object readAfterExternalEffect(RespClient client) throws IOException {
        client.call("MULTI");
        client.call("CLIENT", "SETNAME", "name");
        client.call("XRANGE", "r", "1", "1");
        return client.call("EXEC");
    }

    @Test
    @Tag("nightly")
    void whollySealedRoomServesGroupsXinfoAndDump(@TempDir Path folder) throws IOException {
        int events = SmallSealedRooms.EVENTS;
        try (var small = new UncachedHistoryServer(folder);
                var raw = new RawRespConnection(small.server.respPort())) {
            SmallSealedRooms.fill(small.server);
            small.call("XGROUP CREATE {small}0 g 0");
            small.call("XREADGROUP GROUP g c COUNT 2 STREAMS {small}0 >");
            Object info = small.call("XINFO STREAM {small}0");
            Object groups = small.call("XINFO GROUPS {small}0");

            SmallSealedRooms.seal(small.server);
            UncachedHistoryServer.dropCache(small.node());

            assertThat(small.call("XINFO STREAM {small}0")).isEqualTo(list(info));
            assertThat(small.call("XINFO GROUPS {small}0")).isEqualTo(list(groups));
            String dump = raw.call("DUMP", "{small}0");
            assertThat(raw.call("RESTORE", "restored", "0", dump.substring(dump.indexOf('\n') + 1, dump.length() - 2)))
                    .isEqualTo("+OK\r\n");
            for (String room : List.of("{small}0", "restored")) {
                assertThat(small.call("XCLAIM " + room + " g d 0 1-0 2-0")).isEqualTo(entries(0, 2));
                assertThat(small.call("XREADGROUP GROUP g c STREAMS " + room + " >"))
                        .isEqualTo(List.of(List.of(room, entries(2, events))));
                assertThat(small.call("XACK " + room + " g " + events + "-0")).isEqualTo(1L);
            }
        }
    }

    @Test
    @Tag("nightly")
    void whollySealedRoomRefusesDuplicatesAndFeedsSubscriptions(@TempDir Path folder) throws Exception {
        int events = SmallSealedRooms.EVENTS;
        String publish = "POST /command {'session':'" + "8".repeat(32) + "','number':1,'command':'stream.publish',"
                + "'payload':{'room':'{small}1','event':'e','data':1}}";
        try (var small = new UncachedHistoryServer(folder)) {
            SmallSealedRooms.fill(small.server);
            assertThat(small.ask(publish).findPath("offset").asInt()).isEqualTo(events);
            JsonWebSocketClient early = small.socket();
            early.ask("stream.subscribe", "{'room':'{small}0','from':'first'}");
            assertEvents(early, 0, events);

            SmallSealedRooms.seal(small.server);
            UncachedHistoryServer.dropCache(small.node());

            assertThat(small.ask(publish).findPath("offset").asInt()).isEqualTo(events);
            assertThat(small.call("XLEN {small}1")).isEqualTo(events + 1L);
            assertThat(error(small.call("XADD {small}0 " + events + "-0 data again")))
                    .contains("equal or smaller");
            JsonWebSocketClient late = small.socket();
            late.ask("stream.subscribe", "{'room':'{small}0','from':'first'}");
            assertEvents(late, 0, events);
            UncachedHistoryServer.append(small.connect(), "{small}0", events, events + 1);
            assertEvents(early, events, events + 1);
            assertEvents(late, events, events + 1);
        }
    }

    @Test
    void dumpCopyRenameAndMovePreserveOnDiskEventsOfAStream() throws IOException {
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
    void spillingToDiskIsInvisibleToWatchKeyspaceNotificationsAndChangeFeed() throws Exception {
        UncachedHistoryServer.append(server.connect(), "late", 0, 600);

        // First, because a change of the configuration replaces the reserve that delays the seal.
        server.call("CONFIG SET notify-keyspace-events KA");
        server.store().setOptions(new HistoryFileStoreOptions(0, Long.MAX_VALUE / 2));
        server.call("SCONFIGURE late MEMORYBYTES 1");
        server.call("XDEL r 1-0");
        String cursor = server.ask("GET /changes").at("/metadata/cursor").asText();
        RespClient notified = server.send("PSUBSCRIBE __keyspace@0__:*");
        notified.receive();
        RespClient watcher = server.connect();
        watcher.call("WATCH", "late", "r");
        try (var tracking = new RawRespConnection(server.server.respPort())) {
            tracking.call("HELLO", "3");
            tracking.call("CLIENT", "TRACKING", "ON");
            tracking.call("XLEN", "late");
            tracking.call("XLEN", "r");
            long seals = server.node().history().sealer().seals();
            UncachedHistoryServer.dropCache(server.node());
            Eventually.until(() -> server.node().history().sealer().seals() > seals);
            assertThat(server.reseal("r")).isTrue();
            assertThat(tracking.call("PING")).isEqualTo("+PONG\r\n");
        }
        watcher.call("MULTI");
        watcher.call("XADD", "late", "*", "a", "b");
        assertThat((List<?>) watcher.call("EXEC")).hasSize(1);
        assertThat((List<?>) notified.receive()).last().isEqualTo("xadd");
        assertThat(server.ask("GET /changes?match=late,r&wait_ms=60000&cursor=" + cursor)
                        .findValuesAsText("operation"))
                .containsExactly("appended");
    }

    @Test
    void xrangeStaysCorrectWhileCompactionReplacesSegmentFiles() throws Exception {
        RespClient reader = server.connect();
        int removed = 8;
        CompletableFuture<Void> reseals = inBackground(() -> {
            for (int offset = 0; offset < removed; offset++) {
                server.call("XDEL r " + UncachedHistoryServer.id(offset));
                Eventually.until(() -> server.reseal("r"));
                server.call("SAVE");
            }
        });
        while (!reseals.isDone()) {
            assertThat(reader.call("XRANGE", "r", UncachedHistoryServer.id(removed), "+"))
                    .isEqualTo(entries(removed, EVENTS));
        }
        reseals.join();
    }

    @Test
    void readingOnDiskEventsRequiresPermissionOnTheirStream(@TempDir Path folder) throws IOException {
        try (var own = new UncachedHistoryServer(folder)) {
            own.fill("mine", EVENTS);
            own.fill("theirs", EVENTS);
            own.call("ACL SETUSER root on >a-long-password ~* &* +@all");
            own.call("AUTH root a-long-password");
            assertThat(own.call("ACL SETUSER ann on >a-long-password ~mine +@read"))
                    .isEqualTo("OK");
            RespClient ann = own.connect();
            assertThat(ann.call("AUTH", "ann", "a-long-password")).isEqualTo("OK");
            assertThat(ann.call("XRANGE", "mine", "-", "+")).isEqualTo(entries(0, EVENTS));
            long misses = own.store().stats().cacheMisses();
            assertThat(error(ann.call("XRANGE", "theirs", "-", "+"))).startsWith("NOPERM");
            assertThat(error(ann.call("XREAD", "STREAMS", "mine", "theirs", "0", "0")))
                    .startsWith("NOPERM");
            assertThat(own.store().stats().cacheMisses()).isEqualTo(misses);

            // Its server closes while this load hangs.
            var stall = own.stall();
            ann.send("XRANGE", "mine", "-", "+");
            ann.flush();
            stall.awaitLoad();
        }
    }

    @Test
    void deadLetterCanBeRedrivenAfterRetentionDeletedItsOnDiskSegment() throws IOException {
        String group = "/streams/r/groups/g";
        server.ask("PUT " + group + " {'from':'first'}");
        server.ask("POST " + group + "/receive {'consumer':'c','limit':1}");
        server.ask("POST " + group + "/reject {'receipts':['0']}");
        server.call("XREADGROUP GROUP g c NOACK STREAMS r >");
        server.ask("PUT /streams/r {'retention':{'count':1}}");
        Eventually.holds(() -> Long.valueOf(1).equals(server.call("XLEN r")));
        server.ask("POST /command {'command':'stream.redrive','payload':{'room':'r','group':'g','offsets':[0]}}");
        assertThat(server.ask("POST " + group + "/receive {'consumer':'c'}")
                        .at("/data/0/data")
                        .asText())
                .isEqualTo(value(0));
    }

    @Test
    void mcpToolReadsEventsThatWereSpilledToDisk() {
        JsonNode reply = McpClient.at(server.server.httpPort())
                .ask(
                        "tools/call",
                        Map.of("name", "room_get_event", "arguments", Map.of("room", "r", "event_offset", 7)));
        assertThat(reply.toString()).contains(value(7).substring(0, 50));
    }

    @Test
    void readersMissNoEventsDuringConcurrentAppendsSpillsToDiskAndTrims() throws Exception {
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
                List<?> rooms =
                        list(consumer.call("XREADGROUP GROUP g c COUNT 50 BLOCK 0 NOACK STREAMS r >".split(" ", -1)));
                List<?> events = (List<?>) ((List<?>) rooms.getFirst()).getLast();
                assertThat(events).isEqualTo(entries(offset, offset + events.size()));
                offset += events.size();
            }
        }));
        RespClient writer = server.connect();
        for (int offset = EVENTS; offset < total; offset += 430) {
            UncachedHistoryServer.append(writer, "r", offset, offset + 430);
            int read = IntStream.range(0, positions.length())
                    .map(positions::get)
                    .min()
                    .orElseThrow();
            writer.call("XTRIM", "r", "MINID", UncachedHistoryServer.id(read));
        }
        readers.forEach(CompletableFuture::join);
    }

    private static CompletableFuture<Void> inBackground(Executable work) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        Thread.startVirtualThread(() -> {
            try {
                work.execute();
                done.complete(null);
            } catch (Throwable e) {
                done.completeExceptionally(e);
            }
        });
        return done;
    }
}
