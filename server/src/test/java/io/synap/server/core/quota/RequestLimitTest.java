package io.synap.server.core.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RateLimitClass;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.control.account.AccountWriter;
import io.synap.server.control.account.AccountWriter.NewKey;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.Closeable;
import java.io.EOFException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests rate limiting with the {@code public} preset: 100 requests in 15 minutes per address. */
final class RequestLimitTest {
    private static TestServer start(String... sets) throws Exception {
        List<String> all = new ArrayList<>(List.of("persistence.enabled=false", "http.port=0", "resp.port=0"));
        all.addAll(List.of(sets));
        return TestServer.start(SynapConfig.load(null, Map.of(), all));
    }

    private static HttpResponse<String> get(TestServer server, String path) throws Exception {
        return TestHttpClient.sendOnce(server.request(path));
    }

    private static String header(HttpResponse<String> response, String name) {
        return response.headers().firstValue(name).orElse("");
    }

    @Test
    void connectionsFromTheSameIpAddressShareOneRateLimit() throws Exception {
        TestServer server = start("rate_limit.enabled=true", "rate_limit.preset=public");
        try (Closeable _ = server::close;
                RespClient redis = new RespClient(server.respPort())) {
            for (int i = 0; i < 9; i++) {
                assertThat(redis.call("KEYS", "*")).isEqualTo(List.of());
            }
            HttpResponse<String> allowed = get(server, "/api/v1/kv/k/exists");
            assertThat(allowed.statusCode()).isEqualTo(200);
            assertThat(header(allowed, "RateLimit-Policy")).isEqualTo("\"default\";q=100;w=900");
            assertThat(header(allowed, "RateLimit")).matches("\"default\";r=9;t=8[0-9]{2}");
            for (int i = 0; i < 9; i++) {
                assertThat(redis.call("SET", "k", "v")).isEqualTo("OK");
            }
            assertThat(redis.call("SET", "k", "v")).asString().contains("RATELIMITED");
            assertThat(redis.call("GET", "k")).asString().contains("RATELIMITED");
            try (RespClient leaving = new RespClient(server.respPort())) {
                assertThat(leaving.call("QUIT")).isEqualTo("OK");
                assertThatThrownBy(leaving::receive).isInstanceOf(EOFException.class);
            }

            HttpResponse<String> refused = get(server, "/api/v1/kv/k/exists");
            assertThat(refused.statusCode()).isEqualTo(429);
            assertThat(refused.body()).contains("TOO_MANY_REQUESTS");
            assertThat(header(refused, "RateLimit")).startsWith("\"default\";r=0;t=");
            assertThat(Integer.parseInt(header(refused, "Retry-After"))).isBetween(1, 9);

            assertThat(get(server, "/health").statusCode()).isEqualTo(200);
            assertThat(get(server, "/metrics").statusCode()).isEqualTo(200);
            try (SynapClient inProcess = SynapClient.over(server.transport(), new ClientOptions())) {
                assertThat(inProcess.kv().get("k")).succeedsWithin(Duration.ofSeconds(10));
            }
        }
    }

    @Test
    void anonymousClientsAtDifferentAddressesHaveSeparateQuotas(@TempDir Path folder) throws Exception {
        Path key = Files.writeString(folder.resolve("key"), "the-key-of-the-administrator");
        try (TestServer server = start(
                "rate_limit.enabled=true",
                "rate_limit.preset=public",
                "http.trusted_proxies=[127.0.0.1]",
                "auth.admin_key_file=" + key)) {
            for (String address : List.of("192.0.2.1", "192.0.2.2")) {
                HttpResponse<String> first = TestHttpClient.sendOnce(server.request("/auth/login")
                        .post("{\"username\":\"ann\",\"password\":\"forgotten\"}")
                        .asJson()
                        .header("X-Forwarded-For", address));
                assertThat(header(first, "RateLimit")).startsWith("\"default\";r=99;");
            }
        }
    }

