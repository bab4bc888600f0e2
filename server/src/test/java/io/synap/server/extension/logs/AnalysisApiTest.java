package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.NewEvent;
import io.synap.client.room.Trim;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.duration.BottleneckDetector;
import io.synap.logs.analysis.report.AnalysisId;
import io.synap.logs.analysis.report.AnalysisStatusEvent;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Analyses of files, ranges and rooms. */
@Timeout(120)
class AnalysisApiTest {
    private static final TestHttpClient HTTP = new TestHttpClient();
    private static final String LOG = AnalysisFixture.log(
            600,
            i -> i % 10 == 0
                    ? "ERROR cannot write block " + i + ": No space left on device"
                    : "INFO order " + i + " paid in " + (i < 300 ? 10 : 40) + " ms");

    private final LogServerFixture server = LogServerFixture.shared();
    private final AnalysisFixture analyses = AnalysisFixture.of(server);

    @AfterAll
    static void disconnect() {
        HTTP.shutdownNow();
    }

    /** Subscribes to analysis status events as server-sent events. */
    private static Iterator<JsonNode> notices(LogServerFixture server, String query) throws Exception {
        URI address = URI.create(server.url("/api/v1/analyses/stream?" + query));
        return HTTP.lines(TestRequest.to(address))
                .filter(line -> line.startsWith("data: ") && line.contains("analysis_id"))
                .map(line -> SnakeCaseJson.read(line.substring(6).getBytes(StandardCharsets.UTF_8), JsonNode.class))
                .iterator();
    }

    private static JsonNode end(Iterator<JsonNode> notices) {
        JsonNode next = notices.next();
        while (next.path("type").asText().equals("progress")) {
            next = notices.next();
        }
        return next;
    }

    @Test
    void fileAnalysisReportsSummaryErrorCategoriesBottlenecksAndTimeline() {
        analyses.upload("another file\n");
        JsonNode analysis = analyses.of(LOG);

        JsonNode result = analysis.path("result");
        assertThat(result.at("/summary/records").asLong()).isEqualTo(600);
        assertThat(result.at("/summary/classes").toString()).isEqualTo("{\"infrastructure\":60}");
        assertThat(result.path("patterns").findValuesAsText("count")).containsExactly("540", "60");
        assertThat(result.at("/bottlenecks/0/total_ms").asDouble()).isEqualTo(270 * 10 + 270 * 40);
        assertThat(result.at("/bottlenecks/0/change_points/0/after_ms").asDouble())
                .isEqualTo(40);
        assertThat(result.path("timeline")
                        .valueStream()
                        .mapToLong(step -> step.path("errors").asLong())
                        .sum())
                .isEqualTo(60);
        assertThat(server.get(analyses.path("/bottlenecks")).ok().path("bottlenecks"))
                .isEqualTo(result.path("bottlenecks"));
        JsonNode quality = server.get("/api/v1/analyses/" + analysis.path("id").asText() + "/metrics")
                .ok()
                .path("quality");
        assertThat(quality.path("confidence")).isEqualTo(result.at("/patterns/1/confidence"));
        assertThat(quality.path("score").asDouble())
                .isEqualTo(BottleneckDetector.rounded(
                        (1 + quality.path("confidence").asDouble()) / 2));
    }

    @Test
    void repeatedRequestReusesTheStoredResultUntilRecordsChange() {
        analyses.upload(LOG);
        String request = "{'level':'error','from':'2026-03-01T10:05:00Z'}";
        JsonNode first = analyses.completed(request);
        assertThat(first.path("records").asLong()).isEqualTo(30);

        LogServerFixture.Answer again = analyses.post("{'from':'2026-03-01T10:05:00Z','level':'error'}");
        assertThat(again.status()).isEqualTo(200);
        assertThat(again.json().path("result")).isEqualTo(first.path("result"));
        assertThat(analyses.post(request.replace("}", ",'refresh':true}")).status())
                .isEqualTo(202);

        String second = analyses.upload(LOG);
        assertThat(analyses.completed(request).path("records").asLong()).isEqualTo(60);
        server.delete(analyses.path("/files/" + second)).ok();
        assertThat(analyses.completed(request).path("records").asLong()).isEqualTo(30);
    }

