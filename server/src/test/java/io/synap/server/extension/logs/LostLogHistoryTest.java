package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.alerting.rule.AlertService;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogsBudgetTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.lucene.util.IOUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Projects whose history files are lost keep working with the records that they still have. */
class LostLogHistoryTest {
    private static final Duration WAIT = Duration.ofSeconds(10);

    @TempDir
    static Path folder;

    private static LogServerFixture server;
    private static String purgedFile;

    private static LogServerFixture start() {
        return LogServerFixture.start(
                "persistence.enabled=true",
                "persistence.segment_bytes=4mb",
                "persistence.dir=" + folder,
                "logs.index_free_bytes_min=0");
    }

    private static void create(LogServerFixture first, String project) {
        first.post("/api/v1/projects", "{\"id\":\"" + project + "\",\"memory_bytes\":1}")
                .ok();
    }

    /** The rule is evaluated once, so its checkpoint stays before the records. */
    private static void fillBehindAnAlertRule(LogServerFixture first, String project) {
        create(first, project);
        String rules = "/api/v1/projects/" + project + "/alerts/rules";
        first.post(rules, "{\"id\":\"r\",\"type\":\"rate\",\"threshold\":0,\"interval_ms\":3600000}")
                .ok();
        first.extensions().getOrStartRuntime().get(AlertService.class).evaluate(project);
        upload(first, project);
    }

    /** Returns the id of the uploaded file. */
    private static String fill(LogServerFixture first, String project) {
        create(first, project);
        return upload(first, project);
    }

    private static String upload(LogServerFixture first, String project) {
        String file = new SearchFixture(first, project)
                .upload(LogsBudgetTest.lines(150).strip());
        Eventually.until(() -> first.store().rooms(project).records().history().sealedBytes() > 0);
        return file;
    }

    @BeforeAll
    static void loseTheFiles() throws IOException {
        try (LogServerFixture first = start()) {
            fill(first, "indexed");
            fill(first, "remined");
            fill(first, "uploaded");
            fill(first, "alerted");
            fillBehindAnAlertRule(first, "behind");
            purgedFile = fill(first, "purged");
            // Without it, recovery would write the files again.
            first.server().persistence().snapshots().requestSnapshot().join();
        }
        IOUtils.rm(folder.resolve("history"), folder.resolve("log-index"));
        server = start();
    }

    @BeforeEach
    void needsARepair() {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no repair finds that a file is lost");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static SearchFixture ingest(String id, String line) {
        SearchFixture project = new SearchFixture(server, id);
        LogProjectRooms rooms = server.store().rooms(id);
        long before = rooms.checkpoint().lines();
        var _ = server.post(project.path("/files"), line + "\n");
        assertThat(rooms.awaitCheckpoint(each -> each.lines() > before, WAIT).lines())
                .isEqualTo(before + 1);
        return project;
    }

    @Test
    void afterSegmentFilesAreLostNewLogsAreSearchableButResultsAreMarkedPartial() {
        SearchFixture project = ingest("indexed", "afterwards");

        // Each search waits five seconds for the lost records, so both checks use one response.
        LogServerFixture.Answer[] found = new LogServerFixture.Answer[1];
        Eventually.untilAskingRarely(() -> {
            found[0] = project.ask("/search", "q=afterwards");
            return found[0].json().path("data").size() == 1;
        });
        assertThat(found[0].ok().at("/metadata/partial").asBoolean()).isTrue();
    }

    @Test
    void rerunningPatternMiningSkipsRecordsInMissingSegmentFilesAndCountsThemAsFailed() {
        LogProjectRooms rooms = server.store().rooms("remined");
        var _ = server.post("/api/v1/projects/remined/patterns/remine", "");

        ingest("remined", "afterwards");

        var ended = rooms.awaitCheckpoint(each -> each.remineOffset() < 0, WAIT);
        assertThat(ended.remineOffset()).isNegative();
        assertThat(ended.problems()).containsKey(IngestProblem.FAILED.text());
    }

    @Test
    void newAlertRuleCountsTheRecordsAfterMissingSegmentFiles() {
        SearchFixture project = ingest("alerted", "afterwards");
        String rule = """
            {"id":"r","type":"rate","threshold":0,"interval_ms":1000,"filters":{"search":"afterwards"}}\
            """;

        assertThat(server.post(project.path("/alerts/dry-run"), rule).text()).contains("\"partial\":true");
        server.post(project.path("/alerts/rules"), rule).ok();

        Eventually.untilAskingRarely(() -> project.ask("/alerts").text().contains("1 record in 5 min"));
    }

    @Test
    void runningAlertRuleReportsTheRecordsThatItSkips() {
        Eventually.untilAskingRarely(() ->
                server.get("/api/v1/projects/behind/alerts/rules/r").text().contains("has skipped records"));
    }

    @Test
    void hardDeletingAnUploadWithMissingSegmentFilesFailsButIngestContinues() {
        assertThat(server.delete("/api/v1/projects/purged/files/" + purgedFile + "?hard=true")
                        .text())
                .contains("HISTORY_UNREADABLE");

        ingest("purged", "afterwards");
    }

    @Test
    void uploadingExportingAndListingFilesStillWorkAfterSegmentFilesAreLost() {
        SearchFixture project = new SearchFixture(server, "uploaded");

        String file = project.upload("afterwards");
        assertThat(project.ask("/export/jsonl", "from=0", "source=" + file)
                        .text()
                        .lines())
                .singleElement()
                .asString()
                .contains("afterwards");
        assertThat(project.ask("/export/jsonl", "from=" + (System.currentTimeMillis() + 3_600_000))
                        .text())
                .isEmpty();

        JsonNode files = project.ask("/files").ok().path("data");
        assertThat(files).hasSize(2);
        assertThat(files.toString()).containsOnlyOnce("no longer stored");
    }
}
