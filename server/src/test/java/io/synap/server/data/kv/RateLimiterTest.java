package io.synap.server.data.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.limit.Rate;
import io.synap.client.limit.Taken;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.Closeable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A rate limiter is the same on every transport, and after a restart. */
final class RateLimiterTest {
    private static final Rate RATE = Rate.of(3, Duration.ofHours(3));

    @TempDir
    Path folder;

    private SynapConfig config() {
        return SynapConfig.load(
                null,
                Map.of(),
                List.of("persistence.dir=" + folder.resolve("data"), "http.enabled=false", "resp.port=0"));
    }

    private static Taken take(SynapClient client, String key) {
        return client.limits()
                .take(key, RATE)
                .toCompletableFuture()
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }

    @Test
    void throttleRefusesNegativePeriodThatOverflowsInMilliseconds() throws Exception {
        TestServer server = TestServer.start(config());
        try (Closeable _ = server::close;
                RespClient redis = new RespClient(server.respPort())) {
            assertThat(redis.call("CL.THROTTLE", "login", "2", "3", Long.toString(Long.MIN_VALUE + 60)))
                    .asString()
                    .contains("must be positive");
        }
    }

    @Test
    void rateLimiterStateIsSharedByRespAndJavaClientsAndSurvivesRestart() throws Exception {
        TestServer first = TestServer.start(config());
        try (Closeable _ = first::close;
                RespClient redis = new RespClient(first.respPort());
                SynapClient client = SynapClient.over(first.transport(), new ClientOptions())) {
            assertThat(redis.call("CL.THROTTLE", "login", "2", "3", "10800"))
                    .isEqualTo(List.of(0L, 3L, 2L, -1L, 3600L));
            assertThat(take(client, "login").remaining()).isEqualTo(1);
            assertThat(redis.call("CL.THROTTLE", "login", "2", "3", "10800", "1"))
                    .asInstanceOf(InstanceOfAssertFactories.LIST)
                    .startsWith(0L, 3L, 0L, -1L);
            assertThat(redis.call("TYPE", "login")).isEqualTo("string");
            assertThat(redis.call("GET", "login")).asString().matches("gcra:[0-9]{19}");
        }
        TestServer second = TestServer.start(config());
        try (Closeable _ = second::close;
                SynapClient client = SynapClient.over(second.transport(), new ClientOptions())) {
            Taken taken = take(client, "login");
            assertThat(taken.allowed()).isFalse();
            assertThat(taken.retryAfter()).isBetween(Duration.ofMinutes(59), Duration.ofHours(1));
            assertThat(take(client, "another").allowed()).isTrue();
        }
    }
}
