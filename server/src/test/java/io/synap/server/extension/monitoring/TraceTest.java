package io.synap.server.extension.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.room.NewEvent;
import io.synap.client.room.Trim;
import io.synap.monitoring.request.RequestRecordStore;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the trace tree of correlated requests. In the test strings, {@code @} stands for the project name, which is
 * also the correlation id.
 */
final class TraceTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();
    private final String traceId = "%032x".formatted(0xabc000000000L + Long.parseLong(project.substring(1)));
    private final long start = System.currentTimeMillis() - 60_000;

    private JsonNode post(String path, String body) {
        String text = body.replace('\'', '"').replace("@", project).replace("TRACE", traceId);
        return server.post("/api/v1" + path.replace("@", project), text).ok();
    }

    private String request(int millis, String path, String fields) {
        return "{'method':'GET','path':'/%s','status':200,'duration_ms':5,'time_ms':%d,%s}\n"
                .formatted(path, start + millis, fields);
    }

    private void send(String... requests) {
        assertThat(post("/projects/@/requests", String.join("", requests))
                        .path("rejected")
                        .asInt())
                .isZero();
    }

    private JsonNode trace(String id, String query) {
        return server.get("/api/v1/trace/" + id + "?timeout_ms=30000&project=" + project + query)
                .ok();
    }

    private List<String> lines(JsonNode trace) {
        List<String> lines = new ArrayList<>();
        addLines(trace.path("nodes"), "", lines);
        assertThat(lines).hasSize(trace.path("count").asInt());
        return lines;
    }

    private void addLines(JsonNode nodes, String indent, List<String> lines) {
        for (JsonNode node : nodes) {
            String summary = node.path("summary").asText().replace(project, "@");
            lines.add(indent + node.path("kind").asText() + " " + summary
                    + (node.path("failed").asBoolean() ? " failed" : ""));
            addLines(node.path("children"), indent + " ", lines);
        }
    }

    private void storeChain() {
        send(
                request(
                        0,
                        "orders",
                        "'id':'@-r','correlation_id':'@','trace_id':'TRACE','span_id':'00000000000000a1','capture':{}"),
                request(
                        20,
                        "charges",
                        "'trace_id':'TRACE','span_id':'00000000000000b2','parent_span_id':'00000000000000a1','capture':{}"),
                request(30, "other", "'correlation_id':'@0x'"));
        server.client().rooms().blocking().create(project);
        String event = post(
                        "/streams/@/events",
                        "{'event':'placed','metadata':{'correlation_id':'@','causation_id':'@-r'}}")
                .path("id")
                .asText();
        post("/jobs", "{'type':'@','handler':'worker'}");
        String job = post("/jobs/@/run", "{'correlation_id':'@','causation_id':'" + event + "'}")
                .path("id")
                .asText();
        BlockingQueues<String> queues = server.client().queues().blocking();
        queues.create(project);
        for (String payload : List.of("acknowledged", "dead", "leased")) {
            post("/queues/@/messages", "{'payload':'" + payload + "','headers':{'X-Correlation-Id':'@'}}");
        }
        post("/queues/@/messages", "{'payload':'','headers':{'traceparent':'00-TRACE-00000000000000b2-01'}}");
        queues.ack(queues.receive(project).orElseThrow());
        queues.reject(queues.receive(project).orElseThrow(), "no stock");
        assertThat(queues.receive(project, Duration.ZERO)).isPresent();
        post("/projects/@/logs", """
            {'time':%d,'msg':'by request','requestId':'@-r'}
            {'time':%d,'msg':'by span','level':'error','trace_id':'TRACE','span_id':'00000000000000b2'}
            {'time':%d,'msg':'by correlation','correlationId':'@'}
            {'time':%d,'msg':'by job','job_id':'%s'}
            {'msg':'only mentions @','correlation_id':'@0x'}
            """.formatted(start + 1, start + 21, start + 40, start + 50, job));
    }

    @Test
    void lookupsByCorrelationIdByTraceIdAndByRequestIdReturnTheSameTrace() {
        storeChain();
        Eventually.until(() -> trace(project, "").path("count").asInt() == 12);
        for (String id : List.of(project, traceId.toUpperCase(Locale.ROOT), project + "-r")) {
            JsonNode trace = trace(id, "");
            assertThat(lines(trace).subList(0, 10))
                    .containsExactly(
                            "request GET /orders",
                            " log by request",
                            " request GET /charges",
                            "  log by span failed",
                            "  message @",
                            " event placed",
                            "  job @",
                            "   log by job",
                            "   message {logs}:jobs:@",
                            "log by correlation");
            assertThat(lines(trace).subList(10, 12)).containsExactlyInAnyOrder("message @ failed", "message @");
            assertThat(trace.findValuesAsText("status")).contains("leased", "dead", "ready");
            assertThat(trace.path("incomplete")).isEmpty();
            assertThat(trace.findValuesAsText("snapshot_id"))
                    .map(snapshot -> server.get("/api/v1/replay/" + snapshot)
                            .ok()
                            .path("path")
                            .asText())
                    .containsExactlyInAnyOrder("/orders", "/charges");
        }
        server.delete("/api/v1/jobs/" + project).ok();
    }

    @Test
    void traceShowsEachRunOfAReusedJobId() {
        post("/jobs", "{'type':'@','handler':'worker'}");
        post("/jobs/@/run", "{'key':'k','correlation_id':'@'}");
        post("/jobs/runs/@:k/cancel", "{}");
        post("/jobs/@/run", "{'key':'k','correlation_id':'@'}");

        assertThat(trace(project, "").findValuesAsText("status")).contains("cancelled", "waiting");
        server.delete("/api/v1/jobs/" + project).ok();
    }

    @Test
    void traceTreeToleratesCyclesDuplicatesAndMissingParents() {
        String twice = request(0, "a", "'correlation_id':'@','id':'a','causation_id':'b'");
        send(
                twice,
                twice,
                request(1, "b", "'correlation_id':'@','id':'b','causation_id':'a'"),
                request(2, "self", "'correlation_id':'@','id':'s','causation_id':'s'"),
                request(3, "orphan", "'correlation_id':'@','causation_id':'gone'"),
                request(4, "again", "'correlation_id':'@','id':'b'"),
                request(5, "child", "'correlation_id':'@','causation_id':'b'"));

        assertThat(lines(trace(project, "")))
                .map(line -> line.replace("request GET /", ""))
                .containsExactly("a", " b", "self", "orphan", "again", " child");
    }

    @Test
    void truncatedTraceReportsWhetherTheResultLimitOrTheDepthLimitWasHit() {
        server.client().rooms().blocking().create(project);
        send(IntStream.range(0, 30)
                .mapToObj(i ->
                        request(i, "r" + i, "'correlation_id':'@','id':'%d','causation_id':'%d'".formatted(i, i - 1)))
                .collect(Collectors.joining()));
        server.client()
                .rooms()
                .blocking()
                .publishAll(
                        project,
                        IntStream.range(0, 41)
                                .mapToObj(_ -> NewEvent.of("{}").correlationId(project))
                                .toList());

        JsonNode trace = trace(project, "&limit=40");
        assertThat(trace.path("incomplete"))
                .hasToString(
                        "[{\"source\":\"events\",\"reason\":\"limit\"},{\"source\":\"tree\",\"reason\":\"depth\"}]");
        assertThat(lines(trace))
                .hasSize(70)
                .contains(" ".repeat(23) + "request GET /r23", " ".repeat(23) + "request GET /r29");
        assertThat(lines(trace(project, "&from=" + (start + 1) + "&to=" + (start + 3))))
                .containsExactly("request GET /r1", " request GET /r2");
    }

    @Test
    void traceLookupFindsAnOldRequestButNotARequestTrimmedFromStorage() {
        send(request(0, "removed", "'correlation_id':'@é'"));
        send(request(0, "old", "'correlation_id':'@é'"));
        for (int i = 0; i < 17; i++) {
            send(request(1, "later", "'id':'x'"));
        }
        server.client()
                .rooms()
                .blocking()
                .trim(new RequestRecordStore(server.store(), project).name(), new Trim.KeepEvents(18));

        JsonNode trace = trace(project + "%C3%A9", "");
        assertThat(lines(trace)).containsExactly("request GET /old");
        assertThat(trace.path("incomplete")).isEmpty();
    }

    /** A batch stores only the part of an id that differs from the one before. */
    @Test
    void traceLookupFindsARequestWhoseCorrelationIdSharesAPrefixWithThePreviousId() {
        send(request(0, "first", "'correlation_id':'@-1'"), request(1, "second", "'correlation_id':'@-2'"));

        assertThat(lines(trace(project + "-2", ""))).containsExactly("request GET /second");
    }

    @Test
    void unknownIdReturnsEmptyTraceAndInvalidArgumentsGet400() {
        assertThat(lines(trace("%22%20OR%20*%5C", ""))).isEmpty();
        for (String wrong : List.of("x".repeat(257), "x?limit=0", "x?timeout_ms=30001", "x?from=2&to=1")) {
            assertThat(server.get("/api/v1/trace/" + wrong).status()).as(wrong).isEqualTo(400);
        }
    }
}
