package io.synap.server.core.sentry;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.alerting.notification.AlertNotificationPolicy;
import io.synap.alerting.notification.AlertTransition;
import io.synap.alerting.notification.AlertTransitionBatch;
import io.synap.server.Eventually;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.testkit.MockHttpServer;
import io.synap.server.testkit.SystemPropertyOverride;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class SentryReporterTest {
    private static final Logger LOG = LoggerFactory.getLogger(SentryReporterTest.class);

    private final AtomicLong millis = new AtomicLong();
    private final Clock clock = new Clock() {
        @Override
        public Instant instant() {
            return Instant.ofEpochMilli(millis.get());
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    };
    private final FakeSentry service = new FakeSentry();
    private final SentryReporter sentry = new SentryReporter(
            SentryDsn.parse(service.dsn()).orElseThrow(),
            new SentryReporter.Sender("1.2.3", "test", "n1"),
            OutboundTls.DEFAULT,
            clock);

    @AfterEach
    void close() {
        service.close();
        sentry.close();
    }

    private void alerts(int count, String status, @Nullable String suppressed) {
        AlertTransition transition = new AlertTransition(
                status, new TreeMap<>(Map.of("user", "ann")), 93, "the disk is 93 % full …", "", 0, suppressed, null);
        AlertNotificationPolicy rule =
                new AlertNotificationPolicy("ops", "server", "server", "critical", new TreeMap<>(), List.of(), 0, 0);
        sentry.alert(AlertTransitionBatch.of(0, rule, Collections.nCopies(count, transition), 0)
                .firing());
    }

    private void await(String outcome, long count) {
        Eventually.until(() -> sentry.counts().getOrDefault(outcome, 0L) == count);
    }

    @Test
    void repeatedErrorIsSentOncePerMinuteWithoutUserData() throws Exception {
        Exception failed = new IllegalStateException("key customer:17", new IOException("value 4711x"));
        LOG.warn("only a warning");
        LOG.error("{} failed with password=hunter2222", "customer:17", failed);
        LOG.error("{} failed with password=hunter2222", "customer:18", failed);

        JsonNode event = service.next();
        assertThat(event.toString()).contains("{} failed").doesNotContain("customer", "4711x", "hunter2222");
        assertThat(event.findValuesAsText("type"))
                .containsExactly("java.io.IOException", "java.lang.IllegalStateException");
        assertThat(event.findValuesAsText("module").getLast()).isEqualTo(SentryReporterTest.class.getName());
        assertThat(event.get("release").asText()).isEqualTo("synap@1.2.3");
        assertThat(sentry.counts()).containsEntry("repeated", 1L);
        millis.set(60_000);
        LOG.error("{} failed with password=hunter2222", "customer:19", failed);
        await("sent", 2);
    }

    @Test
    void onlyFiringUnsilencedAlertsAreSent() throws Exception {
        alerts(1, "resolved", null);
        alerts(1, "firing", "silence");
        alerts(1, "firing", null);

        assertThat(service.next().toString())
                .contains("the disk is 93 % full", "\"rule\":\"server\"")
                .doesNotContain("ann");
        await("sent", 1);
        sentry.close();
        assertThat(sentry.counts()).containsEntry("sent", 1L).containsEntry("dropped", 0L);
    }

    @Test
    void noEventIsSentAfterHttp429UntilRetryAfterHasElapsed() {
        service.status = 429;
        service.headers = Map.of("Retry-After", "30");
        alerts(1, "firing", null);
        await("limited", 1);

        service.status = 200;
        millis.set(29_999);
        alerts(1, "firing", null);
        await("limited", 2);
        millis.set(30_000);
        alerts(1, "firing", null);
        await("sent", 1);
    }

    @Test
    void unresponsiveSentryCausesDroppedEventsInsteadOfBlocking() throws Exception {
        service.gate = new CompletableFuture<>();
        alerts(1, "firing", null);
        service.next();

        alerts(SentryReporter.QUEUE_CAPACITY + 7, "firing", null);
        assertThat(sentry.counts()).containsEntry("dropped", 7L);
    }

    @Test
    void eventRejectedBySentryIsCountedAsFailed() {
        service.status = 401;
        alerts(2, "firing", null);
        await("failed", 2);
    }

    /** The seconds for which errors and other events are paused. */
    private List<Long> pauses(int status, String name, String value) {
        millis.set(0);
        SentryRateLimits limits = new SentryRateLimits(clock);
        limits.update(status, HttpHeaders.of(Map.of(name, List.of(value)), (_, _) -> true));
        return Stream.of(SentryRateLimits.ERROR, SentryRateLimits.DEFAULT)
                .map(category -> {
                    millis.set(0);
                    while (!limits.allows(category)) {
                        millis.addAndGet(1000);
                    }
                    return millis.get() / 1000;
                })
                .toList();
    }

    @Test
    void rateLimitHeadersAreParsedPerEventCategory() {
        String limits = "X-Sentry-Rate-Limits";
        assertThat(pauses(200, limits, "60:transaction:key, 90:error;security:project:quota"))
                .containsExactly(90L, 0L);
        assertThat(pauses(429, limits, "70::organization, 2.5:default:key")).containsExactly(70L, 70L);
        assertThat(pauses(429, limits, "2700:metric_bucket:organization")).containsExactly(0L, 0L);
        assertThat(pauses(429, "Retry-After", "Thu, 01 Jan 1970 00:00:09 GMT")).containsExactly(9L, 9L);
        assertThat(pauses(429, "Server", "relay")).containsExactly(60L, 60L);
        assertThat(pauses(500, "Server", "relay")).containsExactly(0L, 0L);
    }

    @Test
    void dsnWithASecretIsParsedAndToStringOmitsCredentials() {
        SentryDsn dsn =
                SentryDsn.parse("https://public:secret@sentry.example.com/1\n").orElseThrow();

        assertThat(dsn).hasToString("https://sentry.example.com/api/1/envelope/");
        // Sentry shows this form if the address in its settings ends with a slash.
        assertThat(SentryDsn.parse("http://key@[::1]:9000//2").orElseThrow())
                .hasToString("http://[::1]:9000/api/2/envelope/");
        assertThat(dsn.authentication("a/1")).endsWith("sentry_key=public, sentry_secret=secret");
        assertThat(List.of(
                        "https://sentry.example.com/1",
                        "https://key@sentry.example.com",
                        "ftp://key@host/1",
                        "http://k@/1"))
                .allMatch(wrong -> SentryDsn.parse(wrong).isEmpty());
    }

    @Test
    void eventsUseTheProxyOfTheJvm() {
        service.status = 500;
        try (MockHttpServer proxy = MockHttpServer.responding(200, "{}");
                var _ = new SystemPropertyOverride("http.proxyHost", "127.0.0.1");
                var _ = new SystemPropertyOverride("http.proxyPort", String.valueOf(proxy.port()));
                var _ = new SystemPropertyOverride("http.nonProxyHosts", "")) {
            alerts(1, "firing", null);
            await("sent", 1);
        }
    }
}
