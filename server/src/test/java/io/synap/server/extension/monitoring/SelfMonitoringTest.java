package io.synap.server.extension.monitoring;

import static io.synap.server.Eventually.untilAskingRarely;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.http.AccessRecordSink;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.monitoring.request.RequestIngestCounters;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The server records the requests to its own paths. */
class SelfMonitoringTest {
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final String LIST = "/api/v1/monitor/requests?order=asc";

    private static JsonNode awaitRecords(LogServerFixture server, String lastPath) {
        untilAskingRarely(() ->
                server.get(LIST).json().path("data").findValuesAsText("path").contains(lastPath));
        return server.get(LIST).json().path("data");
    }

    private static long dropped(LogServerFixture server, String reason) {
        return server.get("/metrics")
                .text()
                .lines()
                .filter(line -> line.startsWith("synap_monitor_dropped_records_total{reason=\"" + reason))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.indexOf(' '))))
                .sum();
    }

    @Test
    void requestWithTwoTraceparentHeadersIsRecordedWithoutATraceId() {
        try (LogServerFixture server = LogServerFixture.start("monitor.paths=[/health/live, /health]")) {
            String first = "00-" + TRACE + "-00f067aa0ba902b7-01";
            String second = "00-" + "1".repeat(32) + "-00f067aa0ba902b7-01";
            server.send("GET", "/health/live", "", "traceparent", first);
            server.send("GET", "/health", "", "traceparent", first, "traceparent", second);

            JsonNode rows = awaitRecords(server, "/health");

            assertThat(rows.get(0).path("trace_id").asText()).isEqualTo(TRACE);
            assertThat(rows.get(1).path("trace_id").isNull()).isTrue();
        }
    }

    @Test
    void requestsToMonitoredPathsAreRecordedWithoutSecrets() {
        try (LogServerFixture server = LogServerFixture.start(
                "monitor.paths=[/api/v1/kv/*, /shared*, /health, /api/v1/projects/p/*]",
                "auth.enabled=false",
                "http.trusted_proxies=[127.0.0.1]")) {
            server.send(
                            "PUT",
                            "/api/v1/kv/a?ttl=60",
                            "\"value\"",
                            "X-Request-Id",
                            "r1",
                            "X-Correlation-Id",
                            "c1",
                            "traceparent",
                            "00-" + TRACE + "-00f067aa0ba902b7-01",
                            "X-Forwarded-For",
                            "192.0.2.7",
                            "CF-IPCountry",
                            "PT")
                    .ok();
            server.get("/shared/secret");
            server.get("/shared/secret/mistake");
            server.get("/health/live");
            server.post("/api/v1/projects/p/requests", "[]").ok();
            server.send("GET", "/health", "", "traceparent", "ff-" + TRACE + "-00f067aa0ba902b7-01");

            JsonNode rows = awaitRecords(server, "/health");

            assertThat(rows.findValuesAsText("endpoint"))
                    .containsExactly("/api/v1/kv/{key}", "/shared/{token}", "(unmatched)", "/health");
            assertThat(rows.toString()).doesNotContain("secret");
            assertThat(rows.get(0).toString())
                    .contains(
                            "\"path\":\"/api/v1/kv/a\"",
                            "\"request_bytes\":7",
                            "\"id\":\"r1\"",
                            "\"correlation_id\":\"c1\"",
                            TRACE,
                            "\"ip\":\"192.0.2.7\"",
                            "\"country\":\"PT\"",
                            "\"project\":\"synap\"");
            assertThat(rows.get(1).path("correlation_id").isNull()).isTrue();
            assertThat(rows.get(3).toString()).doesNotContain(TRACE);
        }
    }

    @Test
    @Tag("ci")
    void accessLogEntriesThatCannotBeStoredAreDroppedAndCountedInAMetric() {
        try (LogServerFixture server = LogServerFixture.start("monitor.paths=[/health]")) {
            AccessRecordSink edge = Objects.requireNonNull(server.extensions().newAccessRecordSink());
            RequestIngestCounters counters = server.component(RequestIngestCounters.class);
            server.store().metadata().exclusively(() -> {
                for (int i = 0; i < 200; i++) {
                    edge.add(HttpRequestRecord.of(System.currentTimeMillis(), "GET", "/health", 200, 1));
                    edge.flush();
                }
                return true;
            });

            long dropped = dropped(server, "overflow");
            assertThat(dropped).isGreaterThan(50);
            untilAskingRarely(
                    () -> Objects.requireNonNull(counters.received.get("edge")).sum() == 200 - dropped);

            server.delete("/api/v1/projects/synap").ok();
            server.get("/health");
            untilAskingRarely(() -> dropped(server, "failed") == 1);
        }
    }

    @Test
    @Tag("ci")
    void onlyTheLeaderStoresAccessLogEntriesAndAForwardedRequestIsLoggedOnce(@TempDir Path folder) throws IOException {
        List<LogServerFixture> members = LogServerFixture.cluster(folder, 3, "monitor.paths=[/api/v1/kv/*, /health]");
        try {
            untilAskingRarely(
                    () -> members.stream().allMatch(each -> each.get(LIST).status() == 200));
            for (LogServerFixture each : members) {
                each.send("PUT", "/api/v1/kv/k" + each.port(), "1", "CF-IPCountry", "PT")
                        .ok();
                each.get("/health");
            }

            members.forEach(each -> awaitRecords(each, "/api/v1/kv/k" + each.port()));
            JsonNode rows = awaitRecords(members.getFirst(), "/health");
            untilAskingRarely(() -> members.stream()
                            .mapToLong(each -> dropped(each, "not_writable"))
                            .sum()
                    == 2);
            assertThat(rows).hasSize(4);
            assertThat(rows.findValuesAsText("source")).containsOnly("none");
        } finally {
            members.forEach(LogServerFixture::close);
        }
    }
}
