package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.SynapClient;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.server.extension.LogServerFixture;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class BenchmarkTest {
    private static final String PATH = "/api/v1/benchmarks";

    private static JsonNode ended(LogServerFixture server) {
        while (server.get(PATH + "/latest").ok().path("status").asText().equals("running")) {
            LockSupport.parkNanos(5_000_000);
        }
        return server.get(PATH + "/latest").ok();
    }

    private static void assertNothingIsLeft(SynapClient client) {
        assertThat(client.kv().blocking().size()).isZero();
        assertThat(client.queues().blocking().list().names()).isEmpty();
        assertThat(client.rooms().blocking().list("{logs}:benchmark")).isEmpty();
    }

    @Test
    void runsCanBeComparedAndCancelledAndCleanUpTheirData() {
        try (LogServerFixture server = LogServerFixture.start()) {
            assertThat(server.get(PATH + "/latest").code()).isEqualTo("BENCHMARK_NOT_FOUND");
            assertThat(server.post(PATH, "{\"families\":[\"disk\"]}").code()).isEqualTo("INVALID_ARGUMENT");
            var _ = server.post(PATH, "{\"duration_ms\":10,\"clients\":2,\"value_bytes\":4096}")
                    .ok();
            JsonNode first = ended(server);
            assertThat(first.path("status").asText()).as(first.toString()).isEqualTo("completed");
            assertThat(first.findValuesAsText("operation"))
                    .containsExactly(
                            "kv.set", "kv.get", "queue.cycle", "stream.publish", "stream.read", "pubsub.deliver");
            assertThat(first.findValues("verdict")).isEmpty();

            var _ = server.post(PATH, "{\"duration_ms\":10,\"clients\":2,\"value_bytes\":4096,\"families\":[\"kv\"]}")
                    .ok();
            assertThat(ended(server).findValuesAsText("compared_with"))
                    .hasSize(2)
                    .containsOnly(first.path("id").asText());
            assertThat(server.get(PATH + "/latest/report").text()).contains("<th>kv.get<td>");

            var _ = server.post(PATH, "{\"duration_ms\":10000}").ok();
            assertThat(server.post(PATH, "{}").code()).isEqualTo("LIMIT_REACHED");
            var _ = server.post(PATH + "/latest/cancel", "{}").ok();
            assertThat(ended(server).path("status").asText()).isEqualTo("cancelled");
            assertNothingIsLeft(server.client());
        }
    }

    @Test
    void benchmarkIsRejectedWhenMemoryIsLow() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=16mb")) {
            server.client().kv().blocking().set("of a user", "x");
            assertThat(server.post(PATH, "{}").code()).isEqualTo("OUT_OF_MEMORY");
        }
    }

    @Test
    void runIsReportedAsFailedEvenIfFullMemoryPreventsStoringItsStatus() {
        try (LogServerFixture server = LogServerFixture.start("memory.policy=noeviction")) {
            IntStream.range(0, 40).forEach(i -> server.client().kv().blocking().set("k" + i, "x".repeat(500_000)));
            var _ = server.post(PATH, "{\"duration_ms\":10000,\"families\":[\"kv\",\"pubsub\"]}")
                    .ok();
            var _ = server.post(
                            "/api/v1/command",
                            "{\"command\":\"config.set\",\"payload\":{\"name\":\"memory.max\",\"value\":\"16mb\"}}")
                    .ok();
            JsonNode run = ended(server);
            assertThat(run.path("status").asText()).isEqualTo("failed");
            // A write or the run's periodic check meets the limit first.
            assertThat(run.path("error").asText()).containsAnyOf("used memory", "free memory below maxmemory");
        }
    }

    @Test
    void startupCleansUpARunInterruptedByACrash(@TempDir Path folder) {
        String[] stored = {"persistence.enabled=true", "persistence.dir=" + folder};
        try (LogServerFixture server = LogServerFixture.start(stored)) {
            var _ = server.post(PATH, "{\"duration_ms\":10,\"families\":[\"pubsub\"]}")
                    .ok();
            JsonNode run = ended(server);
            String id = run.path("id").asText();
            server.client().kv().blocking().set("{logs}:benchmark:" + id + ":7", "x");
            server.client().queues().blocking().create("{logs}:benchmark:" + id);
            server.client().rooms().blocking().create("{logs}:benchmark:" + id);
            JsonNode running = run.<ObjectNode>deepCopy().put("status", "running");
            new ProjectMetadataStore(server.client())
                    .put(new ProjectMetadataStore.Kind<>("benchmark", JsonNode.class), "", id, running);
        }
        try (LogServerFixture server = LogServerFixture.start(stored)) {
            assertThat(ended(server).path("error").asText()).contains("stopped");
            assertNothingIsLeft(server.client());
        }
    }
}
