package io.synap.server.core.tiering;

import static io.synap.server.core.tiering.HistoryServer.EVENTS_PER_MB;
import static io.synap.server.core.tiering.HistoryServer.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.room.BlockingSharedGroup;
import io.synap.client.room.From;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.SharedGroupSettings;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that history frees its space during a shortage, and that doctor locates the events of lost files. */
@Timeout(30)
class HistoryCleanupTest {
    /** More than the events of one file. */
    private static final int EVENTS = 5 * EVENTS_PER_MB;

    @TempDir
    Path data;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void filesOfDeadLettersAreRewrittenAndDeletedOnAFullDisk(boolean isOtherMember) throws IOException {
        try (HistoryServer server = new HistoryServer(data, TestServer.NO_FSYNC_WAIT)) {
            List<Path> files = sealTwoFiles(server);
            BlockingSharedGroup<String> group = rejectEveryHundredth(server);
            if (isOtherMember) {
                server.node().history().setMemberWithFullDisk("other");
            } else {
                fillDisk(server);
            }

            server.redis.call("SCONFIGURE", "r", "MAXLEN", "1");

            Eventually.until(() -> files.stream().noneMatch(Files::exists));
            var _ = group.redrive(List.of(100L));
            assertThat(server.http
                            .post("/api/v1/streams/r/groups/g/receive", "{\"consumer\":\"c\"}")
                            .text())
                    .contains(value(100));
        }
    }

    @Test
    void missingFileDoesNotBlockTheRewriteOfLaterFiles() throws IOException {
        try (HistoryServer server = new HistoryServer(data, TestServer.NO_FSYNC_WAIT)) {
            List<Path> files = sealTwoFiles(server);
            var _ = rejectEveryHundredth(server);
            Files.delete(files.getFirst());
            fillDisk(server);

            server.redis.call("SCONFIGURE", "r", "MAXLEN", "1");

            Eventually.until(() -> server.node().history().sealer().reseals() == 1);
            assertThat(server.store().missingOrDamagedFiles())
                    .map(server.store()::path)
                    .containsExactly(files.getFirst());
        }
    }

    @Test
    void onlySparseFilesAreRewrittenEarlyOnAFullDisk() throws IOException {
        try (HistoryServer server = new HistoryServer(data, TestServer.NO_FSYNC_WAIT)) {
            List<Path> files = sealTwoFiles(server);
            fillDisk(server);

            server.redis.call("XDEL", "r", "0-1");
            for (int number = 270; number < EVENTS; number++) {
                server.redis.call("XDEL", "r", number + "-1");
            }

            Eventually.until(() -> !referencedFiles(server).contains(files.getLast()));
            assertThat(referencedFiles(server)).contains(files.getFirst());
            server.assertHas("r", 1, 270);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{r}copy", "copy"})
    void fileThatACopySharesIsNotRewrittenOnAFullDisk(String copy) throws IOException {
        try (HistoryServer server = new HistoryServer(data, TestServer.NO_FSYNC_WAIT)) {
            List<Path> files = sealTwoFiles(server);
            assertThat(server.redis.call("COPY", "r", copy)).isEqualTo(1L);
            // The copy keeps only the first file.
            for (int number = 100; number < EVENTS; number++) {
                server.redis.call("XDEL", copy, number + "-1");
            }
            server.redis.call("XTRIM", "r", "MINID", "100");
            for (int number = 270; number < EVENTS; number++) {
                server.redis.call("XDEL", "r", number + "-1");
            }

            fillDisk(server);

            // A room's files are rewritten in their order.
            Eventually.until(() -> !referencedFiles(server).contains(files.getLast()));
            assertThat(referencedFiles(server)).hasSize(2).contains(files.getFirst());
        }
    }

    @Test
    void roomThatFillsTheMemoryCanGetHistory() throws IOException {
        try (HistoryServer server = new HistoryServer(
                data, "memory.max=16mb", "memory.messages_percent_max=10", TestServer.NO_FSYNC_WAIT)) {
            int count = 0;
            while (server.append("r", count) instanceof String) {
                count++;
            }

            assertThat(server.redis.call("SCONFIGURE", "r", "MEMORYBYTES", "1")).isEqualTo("EXISTS");

            server.append("r", count, 2 * count);
        }
    }

    @Test
    void doctorNamesTheRoomsAndOffsetsOfLostFiles() throws IOException {
        List<Path> files;
        try (HistoryServer server = new HistoryServer(data, TestServer.NO_FSYNC_WAIT)) {
            files = sealTwoFiles(server);
            var _ = rejectEveryHundredth(server);
            server.redis.call("SAVE");
            server.redis.call("SCONFIGURE", "r", "MAXLEN", Integer.toString(EVENTS - 110));
            assertThat(server.redis.call("RENAME", "r", "orders")).isEqualTo("OK");
        }
        Files.writeString(files.getFirst(), "damaged");
        DataDirectoryDoctor doctor =
                new DataDirectoryDoctor(new DiskFileStore(), Clock.systemUTC(), new SecureRandom());

        Path name = files.getFirst().getFileName();
        assertThat(LostEventLocator.describe(doctor, data, doctor.examine(data)))
                .containsExactly(
                        name + ": room orders, offsets 0 to 100, 2 dead letters",
                        name + ": room orders, offsets 110 to 191, 82 events");
    }

    /** Returns the files in the order of their events. */
    private static List<Path> sealTwoFiles(HistoryServer server) throws IOException {
        server.append("r", 0, EVENTS);
        server.redis.call("SCONFIGURE", "r", "MEMORYBYTES", "1");
        server.awaitMemory("r", 1 << 19);
        List<Path> files = referencedFiles(server);
        assertThat(files).hasSize(2);
        return files;
    }

    /** Returns the largest file first. */
    private static List<Path> referencedFiles(HistoryServer server) {
        return server.node().engine().historyFiles().entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(file -> server.store().path(file.getKey()))
                .toList();
    }

    private static BlockingSharedGroup<String> rejectEveryHundredth(HistoryServer server) {
        BlockingSharedGroup<String> group =
                server.http.client().rooms().group("r", "g").blocking();
        var _ = group.create(From.first(), SharedGroupSettings.unchanged());
        for (int received = 0; received < EVENTS; ) {
            for (GroupDelivery<String> delivery : group.receive("c", 32, Duration.ofSeconds(1))) {
                if (received++ % 100 == 0) {
                    group.reject(delivery, "invalid");
                } else {
                    group.ack(delivery);
                }
            }
        }
        return group;
    }

    private static void fillDisk(HistoryServer server) {
        server.store().setOptions(new HistoryFileStoreOptions(1 << 20, Long.MAX_VALUE / 2));
        Eventually.until(() -> !server.store().hasDiskSpace());
    }
}
