package io.synap.server.data.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.Shard;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.core.limit.FakeHeap;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestSeed;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.resp.KeyCommandGenerator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests rooms as keys on a full server: with named commands, with permissions, and after a restart. */
class UnifiedKeyspaceTest {
    @TempDir
    static Path folder;

    private static final TestHttpClient HTTP = new TestHttpClient();
    private static TestServer server;
    private static RespClient redis;

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.start(
                "persistence.dir=" + folder, "persistence.segment_bytes=4mb", TestServer.NO_AUDIT_EVENTS);
        redis = new RespClient(server.respPort());
    }

    @AfterAll
    static void stop() throws IOException {
        redis.close();
        server.close();
    }

    @AfterAll
    static void closeClient() {
        HTTP.close();
    }

    @BeforeEach
    void flush() throws IOException {
        call("SELECT 0");
        call("FLUSHALL");
    }

    private static String call(String command) throws IOException {
        return String.valueOf(redis.call(command.split(" ")));
    }

    private static JsonNode http(String request) throws Exception {
        return HTTP.ask(server, request.replaceFirst(" ", " /api/v1"));
    }

    /** The digests and sizes of all shards. */
    private static List<Long> state() {
        List<Long> state = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = server.node().engine().shard(index);
            shard.lock();
            try {
                state.addAll(List.of(shard.digest(), shard.usedBytes()));
            } finally {
                shard.unlock();
            }
        }
        return state;
    }

    @Test
    void stateAfterRandomCommandsIsRecoveredFromSnapshotAndWal() throws Exception {
        long seed = TestSeed.get();
        KeyCommandGenerator commands = new KeyCommandGenerator(new SplittableRandom(seed));
        for (int i = 0; i < 2000; i++) {
            redis.call(i == 1000 ? new String[] {"BGSAVE"} : commands.next());
        }
        List<Long> before = state();
        stop();
        start();
        assertThat(state()).as("seed %d", seed).isEqualTo(before);
    }

    @Test
    void infoCountsChangesSinceTheLastSave(@TempDir Path own) throws IOException {
        try (TestServer first =
                TestServer.restarting(own, "persistence.segment_bytes=4mb", TestServer.NO_AUDIT_EVENTS)) {
            first.redis("SET", "saved", "1");
            first.redis("SAVE");
            assertThat(first.redis("INFO")).asString().contains("rdb_changes_since_last_save:0\r");
            first.redis("MSET", "a", "1", "b", "2");
            first.redis("DEL", "absent");
            assertThat(first.redis("INFO")).asString().contains("rdb_changes_since_last_save:2\r");
        }
    }

    @Test
    void stringKeyAndStreamWithTheSameNameAreBothAccessible() throws Exception {
        call("XADD both 1-1 f v");
        http("PUT /kv/both text");
        assertThat(List.of(
                        call("TYPE both"),
                        call("GET both"),
                        call("XADD both 2-1 f v"),
                        call("SET both other"),
                        call("XLEN both")))
                .containsExactly("string", "text", "2-1", "OK", "2");
        assertThat(call("SCAN 0 COUNT 100 TYPE stream")).contains("both");
        assertThat(List.of(call("RENAME both key"), call("TYPE both"), call("GET key")))
                .containsExactly("OK", "stream", "other");
        assertThat(http("GET /kv").findValuesAsText("key")).containsExactly("key");
        http("DELETE /kv?confirm=all");
        assertThat(call("KEYS *")).isEqualTo("[both]");
    }

    @Test
    void redisKeyCommandsDoNotAffectTopicPartitionsOrInternalStreams() throws Exception {
        http("POST /topics/trades {\"num_partitions\":2}");
        call("XADD trades/1 1-1 f v");
        call("XADD {logs}:other 1-1 f v");
        call("XADD trades/2 1-1 f v");
        assertThat(List.of(call("KEYS *"), call("DBSIZE"), call("RANDOMKEY")))
                .containsExactly("[trades/2]", "1", "trades/2");
        for (String room : List.of("trades/1", "{logs}:other")) {
            assertThat(List.of(call("DEL " + room), call("DEL trades/2 " + room), call("RENAME trades/2 " + room)))
                    .allMatch(reply -> reply.contains("NOPERM"));
            for (String command : List.of(
                    "EXPIRE @ 0", "RENAME @ x", "MOVE @ 1", "SET @ v", "SWAPDB 0 1", "XLEN @", "SWAPDB 1 0", "DEL @")) {
                String reply = call(command.replace("@", room));
                assertThat(!command.startsWith("XLEN") || reply.equals("1")).isTrue();
            }
        }
        call("FLUSHALL");
        assertThat(List.of(call("XLEN trades/1"), call("XLEN {logs}:other"), call("XLEN trades/2")))
                .containsExactly("1", "1", "0");
    }

    @Test
    void deletingAStreamDeletesItsKafkaStyleConsumerGroup() throws Exception {
        for (String removal : List.of("DEL read", "SET read v", "FLUSHDB", "PEXPIRE read 1")) {
            call("DEL read");
            call("XADD read 1-1 f v");
            http("PUT /streams/read/groups/only {\"type\":\"exclusive\"}");
            assertThat(http("GET /consumer-groups/only").has("http_status")).isFalse();
            assertThat(call("RENAME read other")).contains("exclusive groups read this room");
            assertThat(List.of(call("SET kept v"), call("SWAPDB 1 2"))).containsOnly("OK");
            assertThat(call("SWAPDB 0 1")).contains("exclusive groups read a room of database 0");
            assertThat(call("GET kept")).isEqualTo("v");
            call(removal);
            Eventually.holds(() -> http("GET /consumer-groups/only").has("http_status"));
        }
    }

    @Test
    void overwritingStreamWithSetKeepttlPreservesTheTtl() throws Exception {
        call("SELECT 3");
        for (String replacement :
                List.of("SET room v", "MSETEX 1 room v", "MSETEX 3 room first other 1 room v", "MSETEX 1 room v XX")) {
            call("FLUSHDB");
            call("XADD room 1-1 f v");
            call("PEXPIREAT room 4000000000000");
            call(replacement + " KEEPTTL");
            assertThat(List.of(call("GET room"), call("PEXPIRETIME room")))
                    .as(replacement)
                    .containsExactly("v", "4000000000000");
        }
        stop();
        start();
        call("SELECT 3");
        assertThat(call("PEXPIRETIME room")).isEqualTo("4000000000000");
    }

    @Test
    void delconsumerDropsNoPendingEntriesIfXautoclaimInSameTransactionWasRejected() throws Exception {
        call("XADD claimed 1-1 f v");
        call("XGROUP CREATE claimed g 0");
        call("XREADGROUP GROUP g old STREAMS claimed >");
        String fill = "for n = 2, ARGV[1] do redis.call('XGROUP', 'CREATECONSUMER', KEYS[1], 'g', n) end";
        redis.call("EVAL", fill, "1", "claimed", String.valueOf(SharedGroupLimits.DEFAULT.consumersMax()));

        call("MULTI");
        call("XAUTOCLAIM claimed g other 0 0");
        call("XGROUP DELCONSUMER claimed g old");
        call("EXEC");

        assertThat(call("XPENDING claimed g - + 1")).contains("1-1", "old");
    }

    @ParameterizedTest
    @ValueSource(strings = {"direct", "script"})
    void xackInTransactionRunsEvenIfPrecedingXreadgroupHitPendingLimit(String room) throws Exception {
        call("XADD " + room + " 1-1 f v");
        call("XADD " + room + " 2-1 f v");
        http("PUT /streams/" + room + "/groups/g {\"from\":\"first\",\"pending_max\":1}");
        String read = "XREADGROUP GROUP g c STREAMS " + room + " >";
        String ack = "XACK " + room + " g 1-1";
        call(read);

        call("MULTI");
        call((room.equals("script") ? "EVAL redis.call(unpack(ARGV)) 0 " : "") + read);
        call(ack);
        assertThat(call("EXEC")).contains("pending_max").doesNotContain("EXECABORT");
        assertThat(call(read)).contains("2-1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"XDEL kept 2-1", "XADD kept MAXLEN 1 * f v"})
    void transactionCannotDeleteStreamEntriesAfterItsXreadgroupHitPendingLimit(String removal) throws Exception {
        call("XADD kept 1-1 f v");
        call("XADD kept 2-1 f v");
        http("PUT /streams/kept/groups/g {\"from\":\"first\",\"pending_max\":1}");
        String read = "XREADGROUP GROUP g c STREAMS kept >";
        for (String command : List.of(read, "MULTI", read, "XACK kept g 1-1", removal)) {
            call(command);
        }

        assertThat(call("EXEC")).contains("EXECABORT", "pending_max");
        assertThat(call("XLEN kept")).isEqualTo("2");
        for (String command : List.of("MULTI", read, "XACK kept g 1-1", "XADD kept MAXLEN 2 * f v")) {
            call(command);
        }
        // The first acknowledgement was rolled back, and this trim keeps the undelivered event.
        assertThat(call("EXEC")).contains("pending_max", ", 1, ").doesNotContain("EXECABORT");
        assertThat(call(read)).contains("2-1");
    }

    @Test
    void groupAtPendingLimitCanReadAgainOnceLeaseOfATrimmedPendingEntryExpires() throws Exception {
        call("XADD full 1-1 f v");
        call("XADD full 2-1 f v");
        http("PUT /streams/full/groups/g"
                + " {\"from\":\"first\",\"pending_max\":1,\"lease_ms\":600000,\"backoff_min_ms\":0}");
        String read = "XREADGROUP GROUP g c STREAMS full >";
        assertThat(call(read)).contains("1-1");
        call("XTRIM full MAXLEN 1");
        assertThat(call(read)).contains("LIMITREACHED", "pending_max");

        http("POST /streams/full/groups/g/extend {\"receipts\":[\"0\"],\"lease_ms\":1}");
        Eventually.holds(() -> call(read).contains("2-1"));
    }

    @ParameterizedTest
    @CsvSource({"ack,true", "ack,false", "reject,true", "reject,false"})
    void blockingGroupReadAtPendingLimitWaitsUntilAPendingEntryIsReleased(String settle, boolean overHttp)
            throws Exception {
        call("XADD full 1-1 f first");
        call("XADD full 2-1 f second");
        http("PUT /streams/full/groups/g {\"from\":\"first\",\"pending_max\":1,\"lease_ms\":600000}");
        call("XREADGROUP GROUP g c STREAMS full >");
        FutureTask<Object> waiting = new FutureTask<>(() -> overHttp
                ? http("POST /streams/full/groups/g/receive {\"consumer\":\"d\",\"wait_ms\":600000}")
                : call("XREADGROUP GROUP g d BLOCK 0 STREAMS full >"));
        Thread.startVirtualThread(waiting);
        int shard = HashSlots.shardOf("full".getBytes(StandardCharsets.UTF_8));
        Eventually.until(() -> waiting.isDone() || server.node().waiters().waiterCount(shard) == 1);

        http("POST /streams/full/groups/g/" + settle + " {\"receipts\":[\"0\"]}");

        assertThat(waiting.get(30, TimeUnit.SECONDS).toString()).contains("second");
    }

    @Test
    void multiStreamXreadgroupSkipsStreamAtItsPendingLimitAndFailsOnlyIfNoOtherDelivers() throws Exception {
        for (String room : List.of("full", "free")) {
            call("XADD " + room + " 1-1 f first");
            call("XADD " + room + " 2-1 f " + room);
            http("PUT /streams/" + room + "/groups/g {\"from\":\"first\",\"pending_max\":1}");
        }
        call("XREADGROUP GROUP g c STREAMS full >");

        assertThat(call("XREADGROUP GROUP g c STREAMS full free > >")).contains("free", "first");
        assertThat(call("XREADGROUP GROUP g c STREAMS full free > >")).contains("LIMITREACHED");
        assertThat(call("XREADGROUP GROUP g c BLOCK 1 STREAMS full free > >")).contains("LIMITREACHED");
    }

    @Test
    void keysAndStreamsWithATtlExpireInDefaultAndNonDefaultDatabases() throws Exception {
        for (String database : List.of("0", "9")) {
            call("SELECT " + database);
            call("SET key v PX 1");
            call("XADD room 5-1 f v");
            call("PEXPIRE room 1");
        }
        call("XGROUP CREATE read g 0 MKSTREAM");
        call("PEXPIRE read 30");
        assertThat(call("XREADGROUP GROUP g c BLOCK 0 STREAMS read >")).containsAnyOf("UNBLOCKED", "NOGROUP");
        Eventually.holds(() -> !call("INFO keyspace").contains("db"));
    }

    @Test
    void copyingAStreamPreservesItsEventsCorrelationIdsAndDeadLetters() throws Exception {
        for (int i = 1; i <= 600; i++) {
            call("XADD source " + i + "-1 correlation_id c data " + "x".repeat(i == 7 ? 100_000 : 1));
        }
        http("PUT /streams/source/groups/g {\"from\":\"first\",\"max_deliveries\":1,\"lease_ms\":1}");
        call("XREADGROUP GROUP g c COUNT 3 STREAMS source >");
        Eventually.holds(() -> http("GET /streams/source/groups/g/dead-letters")
                        .findValues("offset")
                        .size()
                == 3);
        String events = call("XRANGE source - +");
        assertThat(List.of(call("COPY source {source}near"), call("RENAME source far")))
                .containsExactly("1", "OK");
        assertThat(List.of(call("XRANGE far - +"), call("XRANGE {source}near - +")))
                .containsOnly(events);
        assertThat(http("GET /streams/far/groups/g/dead-letters").findValues("offset"))
                .hasSize(3);
        assertThat(http("GET /events?correlation_id=c&limit=1000").findValuesAsText("room"))
                .contains("far", "{source}near")
                .doesNotContain("source");
    }

    @Test
    void httpApiRenamesAndCopiesLargeHash() throws Exception {
        for (int i = 0; i < 700; i++) {
            call("HSET large f" + i + " " + "v".repeat(200));
        }
        http("POST /command {\"command\":\"key.copy\",\"payload\":{\"source\":\"large\",\"destination\":\"copy\"}}");
        http("POST /kv/large/rename {\"destination\":\"{large}near\"}");
        assertThat(http("GET /kv/copy/type").get("type").asText()).isEqualTo("hash");
        assertThat(List.of(call("HLEN copy"), call("HLEN {large}near"), call("EXISTS large")))
                .containsExactly("700", "700", "0");
    }

    @Test
    void writeAtTheMemoryLimitEvictsKeysFromOtherDatabases() throws IOException {
        call("SELECT 4");
        for (int i = 0; i < 100; i++) {
            call("SET old" + i + " " + "v".repeat(10_000));
        }
        call("SELECT 0");
        DataMemoryBudget budget = server.node().budget();
        budget.change(budget.usedBytes() + 100_000, EvictionPolicy.ALLKEYS_LRU);
        try {
            assertThat(call("SET large " + "v".repeat(600_000))).isEqualTo("OK");
            assertThat(server.node().engine().keyCount(4)).isBetween(10L, 60L);
        } finally {
            budget.change(0, EvictionPolicy.NOEVICTION);
        }
    }

    @Test
    void dbsizeAndInfoDoNotCountKeysSetWithAnExpiryInThePast() throws Exception {
        call("SET stays v EX 100000");
        // The expiry thread cannot remove keys within a transaction.
        for (String each : List.of(
                "MULTI",
                "SET a v PXAT 1",
                "SET b v",
                "SET b v EXAT 1",
                "SET c v",
                "GETEX c PXAT 1",
                "HSET h f v",
                "HPEXPIREAT h 1 FIELDS 1 f",
                "XADD r * f v",
                "PEXPIREAT r 1",
                "DBSIZE",
                "INFO keyspace")) {
            call(each);
        }
        assertThat(call("EXEC")).contains(", 1, # Keyspace", "db0:keys=1,expires=1,");
        call("SET a v PXAT 1");
        assertThat(http("POST /command {\"command\":\"kv.stats\"}").toString())
                .contains("\"total_keys\":1,\"expiring_keys\":1,");
    }

    @Test
    void bitposZeroWithoutAnEndReturnsTheFirstBitPastAnAllOnesBitmap() throws Exception {
        call("BITFIELD full SET u16 0 65535");
        for (String range : List.of("", "&start=0", "&start=1&unit=byte")) {
            assertThat(http("GET /bitmap/full/bitpos?value=0" + range).toString())
                    .contains("\"position\":16");
        }
    }

    @Test
    void defaultUnitOfBitcountRangeIsBytesInRestApiButBitsInCompatibilityApi() throws Exception {
        call("SETBIT days 4 1");
        call("SETBIT days 20 1");
        assertThat(http("GET /bitmap/days/bitcount?end=9").path("count").asInt())
                .isEqualTo(1);
        assertThat(http("GET /bitmaps/days?end=9").path("count").asInt()).isEqualTo(2);
        assertThat(http("GET /bitmaps/days?end=9&unit=bit").path("count").asInt())
                .isEqualTo(1);
    }

    /** Creates the rooms "free" and "full", with one undelivered event each. The group of "full" is at pending_max. */
    private void createFreeAndFullRooms() throws Exception {
        call("XADD free 1-1 f v");
        call("XGROUP CREATE free g 0");
        call("XADD full 1-1 f v");
        call("XADD full 2-1 f v");
        http("PUT /streams/full/groups/g {\"from\":\"first\",\"pending_max\":1}");
        call("XREADGROUP GROUP g c STREAMS full >");
    }

    @ParameterizedTest
    @ValueSource(strings = {"XTRIM full MAXLEN 0", "DEL full", "XADD full MAXLEN 1 * f v"})
    void transactionCannotDeleteEventsThatItsXreadgroupSkippedBecauseOfPendingLimit(String removal) throws Exception {
        createFreeAndFullRooms();
        for (String command :
                List.of("MULTI", "XREADGROUP GROUP g c STREAMS free full > >", "XACK full g 1-1", removal, "EXEC")) {
            call(command);
        }
        assertThat(call("XLEN full")).isEqualTo("2");
    }

    @Test
    void scriptCannotTrimUnreadEventsOfSecondStreamAfterXreadgroupFailedOnFirstStream() throws Exception {
        createFreeAndFullRooms();
        for (int i = 0; i < RetainedHeapLimit.CONSUMERS_MIN; i++) {
            call("XGROUP CREATECONSUMER full g c" + i);
        }
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(66, 0);
            call("EVAL redis.pcall(unpack(ARGV));redis.call('XADD','free','MAXLEN',1,'*','f','v') 0"
                    + " XREADGROUP GROUP g new STREAMS full free > >");
        }
        assertThat(call("XRANGE free 1-1 1-1")).contains("1-1");
    }
}