    @Test
    void passwordAndKeysOfAUserShareOneQuota() throws Exception {
        try (TestServer server = start("rate_limit.enabled=true", "rate_limit.preset=public");
                RespClient withPassword = new RespClient(server.respPort())) {
            String password = "correct horse";
            List<String> keys = new ArrayList<>();
            AccountWriter accounts = server.accounts().writer();
            for (String user : List.of("ann", "bob")) {
                var _ = accounts.createUser(AccountFixture.TEST, user, password, List.of("admin"), List.of())
                        .toCompletableFuture()
                        .join();
            }
            for (String user : List.of("ann", "ann", "bob")) {
                keys.add(accounts.createKey(AccountFixture.TEST, new NewKey("key", user, List.of(), List.of(), 0))
                        .toCompletableFuture()
                        .join()
                        .secret());
            }

            assertThat(withPassword.call("AUTH", "ann", password)).isEqualTo("OK");
            for (int i = 0; i < 9; i++) {
                assertThat(withPassword.call("KEYS", "*")).isEqualTo(List.of());
            }

            List<Integer> remaining = new ArrayList<>();
            for (String key : keys) {
                HttpResponse<String> response = TestHttpClient.sendOnce(
                        server.request("/api/v1/kv/k/exists").bearer(key));
                remaining.add(Integer.valueOf(header(response, "RateLimit").replaceAll(".*r=([0-9]+);.*", "$1")));
            }
            // One is refilled every nine seconds.
            assertThat(remaining.subList(0, 2)).allMatch(tokens -> tokens < 20);
            assertThat(remaining.getLast()).isEqualTo(99);
        }
    }

    @Test
    void commandCountsOnceAgainstRateLimitEvenIfItFallsBackFromFastPathToSlowPath() throws Exception {
        TestServer server = start("rate_limit.enabled=true", "rate_limit.preset=public");
        try (Closeable _ = server::close;
                RespClient redis = new RespClient(server.respPort())) {
            assertThat(redis.call("HSET", "hash", "f", "v")).isEqualTo(1L);
            for (int i = 0; i < 10; i++) {
                assertThat(redis.call("XADD", "room" + i, "*", "f", "v"))
                        .asString()
                        .matches("[0-9]+-0");
                assertThat(redis.call("GET", "hash")).asString().contains("WRONGTYPE");
                assertThat(redis.call("SET", "key", "v")).isEqualTo("OK");
                assertThat(redis.call("STRLEN", "key")).isEqualTo(1L);
            }
            String left =
                    header(get(server, "/api/v1/kv/k/exists"), "RateLimit").replaceAll(".*r=([0-9]+);.*", "$1");
            // One is refilled every nine seconds.
            assertThat(Integer.parseInt(left)).isBetween(58, 66);
        }
    }

    @Test
    void rateLimitHeaderIsAbsentWhenRateLimitingIsOff() throws Exception {
        TestServer server = start();
        try (Closeable _ = server::close) {
            assertThat(header(get(server, "/api/v1/kv/k/exists"), "RateLimit")).isEmpty();
        }
    }

    /** A command that runs incrementally, such as KEYS on many keys, counts once. */
    @Test
    void keysCommandCountsOnceAgainstRateLimitEvenIfItRunsInManySteps() throws Exception {
        TestServer server =
                start("rate_limit.enabled=true", "rate_limit.requests_per_second=1", "rate_limit.burst_size=1000000");
        try (Closeable _ = server::close;
                RespClient redis = new RespClient(server.respPort())) {
            for (int i = 0; i < 50_000; i++) {
                redis.send("SET", "key" + i, "v");
                if (i % 1000 == 999) {
                    redis.flush();
                    for (int reply = 0; reply < 1000; reply++) {
                        redis.receive();
                    }
                }
            }
            assertThat((List<?>) redis.call("KEYS", "*")).hasSize(50_000);
            String left =
                    header(get(server, "/api/v1/kv/k/exists"), "RateLimit").replaceAll(".*r=([0-9]+);.*", "$1");
            // Some are refilled in the meantime.
            assertThat(Integer.parseInt(left)).isBetween(1_000_000 - 50_011, 1_000_000 - 50_011 + 300);
        }
    }

    @Test
    void fullScanCommandsAreRateLimitedAsExpensiveRequests() {
        assertThat(CommandCatalogue.ALL.stream()
                        .filter(each -> each.rateLimitClass() == RateLimitClass.EXPENSIVE)
                        .map(CommandSpec::name))
                .contains(
                        "kv.keys",
                        "kv.scan",
                        "kv.flushall",
                        "stream.list",
                        "queue.list",
                        "queue.redrive",
                        "stream.redrive",
                        "server.save",
                        "server.backup")
                .doesNotContain("kv.get", "kv.mget", "kv.dbsize", "connection.ping", "queue.receive", "server.info");
    }
}
