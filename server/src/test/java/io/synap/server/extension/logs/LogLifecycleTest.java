package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.synap.logs.store.LogAnalysisCounters;
import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests when log analysis starts. */
@Timeout(120)
class LogLifecycleTest {
    private static final String LINES = "/api/v1/projects/a/logs";

    @TempDir
    Path folder;

    /** Polls the counters directly, because a command would start log analysis. */
    private static void awaitProcessed(TestServer server, long lines) {
        LogAnalysisCounters counters = server.extensions().counters();
        Eventually.until(() -> counters.processed.sum() == lines);
    }

    private LogServerFixture start(String name, String setting) {
        return LogServerFixture.start("persistence.enabled=true", "persistence.dir=" + folder.resolve(name), setting);
    }

    @Test
    void logAnalysisStartsWithTheServerOnlyIfProjectsExist() {
        try (LogServerFixture first = start("data", "logs.worker_threads=0")) {
            assertThat(first.get("/api/v1/streams").status()).isEqualTo(200);
            assertThat(first.get("/shared/x").code()).isEqualTo("SHARE_NOT_FOUND");
            assertThat(first.extensions().isRuntimeCreated()).isFalse();

            var _ = first.post("/api/v1/projects", "{\"id\":\"a\"}").ok();
            var _ = first.post(LINES, "one\ntwo\n").ok();
        }
        try (LogServerFixture second = start("data", "logs.worker_threads=1")) {
            awaitProcessed(second.server(), 2);
        }
    }

    @Test
    void replicaIsReadOnlyAndProcessesTheBacklogAfterPromotion() throws IOException {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no write waits for replicas");
        try (LogServerFixture primary = start("primary", "logs.worker_threads=0");
                TestServer replica = TestServer.restarting(folder.resolve("replica"), "resp.enabled=false")) {
            int port = primary.get("/api/v1/replication").ok().path("port").asInt();
            var _ = primary.post("/api/v1/projects", "{\"id\":\"a\"}").ok();
            assertThat(primary.post(LINES + "?replicas=1&replicas_timeout_ms=1", "one\n")
                            .code())
                    .isEqualTo("DURABILITY_UNKNOWN");

            var _ = replica.ask("POST /api/v1/replication/follow {\"address\":\"127.0.0.1:" + port + "\"}");
            Eventually.until(() -> replica.ask("GET /api/v1/projects/a").has("id"));
            assertThat(primary.post(LINES + "?replicas=1&replicas_timeout_ms=30000", "two\n")
                            .header("x-synap-replicas"))
                    .isEqualTo("1");
            assertThat(replica.ask("POST " + LINES + " refused").path("code").asText())
                    .isEqualTo("READ_ONLY");
            assertThat(replica.ask("POST /api/v1/projects/a/files refused")
                            .path("code")
                            .asText())
                    .isEqualTo("READ_ONLY");
            assertThat(replica.ask("GET /shared/x").path("code").asText()).isEqualTo("READ_ONLY");

            var _ = replica.ask("POST /api/v1/replication/promote");

            awaitProcessed(replica, 2);
        }
    }

    @Test
    void disabledLogAnalysisReturns501() {
        try (LogServerFixture server = LogServerFixture.start("logs.enabled=false")) {
            assertThat(server.get("/api/v1/projects").toString())
                    .startsWith("501")
                    .contains("logs.enabled");
            assertThat(server.extensions().isRuntimeCreated()).isFalse();
        }
    }
}
