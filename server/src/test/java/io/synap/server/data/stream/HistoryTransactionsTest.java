package io.synap.server.data.stream;

import static io.synap.server.data.stream.UncachedHistoryServer.entries;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a transaction is rolled back and repeated after it has missed sealed events, and the limit of their load. */
class HistoryTransactionsTest extends SealedRoomFixture {
    private static final String READ = "XREADGROUP GROUP g c COUNT 100 STREAMS r ";

    @Test
    void laggingConsumerAtItsPendingLimitAcknowledgesAndReadsInOneTransaction() throws IOException {
        server.ask("PUT /streams/r/groups/g {'from':'first','pending_max':100}");
        server.call(READ + ">");
        for (int from = 100; from < EVENTS; from += 100) {
            assertThat(execWithoutBlocking(ack(from - 100), READ + ">")).isEqualTo(List.of(100L, batch(from)));
        }
    }

    @Test
    void recoveringConsumerAcknowledgesAndRereadsInOneTransaction() throws IOException {
        server.call("XGROUP CREATE r g 0");
        server.call("XREADGROUP GROUP g c STREAMS r >");
        for (int from = 100; from < EVENTS; from += 100) {
            assertThat(execWithoutBlocking(ack(from - 100), READ + "0")).isEqualTo(List.of(100L, batch(from)));
        }
    }

    @Test
    void consecutiveGroupReadsDeliverEachEventOnce() throws IOException {
        server.call("XGROUP CREATE r g 0");
        server.call("XGROUP CREATE empty g 0 MKSTREAM");
        assertThat(execWithoutBlocking(READ + ">", READ + "empty > >", READ + ">"))
                .isEqualTo(List.of(batch(0), batch(100), batch(200)));
    }

    @Test
    void transactionAndItsScriptAreRepeatedAfterAMissThatFollowsTheirWrites() throws IOException {
        assertThat(execWithoutBlocking(
                        "INCR n",
                        "RENAME r s",
                        "EVAL redis.call('INCR','n');return(redis.call('XRANGE','s','-','+')) 0"))
                .isEqualTo(List.of(1L, "OK", entries(0, EVENTS)));
        assertThat(server.call("GET n")).isEqualTo("2");
    }

    @Test
    void repeatedTransactionStillChecksTheKeysThatItUnwatches() throws IOException {
        RespClient client = server.connect();
        client.call("WATCH", "n");
        for (String command : List.of("MULTI", "XRANGE r - +", "UNWATCH")) {
            client.call(command.split(" ", -1));
        }
        try (var stall = server.stall()) {
            client.send("EXEC");
            client.flush();
            stall.awaitLoad();
            server.call("INCR n");
        }
        assertThat(client.receive()).isNull();
    }

    @Test
    void readOfScatteredPendingEventsReturnsItsFullCount() throws IOException {
        server.fill("long", 6000);
        server.call("XGROUP CREATE long g $");
        server.call(IntStream.range(0, 200)
                .mapToObj(i -> UncachedHistoryServer.id(30L * i))
                .collect(Collectors.joining(" ", "XCLAIM long g c 0 ", " FORCE JUSTID")));
        List<?> rooms = list(server.call("XREADGROUP GROUP g c COUNT 200 STREAMS long 0"));
        assertThat(list(list(rooms.getFirst()).getLast()).size()).isEqualTo(200);
    }

    @Test
    @Tag("nightly")
    void loadLimitRollsBackTheTransaction(@TempDir Path folder) throws IOException {
        int events = 1100;
        try (var own = new UncachedHistoryServer(
                folder, "limits.transaction_bytes_max=256mb", "resp.buffers_bytes_max=512mb", "memory.max=1gb")) {
            own.call("SCREATE big MEMORYBYTES 1");
            String value = "v".repeat(64 << 10);
            for (int id = 1; id <= events; id++) {
                own.call("XADD big " + id + " data " + value);
            }
            UncachedHistoryServer.awaitSealed(own.node());
            assertThat(error(exec(own, "INCR n", "XRANGE big - +"))).contains("EXECABORT", "64 MiB");
            assertThat(own.call("GET n")).isNull();
            // Each read misses, and there are more of them than a request has attempts.
            String[] reads = IntStream.rangeClosed(1, 300)
                    .mapToObj(i -> "XRANGE big " + 3 * i + " + COUNT 1")
                    .toArray(String[]::new);
            assertThat(list(exec(own, reads)).stream().filter(reply -> !(reply instanceof List)))
                    .isEmpty();
            assertThat(error(exec(own, "RENAME big b", "XRANGE b - +"))).contains("EXECABORT", "64 MiB");
            assertThat(own.call("XLEN big")).isEqualTo((long) events);
        }
    }

    /** Each retry repeats the earlier reads of the command, so the events are small. */
    @Test
    @Tag("nightly")
    void scriptWaitsForTheDiskOnceOneCommandHasUsedUpItsRetries() throws Exception {
        int reads = 360; // Far more than a request has attempts, because read-ahead can satisfy some reads.
        int eventsPerRead = 70; // More than one block of a history file, so that each read misses.
        String starts = IntStream.range(0, reads)
                .mapToObj(i -> Integer.toString(i * eventsPerRead))
                .collect(Collectors.joining(" "));
        String read = "XREAD COUNT 1 STREAMS " + "long ".repeat(reads) + "r " + starts + " 0";
        String script = "redis.call('INCR', 'n') return #redis.call(unpack({'" + read.replace(" ", "','") + "'}))";
        long blockingLoads = server.node().history().blockingLoads();
        RespClient client = server.connect();
        FutureTask<@Nullable Object> reply = new FutureTask<>(() -> client.call("EVAL", script, "0"));

        // A load is not counted if it ends before the thread waits for it, so the last one, of the room r, hangs.
        try (var _ = server.stall()) {
            server.fill("long", reads * eventsPerRead);
            var _ = Thread.startVirtualThread(reply);
            Eventually.until(() -> reply.isDone() || server.node().history().blockingLoads() > blockingLoads);
        }
        assertThat(reply.get()).isEqualTo(reads + 1L);
        assertThat(server.node().history().blockingLoads()).isGreaterThan(blockingLoads);
    }

    private static String ack(int from) {
        return IntStream.range(from, from + 100)
                .mapToObj(UncachedHistoryServer::id)
                .collect(Collectors.joining(" ", "XACK r g ", ""));
    }

    private static Object batch(int from) {
        return List.of(List.of("r", entries(from, from + 100)));
    }

    private static @Nullable Object execWithoutBlocking(String... commands) throws IOException {
        long before = server.node().history().blockingLoads();
        Object reply = exec(server, commands);
        assertThat(server.node().history().blockingLoads()).isEqualTo(before);
        return reply;
    }

    private static @Nullable Object exec(UncachedHistoryServer target, String... commands) throws IOException {
        RespClient client = target.connect();
        client.call("MULTI");
        for (String command : commands) {
            assertThat(client.call(command.split(" ", -1))).isEqualTo("QUEUED");
        }
        return client.call("EXEC");
    }
}
