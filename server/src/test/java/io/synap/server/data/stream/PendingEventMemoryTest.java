package io.synap.server.data.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The pending events of shared groups at full memory: their growth is bounded, and consumers make progress. */
final class PendingEventMemoryTest {
    private static final int EVENTS = 1_000;
    private static final int GROUPS = 50;
    private static final int MIB = 1 << 20;
    private static final TestHttpClient HTTP = new TestHttpClient();

    @TempDir
    static Path folder;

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
    void fill() throws Exception {
        budget().change(0, EvictionPolicy.NOEVICTION);
        call("FLUSHALL");
        call("SETRANGE ballast " + 8 * MIB + " x");
        redis.call(
                "EVAL",
                "for i = 1, " + EVENTS + " do redis.call('XADD', KEYS[1], i .. '-1', 'f', 'v') end",
                "1",
                "room");
        http("PUT /streams/room/groups/g {\"from\":\"first\",\"lease_ms\":600000}");
    }

    private static DataMemoryBudget budget() {
        return server.node().budget();
    }

    private static void exceedMemoryBy(long bytes) {
        budget().change(budget().usedBytes() - bytes, EvictionPolicy.NOEVICTION);
    }

    private static String call(String command) throws IOException {
        return String.valueOf(redis.call(command.split(" ")));
    }

    private static String http(String request) throws Exception {
        return HTTP.ask(server, request.replaceFirst(" ", " /api/v1")).toString();
    }

    /** The ids that a read of the group g gets. */
    private static List<String> read(String options) throws IOException {
        List<?> rooms = (List<?>) redis.call(("XREADGROUP GROUP g " + options + " STREAMS room >").split(" "));
        List<?> room = (List<?>) Objects.requireNonNull(rooms).getFirst();
        List<?> events = (List<?>) room.get(1);
        return events.stream()
                .map(event -> String.valueOf(((List<?>) event).getFirst()))
                .toList();
    }

    private static void createGroups() throws IOException {
        for (int i = 0; i < GROUPS; i++) {
            call("XGROUP CREATE room g" + i + " 0");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"read", "transaction", "claim", "http"})
    void pendingListsStopGrowingWhenMemoryIsFull(String way) throws Exception {
        createGroups();
        exceedMemoryBy(0);
        String ids = IntStream.rangeClosed(1, EVENTS).mapToObj(i -> i + "-1").collect(Collectors.joining(" "));

        call(way.equals("transaction") ? "MULTI" : "PING");
        for (int i = 0; i < GROUPS; i++) {
            switch (way) {
                case "claim" -> call("XCLAIM room g" + i + " c 0 " + ids + " FORCE JUSTID");
                case "http" -> http("POST /streams/room/groups/g" + i + "/receive {\"consumer\":\"c\",\"limit\":1000}");
                default -> call("XREADGROUP GROUP g" + i + " c STREAMS room >");
            }
        }
        call(way.equals("transaction") ? "EXEC" : "PING");

        assertThat(-budget().freeBytes()).isBetween((long) MIB, 3L * MIB / 2);
    }

    @Test
    void xreadgroupAtMaxmemoryEvictsKeysToStoreNewPendingEntries() throws IOException {
        createGroups();
        budget().change(budget().usedBytes(), EvictionPolicy.ALLKEYS_RANDOM);

        for (int i = 0; i < GROUPS / 2; i++) {
            assertThat(call("XREADGROUP GROUP g" + i + " c STREAMS room >")).contains(EVENTS + "-1");
        }

        assertThat(call("EXISTS ballast")).isEqualTo("0");
    }

    @Test
    void ackingConsumerProgressesAtFullMemoryDespiteAStalledConsumer() throws IOException {
        assertThat(read("failed COUNT 200")).hasSize(200);
        exceedMemoryBy(2 * MIB);

        for (int left = EVENTS - 200; left > 0; left -= 16) {
            List<String> ids = read("c");
            assertThat(ids).hasSize(16);
            call("XACK room g " + String.join(" ", ids));
        }

        assertThat(call("XREADGROUP GROUP g c STREAMS room >")).isEqualTo("null");
    }

    @Test
    void atMaxmemoryConsumerGroupRejectsNewDeliveriesButAllowsRedelivery() throws Exception {
        exceedMemoryBy(2 * MIB);
        assertThat(read("c")).hasSize(16);

        assertThat(call("XREADGROUP GROUP g d STREAMS room >")).contains("LIMITREACHED", "memory.max");
        assertThat(call("XREADGROUP GROUP g d BLOCK 1 STREAMS room >")).contains("LIMITREACHED", "memory.max");
        assertThat(http("POST /streams/room/groups/g/receive {\"consumer\":\"d\"}"))
                .contains("LIMIT_REACHED");
        assertThat(call("XCLAIM room g d 0 17-1 FORCE")).contains("OOM", "maxmemory");

        assertThat(call("XREADGROUP GROUP g c STREAMS room 0")).contains("16-1");
        assertThat(call("XCLAIM room g d 0 16-1 FORCE")).contains("16-1");
        assertThat(call("XAUTOCLAIM room g d 0 0")).contains("16-1");
        http("POST /streams/room/groups/g/nack {\"receipts\":[\"0\"]}");
        assertThat(read("c")).containsExactly("1-1");
        assertThat(read("c NOACK COUNT 100")).hasSize(100);
    }

