package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.extension.columns.ColumnBatch;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.store.LogHistoryQuota;
import io.synap.logs.store.LogProjectRooms;
import io.synap.monitoring.request.RequestRecordStore;
import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogsBudgetTest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogHistoryTest {
    private static final String PROJECTS = "/api/v1/projects";
    private static final String SHOP = PROJECTS + "/shop";

    @TempDir
    Path folder;

    private LogServerFixture start(String... sets) {
        return LogServerFixture.start(Stream.concat(
                        Stream.of(
                                "persistence.enabled=true",
                                "persistence.segment_bytes=4mb",
                                "persistence.dir=" + folder),
                        Stream.of(sets))
                .toArray(String[]::new));
    }

    /** A batch has 15 lines, and counts 64 KB in its room. */
    private static String upload(LogServerFixture server, String project, int lines) {
        JsonNode file = server.post(project + "/files?wait=true", LogsBudgetTest.lines(lines))
                .ok();
        assertThat(file.path("status").asText()).isEqualTo("completed");
        return file.path("id").asText();
    }

    private static void sendRequests(LogServerFixture server, int count) {
        long now = System.currentTimeMillis();
        new RequestRecordStore(server.store(), "shop")
                .append(IntStream.range(0, count)
                        .mapToObj(i -> HttpRequestRecord.of(now, "GET", "/a", 200, i % 7))
                        .toList());
    }

    private static JsonNode stored(LogServerFixture server, String project) {
        return server.get(project + "/streaming/stats").ok().path("records");
    }

    private static long exportedRecords(LogServerFixture server) {
        return server.get(SHOP + "/export/jsonl?from=0").text().lines().count();
    }

    private static List<Boolean> formats(RoomHandle room) {
        return room.events(From.first())
                .map(event -> ColumnBatch.isColumnar(event.value()))
                .distinct()
                .toList();
    }

    @Test
    @Tag("nightly")
    void uploadedLogFileLargerThanTheMemoryBudgetSurvivesARestartAndCanBeDeleted() {
        String[] budget = {"logs.stored_bytes_max=8mb"};
        String file;
        try (LogServerFixture server = start(budget)) {
            JsonNode project = server.post(PROJECTS, "{\"id\":\"shop\"}").ok();
            assertThat(project.path("memory_bytes").asLong()).isEqualTo(1 << 20);
            assertThat(project.path("retention_bytes").asLong()).isZero();
            file = upload(server, SHOP, 1500);
            upload(server, SHOP, 10);
            Eventually.until(() -> stored(server, SHOP).path("sealed_bytes").asLong() > 2 << 20);
        }
        try (LogServerFixture server = start(budget)) {
            JsonNode analysis = server.post(SHOP + "/analyses", "{\"wait\":true,\"file\":\"" + file + "\"}")
                    .ok();
            Eventually.untilAskingRarely(
                    () -> server.get(SHOP + "/analyses/" + analysis.path("id").asText())
                                    .ok()
                                    .path("records")
                                    .asLong()
                            == 1500);
            assertThat(exportedRecords(server)).isEqualTo(1510);

            server.removeFile(SHOP + "/files/" + file);
            Eventually.untilAskingRarely(
                    () -> stored(server, SHOP).path("bytes").asLong() < 100_000);
            assertThat(exportedRecords(server)).isEqualTo(10);
        }
    }

    @Test
    void filteredScanSkipsOnDiskBatchesThatCannotMatchTheFilter() {
        try (LogServerFixture server = start()) {
            server.post(PROJECTS, "{\"id\":\"shop\",\"memory_bytes\":262144}").ok();
            upload(server, SHOP, 600);
            String last = upload(server, SHOP, 2);
            Eventually.until(() -> stored(server, SHOP).has("sealed_bytes"));
            Instant later = Instant.now().plus(Duration.ofHours(1));
            ObjectNode fromLater = SnakeCaseJson.object().put("from", later.toEpochMilli());

            assertThat(scan(server, SnakeCaseJson.object().put("source", last))).isEqualTo(new Scan(2, 1));
            assertThat(scan(server, fromLater)).isEqualTo(new Scan(0, 0));
            assertThat(scan(server, SnakeCaseJson.object().put("from", System.currentTimeMillis() - 600_000))
                            .records())
                    .isEqualTo(602);

            server.post(SHOP + "/files?wait=true", later.plusSeconds(1) + " INFO ahead of its receipt\n")
                    .ok();
            assertThat(scan(server, fromLater).records()).isEqualTo(1);

            // An earlier purge in the range of an export is no loss.
            String purged = upload(server, SHOP, 1);
            upload(server, SHOP, 1);
            server.removeFile(SHOP + "/files/" + purged);
            assertThat(server.get(SHOP + "/export/jsonl?from=0&source=" + last)
                            .text()
                            .lines())
                    .hasSize(2);
        }
    }

    private record Scan(int records, int batches) {}

    private static Scan scan(LogServerFixture server, ObjectNode filters) {
        FilteredLogScan scan = new FilteredLogScan(server.store(), "shop", filters);
        int[] counts = new int[4];
        scan.forEach(_ -> counts[0]++, _ -> ++counts[1] > 0);
        scan.forEachNewestFirst(_ -> counts[2]++, _ -> ++counts[3] > 0);
        assertThat(new Scan(counts[2], counts[3])).isEqualTo(new Scan(counts[0], counts[1]));
        return new Scan(counts[0], counts[1]);
    }

    @Test
    void uploadGetsHttp507WhenMemoryBudgetIsFullAndNoProjectIsLargeEnoughToSpillToDisk() {
        try (LogServerFixture server = start("logs.stored_bytes_max=4mb")) {
            List<String> projects =
                    Stream.generate(server::newProject).limit(24).toList();

            List<Integer> statuses = projects.stream()
                    .map(id -> server.post(PROJECTS + "/" + id + "/files?wait=true", LogsBudgetTest.lines(45))
                            .status())
                    .toList();

            assertThat(statuses.getFirst()).isLessThan(300);
            assertThat(statuses.getLast()).isEqualTo(507);
        }
    }

    @Test
    void projectCreationRejectedForLackOfStorageLeavesNoOrphanedStream() {
        try (LogServerFixture server = LogServerFixture.start("logs.stored_bytes_max=4mb")) {
            String refused = IntStream.range(0, 1000)
                    .mapToObj(i -> "p" + i)
                    .filter(id ->
                            server.post(PROJECTS, "{\"id\":\"" + id + "\"}").status() == 507)
                    .skip(1)
                    .findFirst()
                    .orElseThrow();

            assertThat(new LogProjectRooms(server.client(), refused).records().infoIfExists())
                    .isEmpty();
        }
    }

    @Test
    void inMemoryProjectStoresRowsUntilDiskTieringIsEnabled() {
        try (LogServerFixture server = start("logs.history_memory_bytes=0")) {
            server.post(PROJECTS, "{\"id\":\"shop\"}").ok();
        }
        try (LogServerFixture server = start()) {
            LogProjectRooms rooms = server.store().rooms("shop");
            RoomHandle requests = rooms.room(LogProjectRooms.REQUESTS + "shop");
            JsonNode renamed = server.send("PUT", SHOP, "{\"name\":\"Shop\"}").ok();
            upload(server, SHOP, 3);
            sendRequests(server, 100);
            assertThat(renamed.has("memory_bytes")).isFalse();
            assertThat(renamed.path("retention_bytes").asLong()).isPositive();

            server.send("PUT", SHOP, "{\"memory_bytes\":1048576}").ok();
            upload(server, SHOP, 4);
            sendRequests(server, 200);

            assertThat(formats(rooms.records())).containsExactly(false, true);
            assertThat(formats(requests)).containsExactly(false, true);
            assertThat(exportedRecords(server)).isEqualTo(7);
            assertThat(server.get("/api/v1/monitor/requests?project=shop&limit=1000")
                            .ok()
                            .path("data"))
                    .hasSize(300);

            server.send("PUT", SHOP, "{\"memory_bytes\":0}").ok();
            assertThat(List.of(rooms.records(), requests))
                    .allMatch(room -> room.history().memoryBytesMax() == 0);
        }
    }

    @Test
    void exceedingDiskQuotaTrimsLogsOfTheLargestProjectAndReportsTheEviction() {
        try (LogServerFixture server = start("logs.history_bytes_max=1mb");
                LogHistoryQuota quota = new LogHistoryQuota(server.store())) {
            String small = PROJECTS + "/" + server.newProject();
            String inMemory = PROJECTS + "/memory";
            server.post(PROJECTS, "{\"id\":\"memory\",\"memory_bytes\":0}").ok();
            server.post(PROJECTS, "{\"id\":\"shop\"}").ok();
            upload(server, small, 100);
            upload(server, inMemory, 300);
            String file = upload(server, SHOP, 600);

            quota.enforce();

            assertThat(stored(server, SHOP).path("bytes").asLong()
                            + stored(server, small).path("bytes").asLong())
                    .isBetween(900_000L, 1L << 20);
            Eventually.until(() -> server.get(SHOP).ok().has("evicted_ms"));
            assertThat(server.get(SHOP + "/files/" + file).text()).contains("logs.history_bytes_max");
            assertThat(List.of(small, inMemory))
                    .noneMatch(project -> server.get(project).ok().has("evicted_ms"));
        }
    }

    @Test
    void creatingAProjectThatSpillsLogsToDiskFailsWhenPersistenceIsDisabled() {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority every server has a log");
        LogServerFixture server = LogServerFixture.shared();
        String id = LogServerFixture.newId();

        assertThat(server.get(PROJECTS + "/" + server.newProject()).ok().has("memory_bytes"))
                .isFalse();
        assertThat(server.post(PROJECTS, "{\"id\":\"" + id + "\",\"memory_bytes\":1048576}")
                        .text())
                .contains("persistence");
        assertThat(server.get(PROJECTS + "/" + id).status()).isEqualTo(404);
        assertThat(new LogProjectRooms(server.client(), id).state().infoIfExists())
                .isEmpty();
    }
}
