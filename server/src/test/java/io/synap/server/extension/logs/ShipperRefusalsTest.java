package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.gzip;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.codec.Codec;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests ingest permissions and limits on a server that has accounts and no worker to drain the backlog. */
class ShipperRefusalsTest {
    private static final String PUSH = "/loki/api/v1/push";
    private static final String LINE = "{\"streams\":[{\"values\":[[\"0\",\"a\"]]}]}";
    private static final String ADMIN_KEY = "key-of-the-administrator";
    private static final String[] ADMIN = {"Authorization", "Bearer " + ADMIN_KEY, "Content-Type", "application/json"};

    private static LogServerFixture server;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = LogServerFixture.start(
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN_KEY),
                "logs.worker_threads=0",
                "logs.backlog_bytes_max=512kb",
                "logs.request_bytes_max=1mb");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String key(String actions, String project) {
        String request = "{\"name\":\"%s\",\"permissions\":[{\"resource\":\"logs:%1$s\",\"actions\":[%s]}]}"
                .formatted(project, actions);
        return server.post("/auth/keys", request, ADMIN).ok().at("/key/key").asText();
    }

    private static long batches(String project) {
        return server.store().rooms(project).backlog().length();
    }

    @Test
    void apiKeyCanIngestOnlyIntoItsOwnProjectWithBasicOrBearerAuth() {
        String own = server.newProject();
        String key = key("\"write\"", own);
        String basic = "Basic " + Base64.getEncoder().encodeToString(("default:" + key).getBytes(UTF_8));

        assertThat(server.post(PUSH, LINE, "Authorization", basic, "X-Scope-OrgID", own)
                        .status())
                .isEqualTo(204);
        assertThat(server.post(path(own) + PUSH, LINE, "Authorization", "Bearer " + key, "X-Scope-OrgID", "other")
                        .status())
                .isEqualTo(204);
        assertThat(server.post(path(own) + PUSH, LINE).status()).isEqualTo(401);
        for (String route : List.of(PUSH, "/v1/logs", "/_bulk", "/gelf")) {
            assertThat(server.post(route, LINE, "Authorization", basic).status())
                    .isEqualTo(403);
            assertThat(server.post(route, LINE, "Authorization", basic, "X-Scope-OrgID", "other")
                            .status())
                    .isEqualTo(403);
            assertThat(server.post(path("other") + route, LINE, "Authorization", basic)
                            .status())
                    .isEqualTo(403);
        }
        assertThat(batches(own)).isEqualTo(2);
    }

    @Test
    void logPushAutoCreatesAMissingProjectOnlyIfTheClientHasConfigurePermission() {
        String id = LogServerFixture.newId();

        assertThat(server.post(path(id) + PUSH, LINE, "Authorization", "Bearer " + key("\"write\"", id))
                        .toString())
                .startsWith("404")
                .contains("may not create it");
        assertThat(server.post(path(id) + PUSH, LINE, ADMIN).status()).isEqualTo(204);
        assertThat(server.post(PUSH, LINE, ADMIN).status()).isEqualTo(204);
        assertThat(batches("default")).isEqualTo(1);

        assertThat(server.delete(path(id), ADMIN).status()).isLessThan(300);
        assertThat(server.post(path(id) + PUSH, LINE, ADMIN).toString())
                .startsWith("404")
                .contains("is deleted");
    }

    @Test
    void logPushGets429AndStoresNothingWhenTheIngestBacklogIsFull() throws IOException {
        String project = server.newProject();
        byte[] noise = new byte[600_000];
        new Random(1).nextBytes(noise);
        String lines = Base64.getMimeEncoder().encodeToString(noise);
        server.post(path(project) + "/logs", lines, ADMIN).ok();
        long stored = batches(project);

        // Each waits a second for room.
        assertThat(Stream.of("/logs", PUSH, "/v1/logs", "/_bulk", "/gelf", "/files")
                        .map(route -> CompletableFuture.supplyAsync(
                                () -> server.post(path(project) + route, LINE, ADMIN), Thread::startVirtualThread))
                        .toList())
                .map(CompletableFuture::join)
                .allSatisfy(answer -> {
                    assertThat(answer.status()).isEqualTo(429);
                    assertThat(answer.header("Retry-After")).isEqualTo("1");
                })
                .element(3)
                .satisfies(bulk -> assertThat(bulk.text()).startsWith("the project has more"));
        assertThat(batches(project)).isEqualTo(stored);
        assertThat(server.get(path(project) + "/files", ADMIN).ok().get("data")).isEmpty();
    }

    @Test
    void memoryAndRateLimitsReturnRetryableErrors() {
        try (LogServerFixture full = LogServerFixture.start(
                "memory.max=16mb",
                "logs.worker_threads=0",
                "rate_limit.enabled=true",
                "rate_limit.requests_per_second=1",
                "rate_limit.burst_size=5")) {
            String base = path(full.newProject());
            byte[] noise = new byte[1 << 20];
            new Random(1).nextBytes(noise);
            for (int i = 0; i < 15; i++) {
                full.client().kv(Codec.bytes()).blocking().set("filler" + i, noise);
            }
            String records = Base64.getMimeEncoder()
                    .encodeToString(noise)
                    .lines()
                    .map(line -> "{\"body\":{\"stringValue\":\"" + line + "\"}}")
                    .collect(Collectors.joining(",", "{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[", "]}]}]}"));

            Answer answer = full.post(base + "/v1/logs", records, "Content-Type", "application/json");

            assertThat(answer.toString()).startsWith("503").contains("memory");
            assertThat(answer.header("Retry-After")).isEqualTo("1");
            assertThat(Stream.generate(() -> full.post(base + "/_bulk", ""))
                            .limit(100)
                            .filter(each -> each.status() == 429)
                            .findFirst())
                    .hasValueSatisfying(limited ->
                            assertThat(limited.header("Content-Type")).startsWith("text/plain"));
        }
    }

    @Test
    void truncatedGzipGets400AndStoresNothing() throws IOException {
        String project = server.newProject();
        byte[] whole = gzip(LINE);

        // It ends in its header, its data and its trailer.
        for (int length : List.of(4, 14, whole.length - 6)) {
            assertThat(server.send("POST", path(project) + "/logs", Arrays.copyOf(whole, length), ADMIN)
                            .toString())
                    .startsWith("400")
                    .contains("cannot be decompressed: it is incomplete");
        }
        assertThat(batches(project)).isZero();
    }

    @Test
    void lokiReadyEndpointReturns200WithoutCredentials() throws IOException {
        assertThat(server.send("GET", "/ready", new byte[0]).toString())
                .startsWith("200")
                .contains("ready");
    }

    @Test
    void oversizedRequestGets413AndStoresNothing() throws IOException {
        String project = server.newProject();
        byte[] bomb = gzip(LINE + " ".repeat(1 << 20));

        for (String route : List.of("/logs", PUSH, "/v1/logs", "/_bulk", "/gelf")) {
            assertThat(server.send("POST", path(project) + route, bomb, ADMIN).toString())
                    .startsWith("413")
                    .contains("logs.request_bytes_max");
        }
        assertThat(server.post(path(project) + "/logs", "[\"a\"" + ",1".repeat(250_000) + "]", ADMIN)
                        .toString())
                .startsWith("413")
                .contains("too many lines");
        assertThat(batches(project)).isZero();
    }
}
