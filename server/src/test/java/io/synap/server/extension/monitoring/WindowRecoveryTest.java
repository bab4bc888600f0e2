package io.synap.server.extension.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests metric windows across a crash and a leader change. */
@Timeout(300)
@Tag("nightly")
class WindowRecoveryTest {
    private static final String BATCH =
            "{\"method\":\"GET\",\"path\":\"/a\",\"status\":200,\"duration_ms\":1}\n".repeat(100);
    private static final String REQUESTS = "/api/v1/projects/shop/requests";

    @TempDir
    Path folder;

    /** Waits until the windows of each level have all stored records. */
    private static void awaitAllCountedOnce(Function<String, JsonNode> get) {
        long records = 100
                * get.apply("/api/v1/streams/%7Blogs%7D:requests:shop")
                        .path("length")
                        .asLong();
        assertThat(records).isPositive();
        String status = "/api/v1/monitor/metrics/status";
        Eventually.untilAskingRarely(
                () -> get.apply(status).at("/data/0/folded").asLong() >= records);
        assertThat(ApiTrafficFixture.rows(get.apply(status), "folded", "late", "lost_batches"))
                .containsExactly(records + " 0 0");
        for (String size : List.of("1m", "1h", "1d")) {
            List<String> counts =
                    ApiTrafficFixture.rows(get.apply("/api/v1/monitor/metrics?windowSize=" + size), "trafficCount");
            assertThat(counts.stream().mapToLong(Long::parseLong).sum()).isEqualTo(records);
        }
    }

    /** Stream offsets have a gap after the process is killed. */
    @Test
    void trafficMetricsCountEachRequestExactlyOnceAfterAServerCrash() {
        try (TestHttpClient http = new TestHttpClient()) {
            for (int life = 0; life < 2; life++) {
                try (ServerProcess server = ServerProcess.start(folder)) {
                    if (life == 0) {
                        var _ = send(http, server, "/api/v1/projects", "{\"id\":\"shop\"}");
                    }
                    var _ = send(http, server, REQUESTS, BATCH);
                    awaitAllCountedOnce(path -> send(http, server, path, ""));
                    var _ = send(http, server, REQUESTS, BATCH);
                    server.kill();
                }
            }
        }
    }

    private static JsonNode send(TestHttpClient http, ServerProcess server, String path, String body) {
        TestRequest request = TestRequest.to(server.httpPort(), path).method(body.isEmpty() ? "GET" : "POST", body);

        HttpResponse<byte[]> answer =
                http.sendAsync(request, BodyHandlers.ofByteArray()).join();
        return new LogServerFixture.Answer(answer.statusCode(), answer.headers(), answer.body()).ok();
    }

    @Test
    void trafficMetricsCountEachRequestExactlyOnceAcrossLeaderChanges() throws IOException {
        List<LogServerFixture> members = LogServerFixture.cluster(folder, 3);
        try {
            LogServerFixture any = members.getFirst();
            Eventually.untilAskingRarely(() -> any.get("/api/v1/projects").status() == 200);
            any.post("/api/v1/projects", "{\"id\":\"shop\"}").ok();
            for (int change = 0; change < 2; change++) {
                members.forEach(member -> member.post(REQUESTS, BATCH).ok());
                JsonNode leader = any.get("/api/v1/cluster").ok().path("leader");
                any.post("/api/v1/cluster/drain", "{\"node\":" + leader + "}").ok();
                for (LogServerFixture member : members) {
                    Eventually.untilAskingRarely(
                            () -> member.post(REQUESTS, BATCH).status() == 200);
                }
                assertThat(any.get("/api/v1/cluster").ok().path("leader")).isNotEqualTo(leader);
                members.forEach(
                        member -> awaitAllCountedOnce(path -> member.get(path).ok()));
            }
        } finally {
            members.forEach(LogServerFixture::close);
        }
    }
}
