package io.synap.server.core.performance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.sentry.FakeSentry;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The performance monitor of a whole server. */
class PerformanceTest {
    private static final String PATH = "/api/v1/performance";
    private static final String ALERTS = "/api/v1/projects/ops/alerts";
    private static final String ADMIN = "an-administrator-key-with-enough-characters";

    @TempDir
    Path folder;

    private final TestHttpClient client = new TestHttpClient();

    @SuppressWarnings("NullAway.Init") // Each test starts the server with its own settings.
    private TestServer server;

    private String key = "";

    private SynapConfig config(String... more) {
        Stream<String> usual = Stream.of("http.port=0", "resp.port=0", "persistence.dir=" + folder.resolve("data"));
        return SynapConfig.load(
                null, Map.of(), Stream.concat(usual, Stream.of(more)).toList());
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private JsonNode ask(String request) throws Exception {
        return client.ask(server, key, request.replace('\'', '"'));
    }

    private JsonNode done(String request) throws Exception {
        JsonNode answer = ask(request);
        assertThat(answer.has("http_status")).as("%s: %s", request, answer).isFalse();
        return answer;
    }

    @Test
    void latencyBaselinesSurviveARestart() throws Exception {
        server = TestServer.of(SynapServer.start(config("performance.samples_min=3")));
        for (int i = 0; i < 3; i++) {
            done("PUT /api/v1/kv/a 1");
        }
        Eventually.holds(() -> !done("POST " + PATH + "/baselines/capture {'operation':'kv.set'}")
                .get("baselines")
                .isEmpty());
        JsonNode before = done("GET " + PATH + "/baselines");
        assertThat(done("GET " + PATH).findValuesAsText("operation")).contains("kv.set", "PUT /api/v1/kv/{key}");
        assertThat(server.extensions().isRuntimeCreated()).isFalse();
        server.close();

        server = TestServer.of(SynapServer.start(config()));
        assertThat(done("GET " + PATH + "/baselines")).isEqualTo(before);
        assertThat(before.findValuesAsText("source")).contains("captured");
        // Each configured baseline belongs to an operation that exists.
        for (JsonNode each : before.get("baselines")) {
            done("PUT " + PATH + "/baselines {'mean_ms':1,'operation':" + each.get("operation") + "}");
        }
        assertThat(ask("PUT " + PATH + "/baselines {'operation':'kv.gte','mean_ms':1}")
                        .path("code")
                        .asText())
                .isEqualTo("INVALID_ARGUMENT");
    }

    @Test
    void outOfMemoryCountsAsAServerFaultButClientErrorsDoNot() throws Exception {
        server = TestServer.of(
                SynapServer.start(config("memory.max=16mb", "memory.policy=noeviction", "persistence.enabled=false")));
        for (String wrong :
                List.of("GET /api/v1/kv/none", "GET /nowhere", "POST /snapshot", "POST /api/v1/command {")) {
            assertThat(ask(wrong).has("http_status")).as(wrong).isTrue();
        }
        assertThat(done("GET /metrics/summary").get("faults").asInt()).isZero();

        String value = "x".repeat(500_000);
        int refused = 0;
        for (int i = 0; refused < 5; i++) {
            refused += ask("PUT /api/v1/kv/k" + i + " " + value).has("http_status") ? 1 : 0;
        }
        JsonNode now = done("GET " + PATH);
        assertThat(now.get("faults").asInt()).isEqualTo(5);
        assertThat(now.findValuesAsText("metric")).contains("data", "error_rate");
    }

    @Test
    void overloadRejectionsOverWebSocketAndRespAreCountedAsServerErrors() throws Exception {
        server = TestServer.of(SynapServer.start(config("pubsub.subscriptions_max=1", "persistence.enabled=false")));
        int port = server.httpPort();
        try (TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient socket = new JsonWebSocketClient(http, port, "/ws", null);
                RespClient resp = new RespClient(server.respPort())) {
            socket.ask("pubsub.subscribe", "{'channels':['a']}");
            socket.ask("no.such_command", "{}");
            assertThat(socket.ask("pubsub.subscribe", "{'channels':['b']}").toString())
                    .contains("OVERLOADED");
            assertThat(done("GET /metrics/summary").get("faults").asInt()).isEqualTo(1);

            assertThat(resp.call("INCR")).asString().contains("ERR");
            assertThat(resp.call("SUBSCRIBE", "c")).asString().contains("BUSY");
            assertThat(done("GET /metrics/summary").get("faults").asInt()).isEqualTo(2);
        }
    }

    @Test
    void firingPerformanceAlertIsSentToItsNotificationChannelAndToSentry() throws Exception {
        try (FakeSentry sentry = new FakeSentry()) {
            Path dsn = Files.writeString(folder.resolve("dsn"), "https://hidden@");
            assertThatThrownBy(() -> SynapServer.check(config("performance.sentry_dsn_file=" + dsn)))
                    .isInstanceOf(IOException.class)
                    .hasMessageNotContaining("hidden");
            server = TestServer.of(
                    SynapServer.start(config("performance.sentry_dsn_file=" + Files.writeString(dsn, sentry.dsn()))));
            done("POST /api/v1/projects {'id':'ops'}");
            done("POST " + ALERTS + "/channels {'id':'team','type':'room','room':'ops-alerts'}");
            done("POST " + PATH + "/metrics/cache_ms {'type':'histogram','values':" + Collections.nCopies(30, 16)
                    + "}");
            done("POST " + ALERTS + "/rules {'id':'slow','type':'performance','channels':['team'],"
                    + "'filters':{'operation':'custom.cache_ms'}}");

            String summary = "custom.cache_ms takes 16 ms, 60 % more than its baseline of 10 ms (gt 20 %)";
            assertThat(sentry.next().at("/logentry/formatted").asText()).isEqualTo(summary);
            Eventually.holds(() ->
                    ask("GET /api/v1/streams/ops-alerts/events").toString().contains(summary));
            assertThat(done("GET /api/v1/config").toString()).doesNotContain("abc123");

            done("DELETE " + PATH + "/metrics/cache_ms");
            done("PUT " + ALERTS + "/rules/slow {'interval_ms':1000}");
            Eventually.holds(() -> done("GET " + ALERTS + "/history")
                    .findValuesAsText("status")
                    .contains("resolved"));
        }
    }

    @Test
    void clientWithoutMetricsPermissionSeesOnlyTheHealthStatus() throws Exception {
        server = TestServer.of(
                SynapServer.start(config("auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN))));
        assertThat(done("GET /health/metrics").fieldNames()).toIterable().containsExactly("status");
        key = ADMIN;
        assertThat(done("GET /health/metrics").has("resources")).isTrue();
        done("POST /api/v1/projects {'id':'ops'}");
        done("POST " + PATH + "/metrics/backlog {'type':'gauge','value':7,'labels':{'shop':'eu'}}");
        String rule = " {'id':'r','type':'performance','metric':'custom.backlog','threshold':5}";
        assertThat(done("POST " + ALERTS + "/dry-run" + rule)
                        .at("/alerts/0/summary")
                        .asText())
                .isEqualTo("backlog is 7 (gt 5)");
        done("POST " + ALERTS + "/rules" + rule);

        key = done("POST /api/v1/auth/tokens"
                        + " {'username':'ann','permissions':[{'resource':'logs:ops','actions':['*']}]}")
                .get("token")
                .asText();
        done("GET " + ALERTS + "/rules/r");
        assertThat(done("GET /health/metrics").fieldNames()).toIterable().containsExactly("status");
        for (String request : List.of(
                "GET " + PATH,
                "GET " + PATH + "/report?format=html",
                "GET /metrics/summary",
                "POST " + PATH + "/metrics/backlog {'type':'gauge','value':1}",
                "POST " + ALERTS + "/dry-run" + rule,
                "POST " + ALERTS + "/dry-run {'id':'r'}",
                "POST " + ALERTS + "/rules {'id':'all','type':'performance'}",
                "PUT " + ALERTS + "/rules/r {'metric':'disk'}")) {
            assertThat(ask(request).path("code").asText()).as(request).isEqualTo("NO_PERMISSION");
        }
    }
}