    @Test
    void cachedAnalysisOfAFileSurvivesOtherUploadsButNotPatternEditsOrLogTrimming() {
        JsonNode first = analyses.of(LOG);
        String request = "{'file':'" + first.path("file").asText() + "'}";
        analyses.of("another file\n");
        assertThat(analyses.post(request).ok().path("id")).isEqualTo(first.path("id"));

        String pattern = first.at("/result/patterns/0/pattern_id").asText();
        server.send("PATCH", analyses.path("/patterns/" + pattern), "{\"ignored\":true}")
                .ok();
        assertThat(analyses.completed(request).at("/result/patterns")).hasSize(1);

        server.client().rooms().blocking().trim(LogProjectRooms.RECORDS + analyses.project(), new Trim.KeepEvents(1));
        assertThat(analyses.completed(request).at("/result/summary/partial").asText())
                .contains("retention");
    }

    @Test
    void userAssignedErrorCategorySurvivesMergingTwoLogPatterns() {
        JsonNode patterns = analyses.of(
                        AnalysisFixture.log(3, i -> i == 0 ? "ERROR export broke" : "ERROR the cart is gone"))
                .at("/result/patterns");
        String cart = patterns.at("/0/pattern_id").asText();
        String export = patterns.at("/1/pattern_id").asText();
        server.send("PUT", analyses.path("/patterns/" + export + "/correction"), "{\"category\":\"external\"}")
                .ok();
        server.post(analyses.path("/patterns/merge"), "{\"ids\":[\"" + cart + "\",\"" + export + "\"]}")
                .ok();

        assertThat(analyses.completed("{}")
                        .at("/result/patterns/0/evidence/0/rule")
                        .asText())
                .isEqualTo("correction:" + export);
    }

    @Test
    void analysisOfALargeStreamCompletesInTheBackground() {
        String room = "large-" + analyses.project();
        BlockingRooms<String> rooms = server.client().rooms().blocking();
        rooms.create(room);
        // The room exceeds 16 MiB, but the analysis reads only the first 64 KiB of each event.
        String event = "paid".repeat(250_000);
        IntStream.range(0, 18).forEach(_ -> rooms.publish(room, event));

        String id = analyses.start("{'room':'" + room + "'}");

        assertThat(analyses.ended(id).path("records").asLong()).isEqualTo(18);
        rooms.delete(room);
    }

    @Test
    void eventsOfAnOrdinaryStreamCanBeAnalyzedAsLogLines() {
        String room = "orders-" + analyses.project();
        server.client().rooms().blocking().create(room);
        server.client()
                .rooms()
                .blocking()
                .publishAll(
                        room,
                        Stream.of("ann", "bob", "cy", "dee", "eve", "flo")
                                .map(name -> NewEvent.of("{\"level\":\"warn\",\"msg\":\"login of user " + name
                                        + " has failed\",\"took_ms\":5}"))
                                .toList());

        JsonNode result = analyses.completed("{'room':'" + room + "'}").path("result");

        assertThat(result.at("/summary/levels/warn").asLong()).isEqualTo(6);
        assertThat(result.path("patterns").findValuesAsText("template"))
                .containsExactly("login of user <*> has failed");
        assertThat(result.at("/bottlenecks/0/total_ms").asDouble()).isEqualTo(30);
        assertThat(analyses.post("{'room':'" + room + "'}").status()).isEqualTo(200);
        server.client().rooms().blocking().publish(room, "two\nlines");
        assertThat(analyses.completed("{'room':'" + room + "'}").path("records").asLong())
                .isEqualTo(7);
    }

