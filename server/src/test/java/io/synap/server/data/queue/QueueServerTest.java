package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests queues on a full server: identical errors on every transport, metrics, and recovery after a restart. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class QueueServerTest {

    @TempDir
    Path folder;

    private SynapConfig config(String... more) {
        List<String> sets = new ArrayList<>(List.of(
                "persistence.dir=" + folder.resolve("data"), "http.port=0", "resp.port=0", "metrics.host=false"));
        sets.addAll(List.of(more));
        return SynapConfig.load(null, Map.of(), sets);
    }

    private static HttpResponse<String> http(TestServer server, String method, String path, String json)
            throws IOException, InterruptedException {
        TestRequest request = server.request(path).method(method, quoted(json));
        if (!json.isEmpty()) {
            request.asJson();
        }
        return TestHttpClient.sendOnce(request);
    }

    private static String quoted(String json) {
        return json.replace('\'', '"');
    }

    /** An error and the request that causes it on each transport. */
    enum Refusal {
        UNKNOWN(
                ErrorCode.QUEUE_NOT_FOUND,
                "QPUBLISH no x",
                "POST /api/v1/queues/no/messages {'payload':'x'}",
                "queue.publish {'queue':'no','payload':'x'}"),
        FULL(
                ErrorCode.QUEUE_FULL,
                "QPUBLISH full x",
                "POST /api/v1/queues/full/messages {'payload':'x'}",
                "queue.publish {'queue':'full','payload':'x'}"),
        NEVER_FITS(
                ErrorCode.MESSAGE_TOO_LARGE,
                "QPUBLISH full " + "x".repeat(300),
                "POST /api/v1/queues/full/messages {'payload':'" + "x".repeat(300) + "'}",
                "queue.publish {'queue':'full','payload':'" + "x".repeat(300) + "'}"),
        LEASE_LOST(
                ErrorCode.LEASE_LOST,
                "QACK full 1-7",
                "POST /api/v1/queues/full/messages/1-7/ack",
                "queue.ack {'queue':'full','receipt':'1-7'}"),
        NOT_IN_FLIGHT(
                ErrorCode.LEASE_LOST,
                "QEXTEND full 1000 1",
                "POST /api/v1/queues/full/messages/1/extend {'lease_ms':1000}",
                "queue.extend {'queue':'full','message_id':'1','lease_ms':1000}"),
        ACKED_TWICE(
                ErrorCode.MESSAGE_NOT_FOUND,
                "QACK done 1-1",
                "POST /api/v1/queues/done/messages/1-1/ack",
                "queue.ack {'queue':'done','receipt':'1-1'}"),
        NOT_DEAD(
                ErrorCode.MESSAGE_NOT_FOUND,
                "QDEADGET full 1",
                "GET /api/v1/queues/full/dead-letters/1",
                "queue.deadget {'queue':'full','message_id':'1'}"),
        BAD_SETTING(
                ErrorCode.INVALID_ARGUMENT,
                "QCREATE full PRIORITY 10",
                "PUT /api/v1/queues/full {'default_priority':10}",
                "queue.create {'name':'full','config':{'default_priority':10}}"),
        BAD_RECEIPT(
                ErrorCode.INVALID_ARGUMENT,
                "QACK full one",
                "POST /api/v1/queues/full/messages/one/ack",
                "queue.ack {'queue':'full','message_id':'one'}"),
        BAD_CURSOR(
                ErrorCode.INVALID_CURSOR,
                "QDEAD full CURSOR x",
                "GET /api/v1/queues/full/dead-letters?cursor=x",
                "queue.dead {'queue':'full','cursor':'x'}"),
        TOO_MANY(
                ErrorCode.LIMIT_REACHED,
                "QCREATE third",
                "PUT /api/v1/queues/third {}",
                "queue.create {'name':'third'}"),
        TOO_LARGE(
                ErrorCode.MESSAGE_TOO_LARGE,
                "QPUBLISH done " + "x".repeat(1025),
                "POST /api/v1/queues/done/messages {'payload':'" + "x".repeat(1025) + "'}",
                "queue.publish {'queue':'done','payload':'" + "x".repeat(1025) + "'}");

        private final ErrorCode code;
        private final String resp;
        private final String rest;
        private final String envelope;

        Refusal(ErrorCode code, String resp, String rest, String envelope) {
            this.code = code;
            this.resp = resp;
            this.rest = rest;
            this.envelope = envelope;
        }
    }

    @ParameterizedTest
    @EnumSource
    void errorCodesAreTheSameOnEveryTransport(Refusal refusal) throws Exception {
        TestServer server = TestServer.start(
                config("persistence.enabled=false", "limits.queues_max=2", "limits.message_bytes_max=1kb"));
        try (RespClient client = new RespClient(server.respPort())) {
            client.call("QCREATE", "full", "MAXLEN", "1", "MAXBYTES", "300");
            client.call("QPUBLISH", "full", "x");
            client.call("QCREATE", "done");
            client.call("QPUBLISH", "done", "x");
            client.call("QRECEIVE", "done", "c");
            client.call("QACK", "done", "1-1");
            ErrorCode code = refusal.code;
            String said = String.valueOf(client.call(refusal.resp.split(" ")));
            assertThat(said).contains(code.respPrefix() + " ");
            if (code.kind() == ErrorCode.Kind.REJECTED) {
                assertThat(said).contains(code.message());
            }
            String[] rest = refusal.rest.split(" ", 3);
            HttpResponse<String> problem = http(server, rest[0], rest[1], rest.length == 3 ? rest[2] : "");
            assertThat(problem.statusCode()).isEqualTo(code.httpStatus());
            assertThat(problem.body()).contains("\"code\":\"" + code + "\"");
            String[] envelope = refusal.envelope.split(" ", 2);
            HttpResponse<String> inside = http(
                    server,
                    "POST",
                    "/api/v1/command",
                    "{'command':'" + envelope[0] + "','payload':" + envelope[1] + "}");
            assertThat(inside.statusCode()).isEqualTo(200);
            assertThat(inside.body()).contains("\"success\":false").contains("\"code\":\"" + code + "\"");
        } finally {
            server.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void acknowledgedQueueWritesSurviveARestart(boolean snapshot) throws Exception {
        TestServer server = TestServer.start(config("expiry.interval_millis=60000"));
        Map<String, Object> before;
        try (RespClient client = new RespClient(server.respPort())) {
            client.call("QCREATE", "jobs", "MAXLEN", "9", "LEASE", "600000", "MAXDELIVERIES", "3", "PREFETCH", "7");
            for (String payload : List.of("acked", "in flight", "nacked", "rejected", "waiting", "x".repeat(40_000))) {
                client.call("QPUBLISH", "jobs", payload, "DEDUP", "id of " + payload.charAt(0), "HEADER", "h", "v");
            }
            assertThat(list(client.call("QRECEIVE", "jobs", "c", "COUNT", "4"))).hasSize(4);
            assertThat(client.call("QACK", "jobs", "1-1")).isEqualTo(1L);
            assertThat(client.call("QNACK", "jobs", "3-1", "ERROR", "first")).isEqualTo(1L);
            if (snapshot) {
                assertThat(client.call("SAVE")).isEqualTo("OK");
            }
            assertThat(client.call("QREJECT", "jobs", "4-1", "ERROR", "never")).isEqualTo(1L);
            assertThat(client.call("QPUBLISH", "jobs", "later", "DELAY", "3600000"))
                    .isEqualTo("7");
            before = stats(client);
        } finally {
            server.close();
        }
        server = TestServer.start(config());
        try (RespClient client = new RespClient(server.respPort())) {
            Map<String, Object> after = stats(client);
            assertThat(after).isEqualTo(before);
            assertThat(after).containsEntry("max_depth", 9L).containsEntry("prefetch", 7L);
            assertThat(after).containsEntry("in_flight", 1L).containsEntry("dead_letters", 1L);
            assertThat(String.valueOf(client.call("QACK", "jobs", "1-1"))).contains("MESSAGENOTFOUND");
            List<?> received = list(client.call("QRECEIVE", "jobs", "d", "COUNT", "9"));
            assertThat(receipts(received)).containsExactly("3-2", "5-1", "6-1");
            assertThat(list(received.getFirst()).get(2)).isEqualTo(2L);
            assertThat(list(received.get(2)).get(1)).isEqualTo("x".repeat(40_000));
            assertThat(client.call("QACK", "jobs", "2-1")).isEqualTo(1L);
            assertThat(String.valueOf(client.call("QDEADGET", "jobs", "4"))).contains("never", "rejected");
            assertThat(client.call("QPUBLISH", "jobs", "again", "DEDUP", "id of w"))
                    .isEqualTo("5");
            assertThat(client.call("QPUBLISH", "jobs", "new")).isEqualTo("8");
        } finally {
            server.close();
        }
    }

    private static List<?> list(@Nullable Object reply) {
        return (List<?>) Objects.requireNonNull(reply);
    }

    private static Stream<Object> receipts(List<?> messages) {
        return messages.stream().map(each -> list(each).getFirst());
    }

    /** Returns the queue's statistics and settings, except those that change without a command. */
    private static Map<String, Object> stats(RespClient client) throws IOException {
        Map<String, Object> stats = new LinkedHashMap<>();
        List<?> flat = list(client.call("QSTATS", "jobs"));
        for (int i = 0; i < flat.size(); i += 2) {
            stats.put((String) flat.get(i), flat.get(i + 1));
        }
        assertThat(stats.remove("oldest_ready_age_ms")).isNotNull();
        return stats;
    }

    @Test
    void queuesBeyondTheMetricCardinalityLimitShareOneLabelValue() throws Exception {
        TestServer server = TestServer.start(config("persistence.enabled=false", "metrics.names_max=1"));
        try (RespClient client = new RespClient(server.respPort())) {
            for (String command : List.of(
                    "QCREATE jobs",
                    "QPUBLISH jobs a PRIORITY 9",
                    "QPUBLISH jobs b",
                    "QRECEIVE jobs c",
                    "QREJECT jobs 1-1",
                    "QPUBLISH unknown x",
                    "QCREATE second",
                    "QCREATE third",
                    "QPUBLISH second a",
                    "QRECEIVE third c")) {
                client.call(command.split(" "));
            }
            http(server, "POST", "/api/v1/queues/jobs/receive", "{'max':9}");
            http(server, "POST", "/api/v1/queues/jobs/receive", "{}");
            http(server, "POST", "/api/v1/queues/unknown/receive", "{}");
            String page = http(server, "GET", "/metrics", "").body();
            assertThat(page)
                    .contains(series("operations_total", "operation=\"publish\",queue=\"jobs\",status=\"success\"", 2))
                    .contains(series("operations_total", "operation=\"receive\",queue=\"jobs\",status=\"success\"", 2))
                    .contains(series("operations_total", "operation=\"receive\",queue=\"jobs\",status=\"empty\"", 1))
                    .contains(series("operations_total", "operation=\"publish\",queue=\"other\",status=\"success\"", 1))
                    .contains(series("operations_total", "operation=\"publish\",queue=\"other\",status=\"error\"", 1))
                    .contains(series("operations_total", "operation=\"receive\",queue=\"other\",status=\"error\"", 1))
                    .contains(series("operations_total", "operation=\"receive\",queue=\"other\",status=\"empty\"", 1))
                    .contains(series("operation_duration_seconds_count", "operation=\"publish\",queue=\"jobs\"", 2, ""))
                    .contains(series("depth", "queue=\"jobs\"", 1))
                    .contains(series("depth", "queue=\"other\"", 1))
                    .contains(series("depth_by_priority", "priority=\"4\",queue=\"other\"", 1))
                    .contains(series("in_flight_messages", "queue=\"jobs\"", 1))
                    .contains(series("consumers", "queue=\"jobs\"", 1))
                    .contains(series("dlq_messages", "queue=\"jobs\"", 1))
                    .contains("synap_queue_oldest_message_age_seconds{queue=\"other\"}")
                    .doesNotContain("queue=\"unknown\"")
                    .doesNotContain("queue=\"second\"")
                    .doesNotContain("synap_queue_memory_bytes 0.0")
                    .contains("synap_queue_memory_bytes ");
        } finally {
            server.close();
        }
    }

    private static String series(String name, String labels, long value) {
        return series(name, labels, value, ".0");
    }

    private static String series(String name, String labels, long value, String fraction) {
        return "synap_queue_" + name + "{" + labels + "} " + value + fraction;
    }
}
