package io.synap.server.core.tiering;

import static io.synap.server.core.tiering.HistoryServer.EVENTS_PER_MB;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.RoomHistory;
import io.synap.client.room.RoomSettings;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The setting {@code memory_bytes} on a whole server. */
@Timeout(120)
class HistorySettingTest {
    private static final long MB = 1 << 20;
    private static final String ROOM = "/api/v1/streams/r";

    @TempDir
    Path data;

    @Test
    void streamSpillsEventsToDiskAboveItsMemoryLimitAndHonorsChangesOfThatLimit() throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            server.rooms().create("r", RoomSettings.unchanged(), 4 * MB);
            server.append("r", 0, 12 * EVENTS_PER_MB);
            server.awaitMemory("r", 4 * MB);
            assertThat(server.rooms().history("r").memoryBytes()).isGreaterThan(MB);
        }
        try (HistoryServer server = new HistoryServer(data)) {
            assertThat(server.rooms().history("r").memoryBytesMax()).isEqualTo(4 * MB);
            assertThat(server.redis.call("SCONFIGURE", "r", "memorybytes", "1000"))
                    .isEqualTo("EXISTS");
            server.awaitMemory("r", MB / 2);
            assertThat(server.node().engine().usedBytes()).isLessThan(2 * MB);
            assertThat((Long) server.redis.call("MEMORY", "USAGE", "r")).isLessThan(MB);
            assertThat(server.http
                            .get("/metrics")
                            .text()
                            .lines()
                            .filter(line -> line.matches("synap_(history|stream)_.*bytes.*|synap_history_disk_full.*")))
                    .anyMatch(line -> line.matches("synap_stream_sealed_bytes\\S+ [1-9].*"))
                    .anyMatch(line -> line.matches("synap_history_disk_bytes [1-9].*"))
                    .contains("synap_history_disk_full 0.0");
            assertThat(server.redis.call("INFO", "persistence")).asString().containsPattern("sealed_files:[1-9]");

            JsonNode removed = server.http
                    .send("PUT", ROOM, "{\"retention\":{\"memory_bytes\":null}}")
                    .ok();
            server.append("r", 12 * EVENTS_PER_MB, 14 * EVENTS_PER_MB);

            RoomHistory history = server.rooms().history("r");
            assertThat(history.memoryBytesMax()).isZero();
            assertThat(history.sealedBytes())
                    .isEqualTo(removed.get("sealed_bytes").asLong());
            server.assertHas("r", 0, 14 * EVENTS_PER_MB);
        }
    }

    @Test
    void roomWithZeroMemoryBytesHasNoHistorySettings() throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            JsonNode plain = server.http
                    .send("PUT", ROOM, "{\"retention\":{\"memory_bytes\":0}}")
                    .ok();
            assertThat(plain.toString()).doesNotContain("memory_bytes", "sealed_bytes");
        }
    }

    @Test
    @Tag("nightly")
    void serverSettingLetsManySmallRoomsExceedTheMemory() throws IOException {
        int rooms = 400;
        try (HistoryServer server =
                new HistoryServer(data, "memory.max=16mb", "persistence.history.room_memory_bytes=1mb")) {
            for (int number = 0; number < 6; number++) {
                for (int room = 0; room < rooms; room++) {
                    server.append("r" + room, number, number + 1);
                }
            }
        }
        try (HistoryServer server = new HistoryServer(data)) {
            for (int room = 0; room < rooms; room++) {
                server.assertHas("r" + room, 0, 6);
            }
        }
    }

    @Test
    @Tag("nightly")
    void roomsWithOneHugeEventEachExceedTheMemory() throws IOException {
        String value = "x".repeat(4 << 20);
        try (HistoryServer server = new HistoryServer(
                data, "memory.max=16mb", "limits.message_bytes_max=5mb", "persistence.history.room_memory_bytes=1mb")) {
            for (int room = 0; room < 6; room++) {
                assertThat(server.redis.call("XADD", "r" + room, "1-1", "v", value))
                        .isEqualTo("1-1");
            }
            for (int room = 0; room < 6; room++) {
                String reply = String.valueOf(server.redis.call("XRANGE", "r" + room, "-", "+"));
                assertThat(reply.contains(value)).as("%.200s", reply).isTrue();
            }
        }
    }

    @Test
    void serverSettingSealsExistingRoomsUnlessTheyAreCompactedOrHaveTheirOwnLimit() throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            server.rooms().create("{r}compacted", RoomSettings.unchanged().compactByKey(true));
            server.rooms().create("{r}own", RoomSettings.unchanged(), 4 * MB);
            // In the same shard, the larger rooms would be sealed first.
            server.append("{r}compacted", 0, 2 * EVENTS_PER_MB);
            server.append("{r}own", 0, 2 * EVENTS_PER_MB);
            server.append("r", 0, EVENTS_PER_MB);

            assertThat(server.redis.call("CONFIG", "SET", "persistence.history.room_memory_bytes", "1"))
                    .isEqualTo("OK");

            Eventually.until(() -> server.rooms().history("r").sealedBytes() > 0);
            assertThat(server.rooms().history("{r}compacted").sealedBytes()).isZero();
            assertThat(server.rooms().history("{r}own").sealedBytes()).isZero();
            String compaction = "{\"compaction\":\"key\"}";
            assertThat(server.http.send("PUT", ROOM, compaction).text()).contains("sealed events cannot be compacted");
            var _ = server.redis.call("XTRIM", "r", "MAXLEN", "0");
            var _ = server.http.send("PUT", ROOM, compaction).ok();
        }
    }

    @Test
    void invalidTieredStorageSettingsAreRejectedWithoutEffect() throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            String both = "{\"retention\":{\"memory_bytes\":5},\"compaction\":\"key\"}";
            assertThat(server.http.send("PUT", ROOM, both).text()).contains("exclude each other");
            assertThat(server.http.post("/api/v1/topics/t", both).text()).contains("exclude each other");
            assertThat(server.redis.call("SCREATE", "r", "MEMORYBYTES", "-1"))
                    .asString()
                    .contains("at least 0");
            assertThat(server.redis.call("SCREATE", "r", "MEMORYBYTES"))
                    .asString()
                    .contains("syntax");
            assertThat(server.redis.call("SCONFIGURE", "r", "MEMORY", "1"))
                    .asString()
                    .contains("syntax");
            assertThat(server.redis.call("EXISTS", "r")).isEqualTo(0L);

            server.rooms().create("compacted", RoomSettings.unchanged().compactByKey(true));
            assertThat(server.redis.call("SCONFIGURE", "compacted", "MEMORYBYTES", "5"))
                    .asString()
                    .contains("exclude each other");
            var _ = server.redis.call(
                    "SCREATE", "r", "MAXLEN", "1", "MAXBYTES", "2", "MAXAGE", "3", "MEMORYBYTES", "4");
            assertThat(server.http.send("PUT", ROOM, "{\"compaction\":\"key\"}").text())
                    .contains("exclude each other");
            assertThat(server.http.get(ROOM).ok().get("retention"))
                    .hasToString("{\"count\":1,\"bytes\":2,\"age_ms\":3,\"memory_bytes\":4}");
        }
    }

    @Test
    void spillingStreamToDiskIsRejectedWhenPersistenceIsDisabled() {
        Assumptions.assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority every server has a log");
        for (String path : List.of("/stream/no-disk", "/api/v1/topics/no-disk")) {
            assertThat(LogServerFixture.shared()
                            .post(path, "{\"retention\":{\"memory_bytes\":5}}")
                            .text())
                    .contains("NOT_SUPPORTED", "persistence.enabled");
        }
    }

    @Test
    void execSucceedsEvenIfWatchedStreamInNonDefaultDatabaseWasSpilledToDisk() throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            var _ = server.redis.call("SELECT", "3");
            server.append("r", 0, EVENTS_PER_MB);
            server.store().setOptions(new HistoryFileStoreOptions(MB, Long.MAX_VALUE / 2));
            Eventually.until(() -> !server.store().hasDiskSpace());
            var _ = server.redis.call("SCONFIGURE", "r", "MEMORYBYTES", "1");
            var _ = server.redis.call("WATCH", "r");

            server.store().setOptions(HistoryFileStoreOptions.defaults());
            Eventually.until(() -> server.node().history().sealer().seals() > 0);

            var _ = server.redis.call("MULTI");
            var _ = server.redis.call("XLEN", "r");
            assertThat(server.redis.call("EXEC")).isEqualTo(List.of((long) EVENTS_PER_MB));
            server.assertHas("r", 0, EVENTS_PER_MB);
        }
    }

    /** The name must not change, because a backup contains the file only under that name. */
    @Test
    void streamIsReadableAgainAfterItsMissingSegmentFileIsRestoredFromBackup(@TempDir Path backup) throws IOException {
        Assumptions.assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no repair finds that a file is lost");
        try (HistoryServer server = new HistoryServer(data)) {
            server.append("r", 0, EVENTS_PER_MB);
            var _ = server.redis.call("SCONFIGURE", "r", "MEMORYBYTES", "1");
            server.awaitMemory("r", MB / 2);
            Path file = server.store()
                    .path(server.node()
                            .engine()
                            .historyFiles()
                            .keySet()
                            .iterator()
                            .next());
            Files.move(file, backup.resolve("file"));
            assertThat(server.redis.call("XDEL", "r", "0-1")).isEqualTo(1L);

            try (var _ = new SealingThread(server.node(), server.store(), -1000)) {
                Eventually.until(() -> !server.store().missingOrDamagedFiles().isEmpty());
            }

            // The writer releases the content shortly after the file is durable.
            Eventually.holds(() -> server.redis.call("XRANGE", "r", "1", "1") instanceof RespClient.ErrorReply);
            assertThat(server.redis.call("XRANGE", "r", "1", "1"))
                    .asString()
                    .contains("history/" + file.getFileName())
                    .doesNotContain(data.toString());
            Files.move(backup.resolve("file"), file);
            server.assertHas("r", 1, EVENTS_PER_MB);
        }
    }

    @Test
    void onDiskStreamSegmentIsCompactedAfterXdel() throws IOException {
        try (HistoryServer server = new HistoryServer(data)) {
            server.rooms().create("r", RoomSettings.unchanged(), 1);
            server.append("r", 0, EVENTS_PER_MB);
            server.awaitMemory("r", MB / 2);
            var before = server.node().engine().historyFiles().keySet();
            assertThat(server.redis.call("XDEL", "r", "0-1")).isEqualTo(1L);

            try (var _ = new SealingThread(server.node(), server.store(), -1000)) {
                Eventually.until(() -> server.node().history().sealer().reseals() == 1);
            }

            assertThat(server.node().engine().historyFiles().keySet().containsAll(before))
                    .isFalse();
            server.assertHas("r", 1, EVENTS_PER_MB);
        }
    }
}
