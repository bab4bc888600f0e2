package io.synap.server.extension.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.Headers;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.PurgeScope;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.ReceiveOptions;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.jobs.JobService;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.MockHttpServer;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.time.Clock;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Tests jobs with workers that use only queue commands, and with webhooks to a mock receiver. */
class JobsTest {
    private static final LogServerFixture SERVER = LogServerFixture.start(
            "jobs.webhook_hosts=[127.0.0.1, hooks.invalid]",
            "jobs.waiting_max=4",
            "jobs.history_max=3",
            "limits.message_bytes_max=128kb");
    private static final String WORKER = "'handler':'worker','backoff_ms':10";

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private static JsonNode json(String text) {
        return SnakeCaseJson.read(text.getBytes(UTF_8), JsonNode.class);
    }

    private static String reported(String request) {
        String room = "/api/v1/streams/request_" + request + "/events";
        Eventually.untilAskingRarely(() -> SERVER.get(room).text().contains("job."));
        return SERVER.get(room).text();
    }

    @Test
    void jobHistoryIsUpdatedEvenIfWorkerUsesOnlyQueueAckAndNack() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        String id = SERVER.post(
                        "/api/v1/jobs/" + jobs.type + "/run", "{\"payload\":{\"to\":\"\"}}", "x-request-id", jobs.type)
                .ok()
                .path("id")
                .asText();
        Delivery<String> first = jobs.receive();
        assertThat(json(first.payload()).path("payload").toString()).isEqualTo("{\"to\":\"\"}");
        assertThat(first.headers()).containsEntry("job_id", id).containsEntry("correlation_id", jobs.type);
        assertThat(jobs.await(id, "running").has("started_ms")).isTrue();
        jobs.queues.nack(first, Nack.withBackoff().because("no route"));
        assertThat(jobs.await(id, "failed").path("last_error").asText()).isEqualTo("no route");
        jobs.queues.ack(jobs.receive());