    @Test
    void comparisonReportsNewVanishedAndChangedPatterns() {
        analyses.of(AnalysisFixture.log(
                400, i -> i < 20 ? "INFO the cache is warm" : i < 30 ? "WARN retry " + i : "INFO paid in 10 ms"));
        String later = analyses.of(AnalysisFixture.log(
                        400,
                        i -> i < 5
                                ? "ERROR No space left on device"
                                : i < 105 ? "WARN retry " + i : "INFO paid in 30 ms"))
                .path("id")
                .asText();

        JsonNode changes =
                server.get(analyses.path("/analyses/" + later + "/comparison")).ok();

        assertThat(changes.path("appeared").findValuesAsText("template")).containsExactly("No space left on device");
        assertThat(changes.path("vanished").findValuesAsText("template")).containsExactly("the cache is warm");
        assertThat(changes.path("changed").findValuesAsText("factor")).containsExactly("10.0");
        assertThat(changes.path("durations").findValuesAsText("factor")).containsExactly("3.0");
        assertThat(changes.at("/classes/infrastructure/before").asLong())
                .isLessThan(changes.at("/classes/infrastructure/after").asLong());
    }

    @Test
    void analysisCompletionIsPublishedToSseSubscribersAndThePerRequestEventStream() throws Exception {
        Iterator<JsonNode> early = notices(server, "project=" + analyses.project());
        String id = analyses.post("{}", "X-Request-Id", analyses.project())
                .ok()
                .path("id")
                .asText();

        assertThat(end(early).path("analysis_id").asText()).isEqualTo(id);
        assertThat(end(notices(server, "project=" + analyses.project()))
                        .path("type")
                        .asText())
                .isEqualTo("completed");
        Eventually.until(() -> server.get("/api/v1/streams/request_" + analyses.project() + "/events")
                .text()
                .contains("analysis.completed"));
        server.client().rooms().blocking().trim(AnalysisStatusEvent.ROOM, new Trim.KeepEvents(0));
        assertThat(end(notices(server, "analysis_id=" + id)).path("progress").asInt())
                .isEqualTo(100);
    }

    @Test
    void cancellingACompletedAnalysisKeepsItsResult() {
        String path = analyses.path("/analyses/" + analyses.of(LOG).path("id").asText());

        server.delete(path + "?cancel_only=true").ok();
        assertThat(server.delete(path + "?cancel_only=true&hard=true").code()).isEqualTo("INVALID_ARGUMENT");

        assertThat(server.get(path).text()).contains("\"result\"");
    }

    @Test
    void analysesCanBeOrderedByTheirQualityScore() {
        String withRecords = analyses.of(LOG).path("id").asText();
        String withoutRecords = analyses.start("{'from':1000,'to':2000}");
        var _ = analyses.ended(withoutRecords);

        assertThat(analyses.list("order_by=score&order=desc").path("data"))
                .extracting(row -> row.path("id").asText())
                .containsExactly(withRecords, withoutRecords);
    }

    @Test
    void analysisIsSoftDeletedUnlessHardIsRequested() {
        String id = analyses.of(LOG).path("id").asText();
        String path = analyses.path("/analyses/" + id);

        server.delete(path).ok();
        assertThat(server.get(path).code()).isEqualTo("ANALYSIS_NOT_FOUND");
        assertThat(analyses.list("").path("data")).isEmpty();
        assertThat(analyses.list("deleted=true&kind=file").path("data")).hasSize(1);

        server.delete(path + "?hard=true").ok();
        assertThat(analyses.list("deleted=true").at("/metadata/kept/bytes").asLong())
                .isZero();
        server.delete(analyses.path("?hard=true")).ok();
        assertThat(server.client().rooms().blocking().list(ReservedNames.PREFIX))
                .noneMatch(room -> room.room().endsWith(":" + analyses.project()));
    }

