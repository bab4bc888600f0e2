package io.synap.server.core.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The argument {@code charts_ms} of the statistics, on a whole server. */
class ChartStatisticsTest {
    private static final String ADMIN = "an-administrator-key-with-enough-characters";
    private static final String CHARTS = "?charts_ms=600000";

    @Test
    void statisticsHaveTheirRecentPastForWhoeverMayReadThem(@TempDir Path folder) throws Exception {
        try (TestHttpClient http = new TestHttpClient();
                TestServer server = TestServer.start(
                        "http.port=0",
                        "resp.port=0",
                        "persistence.dir=" + folder.resolve("data"),
                        "performance.window_seconds=6",
                        "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN))) {
            String setUp = """
                PUT /api/v1/queues/mail {}
                POST /api/v1/queues/mail/messages {"messages":[{"payload":"a"},{"payload":"b"}]}
                PUT /api/v1/streams/orders {}
                PUT /api/v1/streams/orders/groups/billing {"from":"first"}
                PUT /api/v1/streams/orders/groups/audit {"type":"exclusive"}
                POST /api/v1/streams/orders/events {"event":"paid","data":1}
                """;
            for (String request : setUp.lines().toList()) {
                assertThat(http.ask(server, ADMIN, request).has("http_status"))
                        .as(request)
                        .isFalse();
            }
            Map<String, Integer> lastValues = Map.of(
                    "/api/v1/queues/mail depth", 2,
                    "/api/v1/queues/mail/stats published_per_second", 0,
                    "/api/v1/streams/orders/groups/billing lag", 1,
                    "/api/v1/streams/orders/groups/audit lag", 1,
                    "/api/v1/consumer-groups/audit lag", 1,
                    "/metrics/summary key_operations_per_second", 0);
            for (Map.Entry<String, Integer> last : lastValues.entrySet()) {
                String[] pathAndLine = last.getKey().split(" ", -1);
                Eventually.holds(() -> {
                    JsonNode line = http.ask(server, ADMIN, "GET " + pathAndLine[0] + CHARTS)
                            .at("/charts/lines/" + pathAndLine[1]);
                    return line.path(line.size() - 1).asInt(-1) == last.getValue();
                });
                assertThat(http.ask(server, ADMIN, "GET " + pathAndLine[0]).has("charts"))
                        .isFalse();
                assertThat(http.ask(server, ADMIN, "GET " + pathAndLine[0] + "?charts_ms=-1")
                                .path("code")
                                .asText())
                        .isEqualTo("INVALID_ARGUMENT");
            }
            // A renamed metric would silently empty its line.
            assertThat(http.ask(server, ADMIN, "GET /metrics/summary" + CHARTS)
                            .at("/charts/lines")
                            .fieldNames())
                    .toIterable()
                    .contains("used_bytes", "messages_bytes", "queues_bytes", "resident_bytes", "heap_used_bytes")
                    .contains("http_connections", "resp_connections", "websocket_connections", "sse_connections");
            assertReaderOfAQueueSeesOnlyItsCharts(http, server);
        }
    }

    private static void assertReaderOfAQueueSeesOnlyItsCharts(TestHttpClient http, TestServer server) throws Exception {
        String reader = http.ask(server, ADMIN, """
            POST /api/v1/auth/tokens \
            {"username":"ann","permissions":[{"resource":"queue:mail","actions":["read"]}]}\
            """).path("token").asText();
        assertThat(http.ask(server, reader, "GET /api/v1/queues/mail" + CHARTS)
                        .at("/charts/lines")
                        .fieldNames())
                .toIterable()
                .containsExactly(
                        "acked_per_second",
                        "dead_lettered_per_second",
                        "dead_letters",
                        "depth",
                        "in_flight",
                        "published_per_second");
        assertThat(http.ask(server, reader, "GET /metrics/summary" + CHARTS)
                        .path("http_status")
                        .asInt())
                .isEqualTo(403);
    }
}
