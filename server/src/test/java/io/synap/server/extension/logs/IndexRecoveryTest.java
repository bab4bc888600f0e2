package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.Trim;
import io.synap.extension.storage.RoomHandle;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.Eventually;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests recovery of the on-disk index after its files or the records are changed externally. */
class IndexRecoveryTest {
    @TempDir
    Path folder;

    private Path index(String data) {
        return folder.resolve(data).resolve("log-index");
    }

    private LogServerFixture start(String data, String freeBytesMin) {
        return LogServerFixture.start(
                "persistence.enabled=true",
                "persistence.segment_bytes=1mb",
                "persistence.dir=" + folder.resolve(data),
                "logs.index_free_bytes_min=" + freeBytesMin);
    }

    private static List<Path> filesOf(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private static List<Path> partitionsOf(Path index) throws IOException {
        try (Stream<Path> files = Files.list(index)) {
            return files.toList();
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (Path file : filesOf(from)) {
            Files.copy(file, to.resolve(file.getFileName()));
        }
    }

    /** Overwrites all but the ends of each segment. */
    private static void damage(Path index) throws IOException {
        for (Path partition : partitionsOf(index)) {
            damageSegments(partition);
        }
    }

    private static void damageSegments(Path partition) throws IOException {
        for (Path file : filesOf(partition)) {
            if (file.toString().endsWith(".cfs")) {
                try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                    byte[] noise = new byte[(int) open.length() - 64];
                    Arrays.fill(noise, (byte) -1);
                    open.seek(48);
                    open.write(noise);
                }
            }
        }
    }

    @Test
    void searchIndexMatchesStoredLogsAfterRestartAndAfterRestoringAnOlderBackup() throws IOException {
        String id;
        try (LogServerFixture server = start("data", "0")) {
            SearchFixture project = SearchFixture.ofNewProject(server);
            id = project.project();
            project.upload("kept");
            assertThat(project.await(1).has("rebuilt_ms")).isFalse();
        }
        copy(folder.resolve("data"), folder.resolve("backup"));
        try (LogServerFixture server = start("data", "0")) {
            SearchFixture project = new SearchFixture(server, id);
            project.upload("lost");
            assertThat(project.await(2).has("rebuilt_ms")).isFalse();
            assertThat(server.store().counters().indexed.sum()).isEqualTo(1);
        }
        // Another record gets the offset of the lost one, while the index cannot write.
        try (LogServerFixture server = start("backup", "64tb")) {
            SearchFixture project = new SearchFixture(server, id);
            project.upload("instead");
            Eventually.untilAskingRarely(
                    () -> project.ask("/search/index").text().contains("paused"));
            JsonNode about = project.ask("/search").ok().path("metadata");
            assertThat(about.path("partial").asBoolean()).isTrue();
            assertThat(about.at("/index/reason").asText()).contains("logs.index_free_bytes_min");
            assertThat(about.at("/index/behind_batches").asInt()).isEqualTo(2);
            assertThat(about.at("/index/behind_ms").asLong()).isPositive();
            Eventually.untilAskingRarely(
                    () -> server.store().counters().indexBehindSeconds.get() > 0);
        }
        Files.move(index("backup"), folder.resolve("unused"));
        for (Path partition : partitionsOf(index("data"))) {
            copy(partition, index("backup").resolve(partition.getFileName()));
        }
        try (LogServerFixture server = start("backup", "0")) {
            SearchFixture project = new SearchFixture(server, id);
            project.await(2);
            assertThat(project.find("lost")).isEmpty();
            assertThat(project.find("kept OR instead")).containsExactly("instead", "kept");
            assertThat(server.store().counters().indexed.sum()).isEqualTo(1);
        }
    }

    @Test
    @Tag("nightly")
    void restoringABackupReindexesOnlyRecordsMissingFromTheSearchIndex() throws IOException {
        String id;
        try (LogServerFixture server = start("data", "0")) {
            SearchFixture project = SearchFixture.ofNewProject(server);
            id = project.project();
            project.upload("expired");
            project.upload("kept");
        }
        copy(folder.resolve("data"), folder.resolve("backup"));
        try (LogServerFixture server = start("data", "0")) {
            SearchFixture project = new SearchFixture(server, id);
            project.await(2);
            RoomHandle records = server.store().rooms(id).records();
            var _ = records.trim(new Trim.BeforeOffset(records.info().firstOffset() + 1));
            project.upload("lost");
            project.await(2);
        }
        Files.move(index("data"), index("backup"));
        try (LogServerFixture server = start("backup", "0")) {
            SearchFixture project = new SearchFixture(server, id);
            project.await(2);
            assertThat(project.find("*")).containsExactly("kept", "expired");
            assertThat(server.store().counters().indexed.sum()).isEqualTo(1);
        }
    }

    @Test
    void wallClockJumpDoesNotTriggerAnIndexRebuild() {
        SteppedClock clock = new SteppedClock();
        try (LogServerFixture server = LogServerFixture.start(clock)) {
            SearchFixture project = SearchFixture.ofNewProject(server);
            project.upload("before");
            project.await(1);
            LogProjectRooms rooms = server.store().rooms(project.project());
            Instant created = rooms.records().info().created();
            clock.advance(Duration.ofHours(1));
            Eventually.untilAskingRarely(() -> rooms.records().info().created().isAfter(created.plusSeconds(1)));
            project.upload("after");
            project.await(2);
            assertThat(server.store().counters().indexed.sum()).isEqualTo(2);

            clock.advance(Duration.ofHours(-1));
            project.upload("after the clock was set back");
            project.await(3);
            for (String route : List.of("/search", "/logs")) {
                assertThat(project.bodies(route, "to=" + (clock.millis() + 60_000)))
                        .containsExactlyInAnyOrder("before", "after the clock was set back");
            }
        }
    }

    @Test
    void corruptOrMissingLogSearchIndexIsRebuiltAfterARestart() throws IOException {
        String id;
        try (LogServerFixture server = start("data", "0")) {
            SearchFixture project = SearchFixture.ofNewProject(server);
            id = project.project();
            project.upload("one line", "another line");
            project.await(2);
        }
        damage(index("data"));
        try (LogServerFixture server = start("data", "0")) {
            SearchFixture project = new SearchFixture(server, id);
            assertThat(project.await(2).path("rebuilt_reason").asText()).contains("damaged");

            damage(index("data"));
            assertThat(project.ask("/search", "q=line")
                            .ok()
                            .at("/metadata/partial")
                            .asBoolean())
                    .isTrue();
            Eventually.untilAskingRarely(
                    () -> server.get("/metrics").text().contains("synap_logs_index_rebuilds_total 2"));
            project.await(2);
            assertThat(project.find("another")).containsExactly("another line");
        }
        Files.move(index("data"), folder.resolve("unused"));
        try (LogServerFixture server = start("data", "0")) {
            assertThat(new SearchFixture(server, id)
                            .await(2)
                            .path("rebuilt_reason")
                            .asText())
                    .contains("missing");
        }
    }
}
