package io.synap.server.extension.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.queue.PurgeScope;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.MockHttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A receiver's answer, a cancel and a purge end the attempt of a webhook job. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WebhookJobsTest {
    private static final LogServerFixture SERVER =
            LogServerFixture.start("jobs.webhook_hosts=[127.0.0.1]", "logs.enabled=false");

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private static JobQueueFixture typeCalling(int port, String settings) {
        return new JobQueueFixture(SERVER, "'handler':'webhook','url':'http://127.0.0.1:" + port + "/'," + settings);
    }

    private static MockHttpServer answering(int status, String header, String value) {
        return new MockHttpServer(exchange -> {
            exchange.getResponseHeaders().add(header, value);
            MockHttpServer.respond(exchange, status, "");
        });
    }

    @ParameterizedTest
    @CsvSource({"429,7200,2", "503,999999999,24"})
    void retryAfterSetsTheDelayOfTheRetry(int status, String seconds, int hours) {
        try (MockHttpServer receiver = answering(status, "Retry-After", seconds)) {
            JobQueueFixture jobs = typeCalling(receiver.port(), "'backoff_ms':10");

            JsonNode run = jobs.await(jobs.run("{}"), "failed");

            long delayMillis =
                    run.path("run_at_ms").asLong() - run.path("started_ms").asLong();
            assertThat(Duration.ofMillis(delayMillis).plusMinutes(1).toHours()).isEqualTo(hours);
            assertThat(run.path("attempts").asInt()).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @CsvSource({"410,false,dead,1", "500,true,dead,1", "400,false,dead,3", "200,true,completed,1"})
    void permanentFailureIsNotRetried(int status, String noRetry, String outcome, int attempts) {
        try (MockHttpServer receiver = answering(status, "Synap-No-Retry", noRetry)) {
            JobQueueFixture jobs = typeCalling(receiver.port(), "'backoff_ms':10");

            assertThat(jobs.await(jobs.run("{}"), outcome).path("attempts").asInt())
                    .isEqualTo(attempts);
        }
    }

    /** Reads a call until the server closes its connection. */
    private static String readUntilClosed(Socket call) throws IOException {
        return new String(call.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void cancelAbortsTheCallAndThenFreesItsPlace() throws IOException {
        try (ServerSocket hanging = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            JobQueueFixture jobs =
                    typeCalling(hanging.getLocalPort(), "'timeout_ms':3600000,'concurrency':2,'in_flight_max':1");
            String first = jobs.run("{}");
            String second = jobs.run("{}");

            for (String id : new String[] {first, second}) {
                try (Socket call = hanging.accept()) {
                    assertThat(call.getInputStream().read()).isEqualTo('P');
                    jobs.post("/runs/" + id + "/cancel", "").ok();
                    assertThat(readUntilClosed(call)).contains(id);
                }
            }

            Eventually.until(() -> jobs.queues.stats(jobs.name).inFlight() == 0);
            assertThat(jobs.queues.stats(jobs.name).counts().leasesExpired()).isZero();
            assertThat(jobs.await(first, "cancelled").path("attempts").asInt()).isEqualTo(1);
        }
    }

    @Test
    @Tag("ci")
    void purgeAbortsTheCallAtTheNextRenewalOfItsLease() throws IOException {
        try (ServerSocket hanging = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            JobQueueFixture jobs = typeCalling(hanging.getLocalPort(), "'timeout_ms':3600000");
            String id = jobs.run("{}");

            try (Socket call = hanging.accept()) {
                assertThat(call.getInputStream().read()).isEqualTo('P');
                jobs.queues.purge(jobs.name, PurgeScope.ALL);
                assertThat(readUntilClosed(call)).contains(id);
            }
        }
    }

    @Test
    void idleTypeWaitsInAReceiveAlsoAfterItsQueueWasDeleted() {
        try (MockHttpServer receiver = MockHttpServer.responding(200, "")) {
            JobQueueFixture jobs = typeCalling(receiver.port(), "'attempts_max':1");
            Eventually.until(() -> jobs.queues.stats(jobs.name).workersConnected() == 1);

            jobs.queues.forceDelete(jobs.name);

            jobs.await(jobs.run("{}"), "completed");
        }
    }
}
