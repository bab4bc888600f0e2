package io.synap.server.core.tiering;

import static io.synap.server.core.tiering.HistoryServer.EVENTS_PER_MB;
import static io.synap.server.core.tiering.HistoryServer.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomSettings;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.NodeHistory;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests rooms with on-disk history at the memory and disk limits. */
@Timeout(120)
class HistoryLimitsTest {
    private static final long MB = 1 << 20;
    private static final String SCRIPT = "return redis.call('XADD', KEYS[1], ARGV[1], 'v', ARGV[2])";

    @TempDir
    Path data;

    @Test
    void fullMemorySpillsStreamEventsToDiskInsteadOfEvictingKeysOrRejectingWrites() throws IOException {
        try (HistoryServer server = new HistoryServer(data, "memory.max=16mb", "memory.policy=allkeys-lru")) {
            var _ = server.redis.call("SET", "key", "kept");
            server.rooms().create("r", RoomSettings.unchanged(), 1L << 30);
            server.append("r", 0, 20 * EVENTS_PER_MB);
            for (int i = 0; i < 10 * EVENTS_PER_MB; i++) {
                assertThat(server.redis.call("SET", "key" + i, value(i))).isEqualTo("OK");
            }

            assertThat(server.node().evictedKeys()).isZero();
            assertThat(server.node().engine().usedBytes()).isLessThan(17 * MB);
            server.assertHas("r", 0, 20 * EVENTS_PER_MB);
        }
    }

    @Test
    void loweredMemoryLimitSpillsStreamEventsToDiskWithoutAWriteAndEvictsNoKey() throws IOException {
        try (HistoryServer server =
                new HistoryServer(data, "memory.max=64mb", "memory.policy=allkeys-lru", TestServer.NO_AUDIT_EVENTS)) {
            var _ = server.redis.call("SETRANGE", "key", "10000000", "x");
            server.rooms().create("r", RoomSettings.unchanged(), 1L << 30);
            server.append("r", 0, 12 * EVENTS_PER_MB);

            assertThat(server.redis.call("CONFIG", "SET", "maxmemory", "16mb")).isEqualTo("OK");

            Eventually.until(() -> !server.node().budget().exceedsMax());
            assertThat(server.node().evictedKeys()).isZero();
            server.assertHas("r", 0, 12 * EVENTS_PER_MB);
        }
    }

    /** A reply shares a large event that is in memory, but needs a copy of a sealed one. */
    @Test
    void xrangeOfLargeOnDiskEventsFailsIfReplyExceedsOutputBufferLimit() throws IOException {
        try (HistoryServer server =
                new HistoryServer(data, "resp.output_buffer_bytes_max=1mb", "resp.output_wait_bytes=512kb")) {
            server.rooms().create("r", RoomSettings.unchanged(), 1);
            for (int i = 1; i <= 40; i++) {
                var _ = server.redis.call("XADD", "r", i + "-1", "v", value(i).repeat(10));
            }
            server.awaitMemory("r", MB / 2);

            Object all = server.redis.call("XRANGE", "r", "-", "+");

            assertThat(all instanceof List).as("a reply of 6 MB").isFalse();
            assertThat(String.valueOf(all)).contains("resp.output_buffer_bytes_max");
            assertThat(server.redis.call("XRANGE", "r", "2", "2"))
                    .isEqualTo(List.of(List.of("2-1", List.of("v", value(2).repeat(10)))));
        }
    }

    @Test
    void appendsViaScriptTransactionOrTopicSpillToDiskWhenMemoryIsFull() throws IOException {
        try (HistoryServer server = new HistoryServer(data, "memory.max=16mb", "memory.messages_percent_max=10")) {
            server.rooms().create("r", RoomSettings.unchanged(), 1L << 30);
            var topics = server.http.client().topics().blocking();
            topics.create("t", 2, RoomSettings.unchanged(), 1L << 30);
            int each = 3 * EVENTS_PER_MB;

            for (int i = 0; i < each; i++) {
                assertThat(server.redis.call("EVAL", SCRIPT, "1", "r", i + "-1", value(i)))
                        .isEqualTo(i + "-1");
            }
            for (int i = each; i < 2 * each; i++) {
                var _ = server.redis.call("MULTI");
                var _ = server.append("r", i);
                assertThat(server.redis.call("EXEC")).isEqualTo(List.of(i + "-1"));
            }
            for (int i = 0; i < each; i++) {
                var _ = topics.publish("t", NewEvent.of(value(i)));
            }

            assertThat(server.node().engine().nonKeyBytes()).isLessThan(2 * MB);
            assertThat(server.http.get("/api/v1/topics/t").ok().findValues("sealed_bytes"))
                    .hasSize(2)
                    .anyMatch(bytes -> bytes.asLong() > 0);
            server.assertHas("r", 0, 2 * each);
        }
    }

