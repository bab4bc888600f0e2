package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The records of a restored project lie on both sides of a gap in the offsets. */
@Timeout(120)
final class RestoredLogsTest {
    /** By then, the position of a record has 19 digits. */
    private static final Clock LATER = Clock.offset(Clock.systemUTC(), Duration.ofDays(20 * 365));

    @TempDir
    Path folder;

    private LogServerFixture start(String data) {
        return LogServerFixture.start(LATER, "persistence.enabled=true", "persistence.dir=" + folder.resolve(data));
    }

    private void restore() throws IOException {
        BackupCreator.create(folder.resolve("data"), new DiskFileStore(), folder.resolve("backup"));
        BackupRestorer.restore(
                folder.resolve("backup"), folder.resolve("restored"), new DiskFileStore(), LATER, new Random(1));
    }

    @Test
    void alertRuleDoesNotTakeTheGapOfARestoreForLostRecords() throws IOException {
        String project;
        try (LogServerFixture original = start("data")) {
            project = original.newProject();
            var _ = original.post(
                            "/api/v1/projects/" + project + "/alerts/rules",
                            "{\"id\":\"any\",\"type\":\"rate\",\"threshold\":0,\"interval_ms\":1000}")
                    .ok();
        }
        restore();

        try (LogServerFixture restored = start("restored")) {
            SearchFixture logs = new SearchFixture(restored, project);
            var _ = logs.upload("order one");
            Eventually.untilAskingRarely(
                    () -> !logs.ask("/alerts").ok().path("data").isEmpty());

            assertThat(restored.get("/metrics").text().lines())
                    .filteredOn(line -> line.matches(".*alert_evaluations.*failed.*"))
                    .singleElement()
                    .asString()
                    .matches(".* 0(\\.0)?");
        }
    }

    @Test
    void searchAndExportCoverTheRecordsBeforeAndAfterARestore() throws IOException {
        String project;
        try (LogServerFixture original = start("data")) {
            SearchFixture logs = SearchFixture.ofNewProject(original);
            project = logs.project();
            var _ = logs.upload("order one");
        }
        restore();

        try (LogServerFixture restored = start("restored")) {
            SearchFixture logs = new SearchFixture(restored, project);
            var _ = logs.upload("order two", "order three");
            var _ = logs.upload("order four");
            var _ = logs.await(4);

            assertThat(logs.bodies("/search", "q=order", "limit=1"))
                    .containsExactlyInAnyOrder("order one", "order two", "order three", "order four");
            assertThat(logs.ask("/export/csv", "columns=body").text().lines())
                    .containsSubsequence("order one", "order two", "order three", "order four");
        }
    }
}
