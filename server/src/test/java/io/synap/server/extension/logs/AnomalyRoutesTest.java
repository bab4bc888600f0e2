package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.logs.analysis.anomaly.AnomalyFinding;
import io.synap.logs.analysis.anomaly.AnomalySensitivity;
import io.synap.logs.analysis.anomaly.RecentAnomalyDetector;
import io.synap.server.Eventually;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Anomalies, correlations and the timeline of several logs, from the upload to the answer. */
class AnomalyRoutesTest {
    private static final Instant START = Instant.parse("2026-03-02T10:00:00Z");

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();
    private final String path = "/api/v1/projects/" + project;

    private static String line(Instant start, long millis, String text) {
        return start.plusMillis(millis + 1) + " " + text + "\n";
    }

    private String upload(String into, String name, CharSequence lines) {
        return server.post("/api/v1/projects/" + into + "/files?wait=true&name=" + name, lines.toString())
                .ok()
                .path("id")
                .asText();
    }

    /** An hour of orders, with an error in the last minute but one. */
    private void uploadOrders(Instant start) {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < 1800; i++) {
            lines.append(
                    line(start, i * 2000L, i == 1750 ? "ERROR the <b>disk</b> is full" : "INFO order " + i + " paid"));
        }
        upload(project, "orders.log", lines);
    }

    @Test
    void anomalyDetectionUsesLogsBeforeTheRequestedTimeRangeAsItsBaseline() {
        uploadOrders(START);

        JsonNode answer = server.post(path + "/anomalies", "{\"from\":\"2026-03-02T10:55:00Z\"}")
                .ok();
        assertThat(answer.path("records").asInt()).isEqualTo(1800);
        assertThat(answer.path("partial").asBoolean(true)).isFalse();
        assertThat(answer.path("findings")).hasSize(1);
        assertThat(server.get(path + "/logs?id="
                                + answer.at("/findings/0/record_id").asText())
                        .ok()
                        .at("/data/0/message")
                        .asText())
                .isEqualTo("the <b>disk</b> is full");
        assertThat(server.post(path + "/anomalies", "{\"to\":\"2026-03-02T10:55:00Z\"}")
                        .ok()
                        .path("findings"))
                .isEmpty();
        assertThat(server.post(path + "/anomalies", "{\"kinds\":[\"value\"]}")
                        .ok()
                        .path("findings"))
                .isEmpty();
        assertThat(server.post(path + "/anomalies", "{\"level__gte\":\"warn\"}")
                        .ok()
                        .path("records")
                        .asInt())
                .isOne();

        server.send(
                        "PATCH",
                        path + "/patterns/"
                                + answer.at("/findings/0/pattern_id").asText(),
                        "{\"ignored\":true}")
                .ok();
        Eventually.until(() ->
                server.post(path + "/anomalies", "{}").ok().path("findings").isEmpty());
    }

    @Test
    void errorPatternFirstSeenInTheLastTenMinutesIsReportedAsAnAnomaly() {
        uploadOrders(Instant.now().minus(1, ChronoUnit.HOURS));

        List<AnomalyFinding> found = RecentAnomalyDetector.detect(
                server.store(), project, Duration.ofMinutes(10), AnomalySensitivity.MEDIUM);
        assertThat(found)
                .filteredOn(each -> each.kind() == AnomalyFinding.Kind.NEW_PATTERN)
                .singleElement()
                .satisfies(each -> assertThat(each.template()).contains("disk"));
    }

    /** The second log fails 2 s after the first one warns, by a clock that is 30 s behind. Returns the id of the first file. */
    private String uploadTwoLogs(String secondProject) {
        Random random = new Random(1);
        StringBuilder db = new StringBuilder();
        StringBuilder app = new StringBuilder();
        for (long i = 0, millis = 0; i < 20; i++, millis += 200_000 + random.nextInt(900_000)) {
            db.append(line(START, millis, "WARN lock wait for request_id=r100" + i));
            app.append(line(START, millis + 2000 - 30_000, "ERROR gave up on request_id=r100" + i));
        }
        upload(secondProject, "app.log", app);
        return upload(project, "db.log", db);
    }

    @Test
    void correlationEndpointFindsErrorsInOneProjectThatFollowErrorsInAnother() {
        String other = server.newProject();
        uploadTwoLogs(other);

        assertThat(server.post(path + "/correlations", "{}").ok().path("correlations"))
                .isEmpty();
        JsonNode pair =
                server.get(path + "/error-correlations?projects=" + other).ok().at("/correlations/0");
        assertThat(pair.at("/first/project").asText()).isEqualTo(other);
        assertThat(pair.at("/second/template").asText()).startsWith("lock wait");
        assertThat(pair.path("lag_ms").asLong()).isEqualTo(28_000);
        assertThat(server.post(path + "/correlations", "{\"by\":\"project\",\"projects\":[\"" + other + "\"]}")
                        .ok()
                        .at("/correlations/0/support")
                        .asInt())
                .isEqualTo(20);
    }

    @Test
    void mergedTimelineCorrectsClockSkewBetweenLogFilesOnlyIfRequested() {
        String request = "{\"reference\":\"" + uploadTwoLogs(project) + "\"";

        JsonNode logged = server.post(path + "/multi-log", request + "}").ok();
        assertThat(logged.at("/sources/1/name").asText()).isEqualTo("app.log");
        assertThat(logged.at("/sources/1/skew/offset_ms").asLong()).isEqualTo(-28_000);
        assertThat(logged.at("/sources/1/errors")
                        .valueStream()
                        .mapToInt(JsonNode::asInt)
                        .sum())
                .isEqualTo(20);
        assertThat(logged.at("/entries/0/level").asText()).isEqualTo("error");
        JsonNode corrected = server.post(path + "/multi-log", request + ",\"apply_skew\":true}")
                .ok();
        assertThat(corrected.at("/sources/1/counts")).isEqualTo(corrected.at("/sources/0/counts"));
        assertThat(corrected.at("/entries/0/time_ms")).isEqualTo(corrected.at("/entries/1/time_ms"));
    }

    @Test
    void timedOutResponseIsMarkedPartial() {
        upload(project, "long.log", "2026-03-02 10:00:00 INFO order paid\n".repeat(10_000));

        for (String route : List.of("/anomalies", "/correlations", "/multi-log")) {
            JsonNode answer = server.post(path + route, "{\"timeout_ms\":1}").ok();
            assertThat(answer.path("partial").asBoolean()).as(route).isTrue();
            assertThat(answer.at("/limits_reached/0").asText()).contains("The time ended");
        }
    }

    @Test
    void responseWarnsAboutUnprocessedLines() {
        SteppedClock clock = new SteppedClock();
        try (LogServerFixture idle = LogServerFixture.start(clock, "logs.worker_threads=0")) {
            String own = "/api/v1/projects/" + idle.newProject();
            idle.post(own + "/files?name=waiting", "one\ntwo\n").ok();
            clock.advance(Duration.ofMinutes(1));

            for (String route : List.of("/anomalies", "/correlations", "/multi-log")) {
                assertThat(idle.post(own + route, "{}")
                                .ok()
                                .at("/limits_reached/0")
                                .asText())
                        .as(route)
                        .contains("not processed");
            }
        }
    }

    @Test
    void invalidArgumentsAreRejected() {
        Map.of(
                        "/anomalies {\"from\":2,\"to\":1}", "from must be before to",
                        "/anomalies {\"kinds\":[\"odd\"]}", "new_pattern",
                        "/anomalies {\"colour__eq\":1}", "not a field",
                        "/correlations {\"by\":\"host\"}", "by must be",
                        "/correlations {\"projects\":[\"absent\"]}", "PROJECT_NOT_FOUND",
                        "/multi-log {\"reference\":\"absent\"}", "reference must be")
                .forEach((request, reason) -> assertThat(
                                server.post(path + request.split(" ", 2)[0], request.split(" ", 2)[1])
                                        .toString())
                        .startsWith("4")
                        .contains(reason));
    }
}