    /**
     * The first case reaches the sealing lag limit, the second the memory limit. Each writer thread stores one run
     * before it hangs.
     */
    @ParameterizedTest
    @CsvSource({"1, 64mb", "1000000000, 16mb"})
    void streamAppendsBlockWhileSpillingToDiskIsStalled(long memoryBytes, String memoryMax) throws Exception {
        try (HistoryServer server =
                new HistoryServer(data, "memory.max=" + memoryMax, "persistence.history.read_timeout_millis=600000")) {
            server.rooms().create("r", RoomSettings.unchanged(), memoryBytes);
            CompletableFuture<Void> disk = new CompletableFuture<>();
            server.store().addWriteProgressListener(disk::join);
            FutureTask<Boolean> appends = new FutureTask<>(() -> {
                for (int i = 0; i < 48 * EVENTS_PER_MB; i++) {
                    assertThat(server.redis.call("XADD", "r", "*", "v", value(i)))
                            .isInstanceOf(String.class);
                }
                return true;
            });
            Thread.ofPlatform().start(appends);

            try {
                NodeHistory history = server.node().history();
                Eventually.until(() -> appends.isDone() || (!history.canSeal() && history.throttledWriteCount() > 1));
                assertThat(appends).isNotDone();
                assertThat(server.store().unwrittenBytes()).isLessThan(17 * MB);
            } finally {
                disk.complete(null);
            }

            assertThat(appends.get()).isTrue();
            assertThat(server.redis.call("XLEN", "r")).isEqualTo(48L * EVENTS_PER_MB);
        }
    }

    @Test
    @Tag("nightly")
    void transactionsStayAtomicWhileSpillingToDiskIsStalled() throws Exception {
        try (HistoryServer server =
                new HistoryServer(data, "memory.max=16mb", "persistence.history.read_timeout_millis=600000")) {
            server.rooms().create("r", RoomSettings.unchanged(), 1L << 30);
            NodeHistory history = server.node().history();
            CompletableFuture<Void> disk = new CompletableFuture<>();
            server.store().addWriteProgressListener(disk::join);
            FutureTask<Boolean> transactions = new FutureTask<>(() -> {
                for (int i = 0; !disk.isDone(); i++) {
                    server.redis.call("MULTI");
                    server.redis.call("XADD", "r", "*", "v", value(i));
                    server.redis.call("DEL", "pending");
                    assertThat(server.redis.call("EXEC")).asString().matches("\\[\\d+-\\d+, 0]");
                }
                return true;
            });
            Thread.ofPlatform().start(transactions);

            try {
                Eventually.until(
                        () -> transactions.isDone() || (!history.canSeal() && history.throttledWriteCount() > 1));
            } finally {
                disk.complete(null);
            }

            assertThat(transactions.get()).isTrue();
        }
    }

    @Test
    @Tag("nightly")
    void scriptPublishesOnlyOnceEvenIfItsLaterXaddMustWaitForTheDisk() throws Exception {
        try (HistoryServer server =
                        new HistoryServer(data, "memory.max=16mb", "persistence.history.read_timeout_millis=600000");
                RespClient subscriber = new RespClient(server.http.server().respPort());
                RespClient scripts = new RespClient(server.http.server().respPort())) {
            server.rooms().create("r", RoomSettings.unchanged(), 1L << 30);
            // The first script of a process is slow, and yields.
            scripts.call("EVAL", "redis.call('PUBLISH', 'news', 'first') " + SCRIPT, "1", "r", "*", "v");
            subscriber.call("SUBSCRIBE", "news");
            NodeHistory history = server.node().history();
            CompletableFuture<Void> disk = new CompletableFuture<>();
            server.store().addWriteProgressListener(disk::join);
            FutureTask<Boolean> appends = new FutureTask<>(() -> {
                while (!disk.isDone()) {
                    server.redis.call("XADD", "r", "*", "v", value(0));
                }
                return true;
            });
            Thread.ofPlatform().start(appends);

            try {
                Eventually.until(() -> !history.canSeal() && history.throttledWriteCount() > 1);
                scripts.send(
                        "EVAL", "redis.call('PUBLISH', 'news', 'once') " + SCRIPT, "1", "r", "*", value(0).repeat(32));
                scripts.flush();
                assertThat(subscriber.receive()).asString().contains("once");
            } finally {
                disk.complete(null);
            }

            assertThat(scripts.receive()).isInstanceOf(String.class);
            scripts.call("PUBLISH", "news", "end");
            assertThat(subscriber.receive()).asString().contains("end");
            assertThat(appends.get()).isTrue();
        }
    }