        assertThat(jobs.await(id, "completed").path("attempts").asInt()).isEqualTo(2);
        assertThat(reported(jobs.type)).contains("job.completed", "\"aggregate_id\":\"" + id);
        assertThat(SERVER.get("/metrics").text())
                .contains(
                        "jobs_processed_total{status=\"completed\",type=\"" + jobs.type + "\"} 1",
                        "job_processing_duration_seconds_count{type=\"" + jobs.type + "\"} 1");
    }

    @Test
    void attemptsMadeWhileTheJobServiceIsStoppedAreCounted() {
        JobService service = SERVER.extensions().getOrStartRuntime().get(JobService.class);
        service.stop();
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        String done = jobs.run("{}");
        String given = jobs.run("{}");
        try {
            Delivery<String> first = jobs.receive();
            jobs.queues.reject(jobs.receive(), "no such user");
            jobs.queues.nack(first, Nack.now());
            jobs.queues.ack(jobs.receive());
        } finally {
            service.start();
        }
        assertThat(jobs.await(done, "completed").path("attempts").asInt()).isEqualTo(2);
        assertThat(jobs.await(given, "dead").path("last_error").asText()).isEqualTo("no such user");
    }

    @Test
    void jobDeadLetteredAfterATimeoutCanBeRedrivenAndCompleted() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER + ",'attempts_max':1,'timeout_ms':100");
        String id = SERVER.post("/api/v1/jobs/" + jobs.type + "/run", "", "x-request-id", jobs.type)
                .ok()
                .path("id")
                .asText();
        Delivery<String> lost = jobs.receive();
        assertThat(jobs.await(id, "dead").path("last_error").asText()).contains("lease");
        assertThat(reported(jobs.type)).contains("job.failed", "lease");
        assertThat(jobs.post("/" + jobs.type + "/progress", "{'receipt':'" + lost.receipt() + "'}")
                        .status())
                .isIn(404, 409);

        jobs.queues.create(jobs.name, QueueSettings.none().lease(Duration.ofMinutes(1)));
        jobs.queues.deadLetters().redrive(jobs.name, List.of(lost.messageId()));
        jobs.await(id, "waiting");
        jobs.queues.ack(jobs.receive());
        assertThat(jobs.await(id, "completed").path("attempts").asInt()).isEqualTo(2);
    }

    @Test
    void redrivingDeadLetteredJobsDoesNotChangeTheStatusOfOtherDeadJobs() {
        JobService service = SERVER.extensions().getOrStartRuntime().get(JobService.class);
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        List<String> ids = List.of(jobs.run("{}"), jobs.run("{}"), jobs.run("{}"));
        ids.forEach(_ -> jobs.queues.reject(jobs.receive(), "first"));
        List<Long> letters = ids.stream()
                .map(id -> jobs.await(id, "dead").path("message_id").asLong())
                .toList();
        jobs.queues.deadLetters().discard(jobs.name, letters.subList(0, 1));

        service.stop();
        try {
            jobs.queues.deadLetters().redrive(jobs.name, letters.subList(1, 3));
            jobs.queues.ack(jobs.receive());
            jobs.queues.reject(jobs.receive(), "second");
        } finally {
            service.start();
        }
        assertThat(jobs.await(ids.get(1), "completed").path("attempts").asInt()).isEqualTo(2);
        Eventually.untilAskingRarely(() ->
                jobs.get("/runs/" + ids.get(2)).path("last_error").asText().equals("second"));
        assertThat(jobs.get("/runs/" + ids.getFirst()).path("status").asText()).isEqualTo("cancelled");
        assertThat(SERVER.get("/metrics").text())
                .contains("jobs_processed_total{status=\"dead\",type=\"" + jobs.type + "\"} 4");
    }

    @Test
    void messagePublishedDirectlyToJobQueueAppearsInJobHistoryOnceWorkerReportsProgress() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        jobs.queues.publish(jobs.name, "plain", PublishOptions.none().header("correlation_id", jobs.type));
        Delivery<String> delivery = jobs.receive();
        JsonNode run = jobs.post(
                        "/" + jobs.type + "/progress",
                        "{'receipt':'" + delivery.receipt() + "','progress':40,'note':'half','result':[1e999]}")
                .ok();
        assertThat(run.toString()).contains("running", "\"progress\":40", "half");
        jobs.queues.ack(delivery);

        assertThat(jobs.await(run.path("id").asText(), "completed")
                        .path("attempts")
                        .asInt())
                .isEqualTo(1);
        assertThat(SERVER.get("/api/v1/jobs/runs/" + run.path("id").asText()).text())
                .contains("\"result\":[1E+999]");
        assertThat(jobs.get("/runs?correlation_id=" + jobs.type).path("data")).hasSize(1);
    }

    @Test
    void listShowsTheNewestRunOfAReusedId() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        String id = jobs.run("{'key':'k'}");
        jobs.post("/runs/" + id + "/cancel", "{}").ok();
        assertThat(jobs.run("{'key':'k'}")).isEqualTo(id);
        assertThat(jobs.get("/runs?type=" + jobs.type).findValuesAsText("status"))
                .containsExactly("waiting");

        jobs.queues.ack(jobs.receive());

        assertThat(jobs.get("/runs?type=" + jobs.type).findValuesAsText("status"))
                .containsExactly("completed");
    }

    @Test
    void progressReportDoesNotShortenALease() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER + ",'timeout_ms':100");
        jobs.run("{}");
        ReceiveOptions forAnHour = ReceiveOptions.none().lease(Duration.ofHours(1));
        Delivery<String> held = jobs.queues.receive(jobs.name, forAnHour).getFirst();
        jobs.post("/" + jobs.type + "/progress", "{'receipt':'" + held.receipt() + "','progress':1}")
                .ok();

        // A lease of timeout_ms that starts after the report.
        jobs.run("{}");
        long later = jobs.receive().messageId();
        Eventually.until(() -> !jobs.queues.peek(jobs.name, later).history().isEmpty());

        assertThat(jobs.queues.peek(jobs.name, held.messageId()).history()).isEmpty();
    }

    @Test
    void fullJobQueueRejectsNewJobsAndPurgedJobsAreGone() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        List<String> ids = Stream.of("a", "b", "a", "c", "d")
                .map(key -> jobs.run("{'key':'" + key + "'}"))
                .distinct()
                .toList();
        assertThat(jobs.ids()).hasSize(4).isEqualTo(ids);
        assertThat(jobs.post("/" + jobs.type + "/run", "{}").code()).isEqualTo("QUEUE_FULL");

        jobs.queues.purge(jobs.name, PurgeScope.ALL);
        assertThat(SERVER.get("/api/v1/jobs/runs/" + ids.getLast()).code()).isEqualTo("JOB_NOT_FOUND");
        assertThat(jobs.run("{'key':'d'}")).isEqualTo(ids.getLast());
        assertThat(jobs.get("/runs?type=" + jobs.type).findValuesAsText("status"))
                .containsExactly("waiting");
        SERVER.delete("/api/v1/jobs/" + jobs.type).ok();
        assertThat(jobs.get("/runs?type=" + jobs.type).path("data")).isEmpty();
        assertThat(jobs.queues.list().toString()).doesNotContain(jobs.name + ",", jobs.name + "]");
    }

    @Test
    void signedWebhookIsCalledForSubmittedJobsButNotForMessagesPublishedDirectlyToQueue()
            throws IOException, GeneralSecurityException {
        List<List<String>> calls = new CopyOnWriteArrayList<>();
        MockHttpServer receiver = new MockHttpServer(exchange -> {
            Headers headers = exchange.getRequestHeaders();
            String body = MockHttpServer.readBody(exchange);
            calls.add(List.of(
                    headers.getFirst("webhook-id"),
                    headers.getFirst("webhook-timestamp"),
                    body,
                    headers.getFirst("webhook-signature")));
            MockHttpServer.respond(exchange, calls.size() == 1 ? 503 : 204, "");
        });
        try (receiver) {
            JobQueueFixture jobs = new JobQueueFixture(
                    SERVER,
                    "'handler':'webhook','backoff_ms':10,'url':'http://127.0.0.1:" + receiver.port() + "/token'");
            String id = jobs.run("{'payload':7}");
            assertThat(jobs.await(id, "completed").toString())
                    .contains("\"attempts\":2", "\"the receiver has answered 503", "\"status\":204");
            String key = jobs.created.path("secret").asText().substring("whsec_".length());
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(Base64.getDecoder().decode(key), "HmacSHA256"));
            List<String> call = calls.getLast();
            assertThat(call)
                    .startsWith(calls.getFirst().getFirst())
                    .endsWith("v1,"
                            + Base64.getEncoder()
                                    .encodeToString(mac.doFinal(
                                            String.join(".", call.subList(0, 3)).getBytes(UTF_8))));
            assertThat(jobs.get("/" + jobs.type) + " " + jobs.get("")).doesNotContain(key, "token");

            for (String payload : List.of(call.get(2), "{")) {
                long copy = jobs.queues
                        .publish(jobs.name, payload, PublishOptions.none().header("job_id", id))
                        .messageId();
                assertThat(jobs.await(jobs.type + ":message:" + copy, "dead").toString())
                        .contains("published directly", "\"attempts\":1");
            }
            assertThat(calls).hasSize(2);
        }
    }

    @Test
    void jobsThatReuseAKeyHaveDifferentWebhookIds() {
        List<String> ids = new CopyOnWriteArrayList<>();
        try (MockHttpServer receiver = new MockHttpServer(exchange -> {
            ids.add(exchange.getRequestHeaders().getFirst("webhook-id"));
            MockHttpServer.respond(exchange, 204, "");
        })) {
            JobQueueFixture jobs = new JobQueueFixture(
                    SERVER, "'handler':'webhook','url':'http://127.0.0.1:" + receiver.port() + "/'");

            jobs.await(jobs.run("{'key':'k','replace':true}"), "completed");
            jobs.await(jobs.run("{'key':'k','replace':true}"), "completed");

            assertThat(ids).hasSize(2).doesNotHaveDuplicates();
        }
    }

    @Test
    void webhookJobWithADisallowedAddressIsDeadLetteredImmediately() {
        AtomicReference<String> address = new AtomicReference<>("127.0.0.2");
        List<Object> connected = new CopyOnWriteArrayList<>();
        // A resolver and a client that open no socket.
        HttpAndMailTransport outboundTransport = (HttpAndMailTransport) Proxy.newProxyInstance(
                HttpAndMailTransport.class.getClassLoader(),
                new Class<?>[] {HttpAndMailTransport.class},
                (_, method, arguments) -> {
                    if (method.getName().equals("resolve")) {
                        return CompletableFuture.completedFuture(List.of(InetAddress.ofLiteral(address.get())));
                    }
                    connected.addAll((List<?>) arguments[2]);
                    ((HttpAndMailTransport.Receiver) arguments[5]).onHeaders(204, Map.of());
                    return CompletableFuture.completedFuture(true);
                });
        JobService service = SERVER.extensions().getOrStartRuntime().get(JobService.class);
        JobService own = JobQueueFixture.newService(SERVER, Clock.systemUTC(), outboundTransport);
        service.stop();
        JobQueueFixture jobs = new JobQueueFixture(SERVER, "'handler':'webhook','url':'https://hooks.invalid/'");
        try {
            String id = jobs.run("{}");
            own.start();
            JsonNode dead = jobs.await(id, "dead");
            assertThat(dead.toString()).contains("\"attempts\":1", "resolves to [127.0.0.2]", "jobs.webhook_hosts");
            assertThat(connected).isEmpty();

            address.set("192.0.2.7");
            jobs.queues
                    .deadLetters()
                    .redrive(jobs.name, List.of(dead.path("message_id").asLong()));
            jobs.await(id, "completed");
            assertThat(connected).containsExactly(InetAddress.ofLiteral("192.0.2.7"));
        } finally {
            own.stop();
            SERVER.delete("/api/v1/jobs/" + jobs.type).ok();
            service.start();
        }
    }

    @Test
    void invalidRequestsAreRejectedWithTheReason() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        String schedule = "/schedules|{'id':'s','type':'" + jobs.type + "',";
        for (String line : List.of(
                "/absent/run|{}|does not exist",
                "|{'type':'t','handler':'builtin'}|handler must be",
                "|{'type':'runs','handler':'worker'}|is taken",
                "|{'type':'t','handler':'worker','attempts_max':0}|attempts_max must be",
                "|{'type':'t','handler':'webhook'}|url must be",
                "|{'type':'t','handler':'webhook','url':'http://unlisted.invalid/'}|jobs.webhook_hosts does not have",
                "/CLEANUP_LOGS/run|{'payload':{'days':0}}|days",
                "/CLEANUP_LOGS/run|{'payload':{'deleted_days':null}}|days",
                "/CLEANUP_LOGS/run|{'payload':7}|days",
                "/" + jobs.type + "/run|{'delay_ms':-1}|'delay_ms' must be",
                schedule + "'cron':'0 0 30 2 *'}|never fires",
                schedule + "'cron':'@daily','time_zone':'Mars/Olympus'}|time_zone must be",
                schedule + "'cron':'@daily','jitter_ms':1e18}|jitter_ms",
                schedule + "'cron':'@daily','missed':'some'}|missed must be")) {
            String[] parts = line.split("\\|", -1);
            LogServerFixture.Answer answer = jobs.post(parts[0], parts[1]);
            assertThat(answer.toString()).startsWith("4").contains(parts[2]);
        }
        assertThat(jobs.get("").findValuesAsText("type")).doesNotContain("t");
    }

    @Test
    void jobRejectedByAFullQueueCanBeRetriedWithTheSameKey() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        String payload = "'payload':'" + "x".repeat(10_000) + "'";
        String first = jobs.run("{" + payload + "}");
        String keyed = "{'key':'k'," + payload + "}";
        jobs.queues.create(jobs.name, QueueSettings.none().maxBytes(15_000));
        assertThat(jobs.post("/" + jobs.type + "/run", keyed).code()).isEqualTo("QUEUE_FULL");

        jobs.queues.create(jobs.name, QueueSettings.none().maxBytes(1 << 20));
        String second = jobs.run(keyed);
        assertThat(jobs.ids()).containsExactly(first, second);
    }

    @Test
    void payloadAboveTheMessageSizeLimitIsRefusedAndLeavesNoJob() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        String body = "{'payload':'" + "x".repeat(129 << 10) + "'}";
        assertThat(jobs.post("/" + jobs.type + "/run", body).code()).isEqualTo("MESSAGE_TOO_LARGE");
        assertThat(jobs.ids()).isEmpty();
    }

    @Test
    void resubmittingTheIdempotencyKeyOfADeadLetteredJobReturnsTheExistingJob() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER + ",'attempts_max':1,'timeout_ms':100");
        String id = jobs.run("{'key':'once'}");
        jobs.receive();
        jobs.await(id, "dead");
        assertThat(jobs.post("/" + jobs.type + "/run", "{'key':'once'}")
                        .ok()
                        .path("status")
                        .asText())
                .isEqualTo("dead");
    }
}