    @Test
    void invalidSourceFilterOrTimeRangeIsRejectedWithoutCreatingALogAnalysis() {
        Map.of(
                        "{'file':'file-0'}", "FILE_NOT_FOUND",
                        "{'room':'no such room'}", "ROOM_NOT_FOUND",
                        "{'room':'{logs}:catalogue'}", "INVALID_ARGUMENT",
                        "{'room':'a','file':'b'}", "INVALID_ARGUMENT",
                        "{'colour__eq':'red'}", "INVALID_ARGUMENT",
                        "{'from':'yesterday'}", "INVALID_ARGUMENT",
                        "{'from':2000,'to':1000}", "INVALID_ARGUMENT")
                .forEach((json, code) ->
                        assertThat(analyses.post(json).code()).as(json).isEqualTo(code));
        assertThat(analyses.list("").path("data")).isEmpty();
        String foreign = AnalysisFixture.of(server).start("{}");
        assertThat(server.get(analyses.path("/analyses/" + foreign)).code()).isEqualTo("ANALYSIS_NOT_FOUND");
    }

    /** Without a worker, the analyses of a file wait. */
    @Test
    @Tag("nightly")
    void queuedAnalysesResumeAfterRestartUnlessTheyWereCancelled(@TempDir Path data) throws Exception {
        String[] settings = {
            "persistence.enabled=true", "persistence.dir=" + data, "logs.analyses_max=101", "logs.worker_threads=0"
        };
        String project;
        String overGap;
        List<String> ids = new ArrayList<>();
        try (LogServerFixture first = LogServerFixture.start(settings)) {
            AnalysisFixture waiting = AnalysisFixture.of(first);
            project = waiting.project();
            Iterator<JsonNode> notices = notices(first, "");
            String request = "{'file':'" + waiting.upload("one line\n") + "'}";
            IntStream.range(0, 100).forEach(_ -> ids.add(waiting.start(request)));
            first.send(
                            "PUT",
                            waiting.path("/classes/rules.yaml"),
                            "rules: [{id: a, any: one line, category: external}]")
                    .ok();
            assertThat(waiting.post(request).code()).isEqualTo("TOO_MANY_REQUESTS");

            first.delete(waiting.path("/analyses/" + ids.removeFirst())).ok();
            assertThat(end(notices).path("status").asText()).isEqualTo("cancelled");
            ids.add(waiting.start(request));
            assertThat(waiting.post(request).text()).contains("LIMIT_REACHED", "logs.analyses_max");
            assertThat(AnalysisFixture.of(first)
                            .completed("{}")
                            .at("/result/summary/partial")
                            .isNull())
                    .isTrue();
            // As after a crash, the input ends behind its last event.
            AnalysisFixture other = AnalysisFixture.of(first);
            other.upload("one line\n");
            String input = LogProjectRooms.INPUT + other.project();
            BlockingRooms<String> rooms = first.client().rooms().blocking();
            rooms.remove(input, rooms.publish(input, "gone").offset());
            overGap = other.post("{}", "X-Request-Id", "before").ok().path("id").asText();
        }
        settings[3] = "logs.worker_threads=1";
        try (LogServerFixture second = LogServerFixture.start(settings)) {
            AnalysisFixture resumed = new AnalysisFixture(second, project);
            ids.forEach(
                    id -> assertThat(resumed.ended(id).path("records").asLong()).isEqualTo(1));
            assertThat(resumed.get(ids.getFirst())
                            .at("/result/summary/classes/external")
                            .asLong())
                    .isEqualTo(1);
            assertThat(new AnalysisFixture(second, AnalysisId.parse(overGap).project())
                            .ended(overGap)
                            .at("/result/summary/partial")
                            .isNull())
                    .isTrue();
            Eventually.until(() ->
                    second.get("/api/v1/streams/request_before/events").text().contains("analysis.completed"));
            assertThat(resumed.list("status=cancelled").path("data")).hasSize(1);
        }
    }
}
