package io.synap.server.data.job;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Jobs survive a restart, and end when memory is full. */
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
        try (TestServer server =
                        TestServer.start("persistence.enabled=false", "metrics.host=false", "memory.max=64mb");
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
}
