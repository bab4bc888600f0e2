package io.synap.server.data.job;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Jobs survive a restart, and stay within the limits of memory. */
@Tag("ci")
final class JobDurabilityTest {
    private final TestHttpClient http = new TestHttpClient();

    @AfterEach
    void stop() {
        http.close();
    }

    private JobTestClient connect(TestServer server) {
        return new JobTestClient(new JsonWebSocketClient(http, server.httpPort(), "/ws", null), "{shop}mail");
    }

    @Test
    void runsInEveryStatusAreTheSameAfterARestart(@TempDir Path folder) {
        List<String> keys = List.of("done", "dead", "cancelled", "running", "delayed");
        List<String> before;
        String receipt;
        try (TestServer server = TestServer.persistent(folder);
                JobTestClient jobs = connect(server).declare("")) {
            keys.forEach(key -> jobs.run(key, ",'payload':19.90,'fairness_key':'acme'"));
            var _ = jobs.complete(jobs.receiveReceipt(), "{'sent':true}");
            var _ = jobs.onQueue("queue.reject", ",'receipt':'" + jobs.receiveReceipt() + "','error':'no route'");
            var _ = jobs.cancel("cancelled");
            receipt = jobs.receiveReceipt();
            var _ = jobs.report(receipt, ",'progress':40,'note':'half','result':7");
            var _ = jobs.run("delayed", ",'replace':true,'delay_ms':3600000");
            before = keys.stream().map(key -> withoutNodeTimes(jobs.get(key))).toList();
        }

        try (TestServer server = TestServer.persistent(folder);
                JobTestClient jobs = connect(server)) {
            assertThat(keys.stream().map(key -> withoutNodeTimes(jobs.get(key))))
                    .isEqualTo(before);
            assertThat(jobs.run("done", "").path("status").asText()).isEqualTo("completed");
            assertThat(jobs.report(receipt, ",'complete':true").path("status").asText())
                    .isEqualTo("completed");
            assertThat(jobs.get("running").path("result").asInt()).isEqualTo(7);
        }
    }

    /** The offset between the node's clock and the wall clock can change by a millisecond. */
    private static String withoutNodeTimes(JsonNode run) {
        return run.toString().replaceAll("(started|ended|run_at)_ms\":\\d+", "$1");
    }

    @Test
    void jobsReportCompleteAndCancelWhileMemoryIsFull() throws IOException {
        try (TestServer server = TestServer.start(
                        "persistence.enabled=false",
                        "metrics.host=false",
                        "memory.max=64mb",
                        TestServer.NO_AUDIT_EVENTS);
                JobTestClient jobs = connect(server).declare("")) {
            String wait = jobs.send("jobs.run", "'type':'$','key':'done','wait_ms':60000");
            var _ = jobs.run("unwanted", "");
            String receipt = jobs.receiveReceipt();
            var _ = jobs.onQueue("queue.publish", ",'payload':'direct','priority':9");
            String direct = jobs.receiveReceipt();
            assertThat(server.redis("SETRANGE", "ballast", "30000000", "x")).isEqualTo(30_000_001L);
            assertThat(server.redis("CONFIG", "SET", "maxmemory", "20mb")).isEqualTo("OK");

            assertThat(jobs.error("jobs.run", "'type':'$'")).contains("OUT_OF_MEMORY");
            assertThat(jobs.run("unwanted", "").path("status").asText()).isEqualTo("waiting");
            var _ = jobs.report(receipt, ",'progress':50");
            var _ = jobs.complete(receipt, "'" + "x".repeat(50_000) + "'");
            var _ = jobs.complete(direct, 1);
            var _ = jobs.cancel("unwanted");

            assertThat(jobs.result(wait).path("result").asText()).hasSize(50_000);
            assertThat(jobs.onQueue("queue.len", "").path("depth").asInt()).isZero();
        }
    }

    @Test
    void historyTakesAQuarterOfMemoryAndGivesWayToOtherData() throws IOException {
        try (TestServer server = TestServer.start(
                        "persistence.enabled=false",
                        "metrics.host=false",
                        "memory.max=64mb",
                        TestServer.NO_AUDIT_EVENTS);
                JobTestClient jobs = connect(server).declare("")) {
            long emptyBytes = server.node().budget().usedBytes();
            for (int i = 0; i < 100; i++) {
                var _ = jobs.run("k" + i, "");
                var _ = jobs.complete(jobs.receiveReceipt(), "'" + "x".repeat(300_000) + "'");
            }

            Eventually.until(() -> server.node().budget().usedBytes() < emptyBytes + (17 << 20));
            assertThat(jobs.error("jobs.get_run", "'id':'$:k0'")).contains("JOB_NOT_FOUND");
            assertThat(jobs.status("k90")).isEqualTo("completed");

            assertThat(server.redis("SETRANGE", "ballast", "30000000", "x")).isEqualTo(30_000_001L);
            assertThat(server.redis("CONFIG", "SET", "maxmemory", "34mb")).isEqualTo("OK");
            Eventually.until(() -> server.node().budget().usedBytes() < emptyBytes + (32 << 20));
            assertThat(jobs.run("next", "").path("status").asText()).isEqualTo("waiting");

            // The history grows again when memory is free.
            assertThat(server.redis("CONFIG", "SET", "maxmemory", "128mb")).isEqualTo("OK");
            Eventually.until(() -> {
                var _ = jobs.call("jobs.run", "'type':'$'");
                var _ = jobs.complete(jobs.receiveReceipt(), "'" + "x".repeat(300_000) + "'");
                return server.node().budget().usedBytes() > emptyBytes + (36 << 20);
            });
        }
    }

    @Test
    void waitsGetALargeResultOnlyAsFastAsTheirClientReads() throws IOException {
        try (TestServer server = TestServer.start(
                        "persistence.enabled=false", "metrics.host=false", "websocket.buffers_bytes_max=2mb");
                JobTestClient worker = connect(server).declare("");
                JobTestClient slow = connect(server)) {
            List<String> waits = IntStream.range(0, 80)
                    .mapToObj(_ -> slow.send("jobs.run", "'type':'$','key':'k','wait_ms':60000"))
                    .toList();
            assertThat(slow.status("k")).isEqualTo("waiting");

            var _ = worker.complete(worker.receiveReceipt(), "'" + "x".repeat(400_000) + "'");

            Pattern megabytesUnsent = Pattern.compile("\"unsent\":[0-9]{7}");
            Eventually.until(() -> megabytesUnsent.matcher(clients(server)).find());
            for (String wait : waits) {
                assertThat(clients(server)).doesNotContainPattern("\"unsent\":[0-9]{8}");
                assertThat(slow.result(wait).path("result").asText()).hasSize(400_000);
            }
        }
    }

    private static String clients(TestServer server) {
        return server.ask("GET /api/v1/clients").toString();
    }
}
