package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.protocol.oplog.Incarnations;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.DelayedQuorum;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The versions, ids, receipts and cursors of a restored server have more than 48 bits. */
@Timeout(120)
final class RestoredServerTest {
    @TempDir
    Path folder;

    private TestServer start(String data) throws IOException {
        return TestServer.start(
                "persistence.enabled=true",
                "persistence.dir=" + folder.resolve(data),
                "http.port=0",
                "resp.port=0",
                "replication.port=0");
    }

    /** {@link TestServer#ask} would shorten the cursor. */
    private static String latestCursor(TestServer server) throws IOException, InterruptedException {
        try (TestHttpClient http = new TestHttpClient()) {
            return new ObjectMapper()
                    .readTree(http.send(server.request("/api/v1/changes")).body())
                    .at("/metadata/cursor")
                    .asText();
        }
    }

    @Test
    void wideNumbersSurviveTheLogAndASnapshotAndAreAcceptedAsArguments() throws Exception {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no server bootstraps from restored data");
        start("data").close();
        BackupCreator.create(folder.resolve("data"), new DiskFileStore(), folder.resolve("backup"));
        BackupRestorer.restore(
                folder.resolve("backup"),
                folder.resolve("restored"),
                new DiskFileStore(),
                Clock.systemUTC(),
                new Random(1));
        String cursor;
        long version;
        JsonNode message;
        try (TestServer server = start("restored")) {
            assertThat(server.node().featureLevel().recorded()).isEqualTo(FeatureLevel.MAX);
            cursor = latestCursor(server);
            version = server.ask("PUT /api/v1/kv/lock {\"value\":\"holder\"}")
                    .path("version")
                    .asLong();
            var _ = server.ask("PUT /api/v1/queues/jobs {}");
            var _ = server.ask("POST /api/v1/queues/jobs/messages {\"payload\":\"job\"}");
            message = server.ask("POST /api/v1/queues/jobs/receive {\"consumer\":\"c\"}")
                    .at("/messages/0");
            assertThat(version).isGreaterThan(Incarnations.MIN);
            assertThat(message.path("message_id").asLong()).isGreaterThan(Incarnations.MIN);
        }
        try (TestServer server = start("restored")) {
            JsonNode changes = server.ask("GET /api/v1/changes?match=lock&cursor=" + cursor);
            assertThat(changes.findValuesAsText("sequence")).as("%s", changes).containsExactly(Long.toString(version));
            assertThat(server.redis("SAVE")).isEqualTo("OK");
        }
        try (TestServer server = start("restored")) {
            assertThat(server.client()
                            .kv()
                            .blocking()
                            .getWithVersion("lock")
                            .orElseThrow()
                            .version())
                    .isEqualTo(version);
            assertThat(server.redis("QACK", "jobs", message.path("receipt").asText()))
                    .isEqualTo(1L);
        }
    }
}