    @Test
    void afterXreadgroupFailsAtMaxmemoryTheSameTransactionMayAckButNotDeleteEntries() throws IOException {
        exceedMemoryBy(2 * MIB);
        assertThat(read("c")).hasSize(16);
        for (String last : List.of("XTRIM room MAXLEN 0", "DEL room", "XACK room g 1-1")) {
            call("MULTI");
            call("XREADGROUP GROUP g c STREAMS room >");
            call(last);
            assertThat(call("EXEC")).contains("LIMITREACHED", last.startsWith("XACK") ? ", 1]" : "EXECABORT");
        }

        assertThat(call("XLEN room")).isEqualTo(String.valueOf(EVENTS));
    }

    @Test
    void xclaimForceHittingMaxmemoryMidwayReturnsIdsClaimedSoFar() throws IOException {
        List<String> pending = read("c COUNT 64");
        exceedMemoryBy(2 * MIB);
        String ids = IntStream.rangeClosed(1, 100).mapToObj(i -> i + "-1").collect(Collectors.joining(" "));

        assertThat(call("XCLAIM room g d 0 " + ids + " FORCE JUSTID")).isEqualTo(pending.toString());
    }

    @Test
    void atMaxmemoryDeadLettersReduceHowManyNewEventsAConsumerGroupMayReceive() throws Exception {
        exceedMemoryBy(2 * MIB);
        read("c COUNT 1");
        http("POST /streams/room/groups/g/reject {\"receipts\":[\"0\"]}");

        assertThat(read("c")).hasSize(15);
    }

    @Test
    void consumerGroupGetsAFreshAllowanceOfDeliveriesEachTimeMemoryBecomesFull() throws IOException {
        exceedMemoryBy(2 * MIB);
        assertThat(read("c")).hasSize(16);
        exceedMemoryBy(0);
        assertThat(read("c COUNT 100")).hasSize(100);
        exceedMemoryBy(2 * MIB);
        assertThat(read("c")).hasSize(16);
    }

    @ParameterizedTest
    @CsvSource({"XACK room g 1-1,true", "XACK room g 1-1,false", "DEL ballast,true", "DEL ballast,false"})
    void blockingGroupReadAtMaxmemoryResumesAfterAckOrWhenMemoryIsFreed(String relief, boolean overHttp)
            throws Exception {
        exceedMemoryBy(2 * MIB);
        assertThat(read("c")).hasSize(16);
        FutureTask<String> waiting = new FutureTask<>(() -> overHttp
                ? http("POST /streams/room/groups/g/receive {\"consumer\":\"d\",\"wait_ms\":600000}")
                : call("XREADGROUP GROUP g d BLOCK 0 STREAMS room >"));
        Thread.startVirtualThread(waiting);
        int shard = HashSlots.shardOf("room".getBytes(StandardCharsets.UTF_8));
        Eventually.until(() -> server.node().waiters().waiterCount(shard) == 1);

        try (RespClient other = new RespClient(server.respPort())) {
            other.call(relief.split(" "));
        }

        assertThat(waiting.get(30, TimeUnit.SECONDS)).contains("17-1");
    }

    @Test
    void xaddMaxlenKeepsUnreadEventsIfXreadgroupInSameScriptFailedAtMaxmemory() throws IOException {
        call("XADD results * f old");
        exceedMemoryBy(2 * MIB);
        assertThat(read("c")).hasSize(16);
        String script =
                "EVAL redis.call('XCLAIM','room','g','d',0,'1-1');redis.pcall('XREADGROUP','GROUP','g','c','STREAMS','room','>');return(redis.call('XADD',unpack(ARGV)))"
                        + " 0 ";

        assertThat(call(script + "results MAXLEN 1 * f v")).doesNotContain("LIMITREACHED");
        assertThat(call("XLEN results")).isEqualTo("1");
        for (String trim : List.of("MAXLEN 1", "MINID 18")) {
            assertThat(call(script + "room " + trim + " * f v")).contains("could remove events");
        }
        assertThat(call("XLEN room")).isEqualTo(String.valueOf(EVENTS));
        assertThat(call(script + "room MAXLEN " + EVENTS + " * f v")).doesNotContain("LIMITREACHED");
        assertThat(call("XLEN room")).isEqualTo(String.valueOf(EVENTS));
    }
}