    @Test
    @Timeout(30)
    void writesTimeOutWithOomWhenTheDiskHangs() throws IOException {
        try (HistoryServer server = new HistoryServer(
                data,
                "memory.max=16mb",
                "memory.policy=noeviction",
                "persistence.history.read_timeout_millis=1",
                TestServer.NO_FSYNC_WAIT)) {
            server.rooms().create("r", RoomSettings.unchanged(), 1L << 30);
            CompletableFuture<Void> disk = new CompletableFuture<>();
            server.store().addWriteProgressListener(disk::join);
            int count = 0;
            try {
                Object reply = server.append("r", count);
                while (reply instanceof String) {
                    reply = server.append("r", ++count);
                }
                assertThat(reply).asString().contains("HISTORYUNAVAILABLE", "read_timeout_millis");
                int key = 0;
                do {
                    reply = server.redis.call("SET", "key" + key++, value(0));
                } while ("OK".equals(reply));
                assertThat(reply).asString().contains("OOM");
            } finally {
                disk.complete(null);
            }

            Eventually.until(() -> server.store().unwrittenBytes() == 0);
            server.append("r", count, count + 1);
            assertThat(server.redis.call("XLEN", "r")).isEqualTo(count + 1L);
        }
    }

    @Test
    void lowDiskSpaceRejectsOnlyAppendsToStreamsThatSpillToDisk() throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            server.rooms().create("r", RoomSettings.unchanged(), 1);
            server.http.client().topics().blocking().create("t", 1, RoomSettings.unchanged(), 1);
            server.append("r", 0, EVENTS_PER_MB);
            server.awaitMemory("r", MB / 2);
        }
        try (HistoryServer server = new HistoryServer(data, "persistence.history.disk_reserve_bytes=64tb")) {
            Eventually.until(() -> !server.store().hasDiskSpace());

            assertThat(server.append("r", EVENTS_PER_MB)).asString().contains("MISCONF", "disk_reserve_bytes");
            assertThat(server.http
                            .post("/api/v1/topics/t/events", "{\"event\":\"e\",\"data\":1}")
                            .code())
                    .isEqualTo("DISK_FULL");
            assertThat(server.http.get("/metrics").text()).contains("synap_history_disk_full 1");
            server.append("plain", 0, 2);
            assertThat(server.redis.call("SET", "key", "value")).isEqualTo("OK");
            assertTransactionsRemoveNothingAfterARefusedAppend(server);
            assertThat(server.redis.call("XTRIM", "r", "MINID", "10-1")).isEqualTo(10L);

            server.store().setOptions(HistoryFileStoreOptions.defaults());
            Eventually.until(() -> server.store().hasDiskSpace());
            server.append("r", EVENTS_PER_MB, 2 * EVENTS_PER_MB);
            server.assertHas("r", 10, 2 * EVENTS_PER_MB);
        }
    }

    private static void assertTransactionsRemoveNothingAfterARefusedAppend(HistoryServer server) throws IOException {
        server.redis.call("RPUSH", "pending", "one", "two");
        server.redis.call("MULTI");
        server.redis.call("XADD", "r", "*", "job", "one");
        server.redis.call("LPOP", "pending");
        assertThat(server.redis.call("EXEC")).asString().contains("disk_reserve_bytes");
        assertThat(server.http.post("/api/v1/transactions", """
            {"commands": [{"command": "stream.publish", "payload": {"room": "r", "event": "job", "data": "two"}},
                          {"command": "list.lpop", "payload": {"key": "pending"}}]}\
            """).text()).contains("disk_reserve_bytes");
        assertThat(server.redis.call("LLEN", "pending")).isEqualTo(2L);
    }

    @Test
    void logStreamWithTieredStorageSpillsToDiskInsteadOfBeingTrimmedAtItsMemoryBudget() throws IOException {
        try (HistoryServer server = new HistoryServer(data, "logs.stored_bytes_max=4mb")) {
            String room = "{logs}:records:shop";
            server.rooms().create(room, RoomSettings.unchanged().keepBytes(1L << 30), 1L << 30);

            server.append(room, 0, 8 * EVENTS_PER_MB);

            assertThat(server.node().budget().extensions().evictions()).isZero();
            assertThat(server.node().budget().extensions().usedBytes(server.node()))
                    .isLessThan(4 * MB);
            server.assertHas(room, 0, 8 * EVENTS_PER_MB);
        }
    }
}
