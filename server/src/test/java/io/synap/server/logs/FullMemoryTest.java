package io.synap.server.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.analysis.LogAnalysis;
import io.synap.analysis.job.Jobs;
import io.synap.server.Eventually;
import io.synap.server.lifecycle.TestServer;
import io.synap.server.limit.Limit;
import org.junit.jupiter.api.Test;

class FullMemoryTest {
    @Test
    void aJobOfTheServerWaitsForMemoryAndKeepsItsAttempts() {
        try (LogServer server = LogServer.start("memory.max=16mb")) {
            Jobs service = TestServer.logs(server.server()).analysis().jobs();
            service.stop();
            String type = "/api/v1/jobs/HEALTH_CHECK";
            String id = server.post(type + "/run", "").ok().path("id").asText();
            fill(server);

            service.start();
            Eventually.untilAskingRarely(() -> server.client()
                            .queues()
                            .blocking()
                            .stats("{logs}:jobs:HEALTH_CHECK")
                            .counts()
                            .delivered()
                    > 0);
            long refusals = refusals();
            Eventually.untilAskingRarely(() -> refusals() > refusals);
            assertThat(server.delete("/api/v1/kv/0").status()).isEqualTo(204);

            Eventually.untilAskingRarely(
                    () -> server.get("/api/v1/jobs/runs/" + id).text().contains("completed"));
            JsonNode run = server.get("/api/v1/jobs/runs/" + id).ok();
            assertThat(run.path("attempts").asInt()).isEqualTo(1);
        }
    }

    @Test
    void aChannelWithoutItsQueuePreventsNeitherTheStartNorItsDeletion() {
        try (LogServer server = LogServer.start("memory.max=16mb")) {
            String channels = "/api/v1/projects/shop/alerts/channels";
            server.post("/api/v1/projects", "{\"id\":\"shop\"}").ok();
            server.post(channels, "{\"id\":\"ops\",\"type\":\"room\",\"room\":\"alerts\"}")
                    .ok();
            LogAnalysis analysis = TestServer.logs(server.server()).analysis();
            analysis.stop();
            server.client().queues().blocking().forceDelete("{logs}:notifications:shop:ops");
            fill(server);

            analysis.start();

            assertThat(server.delete(channels + "/ops").ok().path("deleted").asBoolean())
                    .isTrue();
        }
    }

    private static void fill(LogServer server) {
        int keys = 0;
        for (int bytes = 500_000; bytes > 0; bytes /= 10) {
            while (server.send("PUT", "/api/v1/kv/" + keys, "x".repeat(bytes)).status() != 507) {
                keys++;
            }
        }
    }

    private static long refusals() {
        return Limit.MEMORY.count() + Limit.MESSAGES_MEMORY.count();
    }
}
