package io.synap.server.process.logging;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.MockHttpServer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a running server reports its requests in logs, lists and counters. */
class RequestObservabilityTest {
    private static final String SECRET = "s3cret-value";
    private static final String KEY = "user-7-token";
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final TestHttpClient client = TestHttpClient.offeringHttp2();

    @TempDir
    Path folder;

    @Test
    @Tag("ci")
    void logLinesContainRequestIdButNoKeysOrValues() throws Exception {
        List<JsonNode> lines = new ArrayList<>();
        String log;
        try (ServerProcess server = ServerProcess.start(folder.resolve("data"), "logging.level=debug")) {
            send(server.httpPort(), "PUT", "/api/v1/kv/" + KEY, SECRET, "trace-1");
            send(
                    server.httpPort(),
                    "POST",
                    "/api/v1/command",
                    "{\"command\":\"kv.set\",\"request_id\":\"envelope-7\",\"payload\":{\"key\":\"" + KEY
                            + "\",\"value\":\"" + SECRET + "\",\"if_version\":99}}",
                    "trace-2");
            send(server.httpPort(), "POST", "/api/v1/command", "{\"command\":\"" + SECRET, "trace-3");
            send(server.httpPort(), "GET", "/" + SECRET, "", "trace-4");
            send(server.httpPort(), "DELETE", "/api/v1/kv/none", "", "");
            assertThat(server.stop()).isZero();
            log = server.log();
        }
        for (String line : log.lines().toList()) {
            lines.add(JSON.readTree(line));
        }
        assertThat(log).doesNotContain(SECRET).doesNotContain(KEY);
        JsonNode put = answered(lines, "trace-1");
        assertThat(put.get("correlationId").asText()).isEqualTo("trace-1");
        assertThat(put.get("method").asText()).isEqualTo("PUT");
        assertThat(put.get("path").asText()).isEqualTo("/api/v1/kv/{key}");
        assertThat(put.get("command").asText()).isEqualTo("kv.set");
        assertThat(put.get("status").asInt()).isEqualTo(201);
        assertThat(put.get("failed").asBoolean()).isFalse();
        assertThat(put.get("micros").asLong()).isPositive();
        JsonNode enveloped = answered(lines, "envelope-7");
        assertThat(enveloped.get("command").asText()).isEqualTo("kv.set");
        assertThat(enveloped.get("status").asInt()).isEqualTo(200);
        assertThat(enveloped.get("failed").asBoolean()).isTrue();
        assertThat(answered(lines, "trace-3").get("status").asInt()).isEqualTo(400);
        assertThat(answered(lines, "trace-4").get("path").asText()).isEqualTo("(none)");
        assertThat(enveloped.get("correlationId").asText()).isEqualTo("envelope-7");
        assertThat(lines.getLast().path("method").asText()).isEqualTo("DELETE");
        assertThat(lines.getLast().get("correlationId").asText()).isEqualTo(TRACE);
        assertThat(lines.getLast().get("request_id").asText()).isNotEmpty().isNotEqualTo(TRACE);
    }

    @Test
    @Tag("ci")
    void warningLoggedForARedisConnectionContainsTraceAndSpanIds() throws Exception {
        try (MockHttpServer collector = MockHttpServer.responding(200, "");
                ServerProcess server = ServerProcess.startTraced(collector.url(), folder.resolve("data"))) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.respPort())) {
                socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThat(socket.getInputStream().readAllBytes()).isNotEmpty();
            }
            assertThat(server.stop()).isZero();
            String warning = server.log()
                    .lines()
                    .filter(line -> line.contains("it sent HTTP or TLS"))
                    .findFirst()
                    .orElseThrow();
            assertThat(JSON.readTree(warning).path("trace_id").asText()).matches("[0-9a-f]{32}");
            assertThat(JSON.readTree(warning).path("span_id").asText()).matches("[0-9a-f]{16}");
        }
    }

    @Test
    void clientListAndHitMissCountersIncludeBothRespAndHttpTraffic() throws Exception {
        try (TestServer server = TestServer.restarting(folder.resolve("data"));
                RespClient resp = new RespClient(server.respPort())) {
            resp.call("SET", "a", "1");
            resp.call("GET", "a");
            resp.call("GET", "b");
            // Not in the form that the fast lane takes.
            resp.call("get", "b");
            send(server.httpPort(), "GET", "/api/v1/kv/b", "", "r");
            String clients = send(server.httpPort(), "GET", "/clients", "", "r");
            assertThat(clients).contains("\"protocol\":\"http\"").contains("\"cmd\":\"get\"");
            assertThat(JSON.readTree(clients).get("count").asInt()).isEqualTo(2);
            JsonNode counts = JSON.readTree(send(server.httpPort(), "GET", "/kv/stats", "", "r"))
                    .get("operations");
            assertThat(counts.get("gets").asInt()).isEqualTo(4);
            assertThat(counts.get("hits").asInt()).isEqualTo(1);
            assertThat(counts.get("misses").asInt()).isEqualTo(3);
            assertThat(send(server.httpPort(), "GET", "/metrics", "", "r"))
                    .contains("synap_kv_operations_total{operation=\"get\",status=\"miss\"} 3.0")
                    .contains("synap_kv_operations_total{operation=\"get\",status=\"success\"} 1.0");
        }
    }

    private static JsonNode answered(List<JsonNode> lines, String requestId) {
        List<JsonNode> found = lines.stream()
                .filter(line -> line.path("request_id").asText().equals(requestId))
                .toList();
        assertThat(found).as(requestId).hasSize(1);
        assertThat(found.getFirst().get("message").asText()).isEqualTo("answered");
        return found.getFirst();
    }

    private String send(int port, String method, String path, String body, String requestId)
            throws IOException, InterruptedException {
        TestRequest request = TestRequest.to(port, path)
                .method(method, body)
                .header("traceparent", "00-" + TRACE + "-b7ad6b7169203331-01");
        if (!requestId.isEmpty()) {
            request.header("x-request-id", requestId);
        }
        return client.send(request).body();
    }
}
