package io.synap.server.extension.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.QueueSettings;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.JobStorageNames;
import io.synap.jobs.JobService;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Job types and their queues, on a server without log analysis. */
class JobTypesTest {
    private static final LogServerFixture SERVER = LogServerFixture.start("logs.enabled=false", "jobs.history_max=2");
    private static final String WORKER = "'handler':'worker'";

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private static Value settingsOf(String queue) {
        return Caller.await(
                        SERVER.client().command("queue.stats", Arguments.none().text("queue", queue)))
                .get("settings");
    }

    @Test
    void withoutLogAnalysisOnlyTheCleanupIsBuiltIn() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        assertThat(jobs.get("?handler=builtin").findValuesAsText("type")).containsExactly("CLEANUP_LOGS");
        assertThat(jobs.get("/schedules").findValuesAsText("id")).containsExactly("CLEANUP_LOGS");
        assertThat(jobs.post("/HEALTH_CHECK/run", "").code()).isEqualTo("JOB_NOT_FOUND");
        assertThat(jobs.post("", "{'type':'HEALTH_CHECK'," + WORKER + "}").code())
                .isEqualTo("ID_TAKEN");

        JsonNode cleanup =
                jobs.post("/CLEANUP_LOGS/run", "{'payload':{'days':3}}").ok();
        jobs.await(cleanup.path("id").asText(), "completed");

        assertThat(settingsOf(jobs.name).get("outcome_ttl_ms").integer())
                .isEqualTo(Duration.ofDays(3).toMillis());
    }

    @Test
    void disabledJobsAreRefusedWhileTracesStillWork() {
        try (LogServerFixture server = LogServerFixture.start("jobs.enabled=false")) {
            assertThat(server.get("/api/v1/jobs").toString()).startsWith("501").contains("jobs.enabled is false");
            assertThat(server.post("/api/v1/jobs/mail/run", "").toString()).contains("jobs.enabled is false");

            var _ = server.newProject();
            assertThat(server.get("/api/v1/trace/order-7").status()).isEqualTo(200);
        }
    }

    @Test
    void queueOfATypeHasItsSettingsAndNoLimitOfDepthOrDeadLetters() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER + ",'fairness_in_flight_max':3,'dedup_window_ms':7");
        jobs.post("", "{'type':'" + jobs.type + "'," + WORKER + ",'upsert':true,'dedup_window_ms':9}")
                .ok();

        assertThat(jobs.get("/" + jobs.type).toString())
                .contains("\"fairness_in_flight_max\":3", "\"dedup_window_ms\":9");
        QueueSettings settings = jobs.queues.stats(jobs.name).settings();
        assertThat(settings.maxDepth().orElse(0)).isZero();
        assertThat(settings.deadLettersMax().orElse(Integer.MAX_VALUE)).isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void hashTagInTheNameOfAWorkerTypePlacesItsQueue() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, "{shop}mail", WORKER);
        assertThat(jobs.created.path("queue").asText()).isEqualTo("synap-jobs:{shop}mail");
        assertThat(jobs.run("{'key':'7'}")).isEqualTo("{shop}mail:7");
        assertThat(jobs.get("/runs?type={shop}mail").findValuesAsText("id")).containsExactly("{shop}mail:7");

        assertThat(jobs.post("", "{'type':'{shop}hook','handler':'webhook','url':'" + SERVER.url("/") + "'}")
                        .toString())
                .startsWith("400")
                .contains("hash tag");
        SERVER.delete(JobQueueFixture.url("/{shop}mail")).ok();
        assertThat(jobs.post("/{shop}mail/run", "").code()).isEqualTo("JOB_NOT_FOUND");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{eu}"})
    void deletedQueueIsRecreatedWithoutAJobCommand(String tag) {
        JobQueueFixture jobs =
                new JobQueueFixture(SERVER, tag + LogServerFixture.newId(), WORKER + ",'attempts_max':9");

        jobs.queues.forceDelete(jobs.name);

        Eventually.until(() -> jobs.queues.list().names().contains(jobs.name));
        assertThat(jobs.queues.stats(jobs.name).settings().maxDeliveries()).hasValue(9);
    }

    @Test
    void queueThatAnOperatorRecreatesIsConfiguredUnlessRunsWaitForTheirMigration() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        JobService service = SERVER.component(JobService.class);
        CompactedTable room = new CompactedTable(SERVER.component(SynapClient.class), JobStorageNames.ROOM);
        service.stop();
        try {
            long row = room.put("result", "result/gone", Map.of("id", "gone", "value", 7));
            jobs.queues.forceDelete(jobs.name);
            jobs.queues.create(jobs.name);

            assertThat(service.repairQueue(jobs.type)).isTrue();
            assertThat(settingsOf(jobs.name).get("job_handler").isNull()).isTrue();

            room.remove(row);
            assertThat(service.repairQueue(jobs.type)).isTrue();
            assertThat(settingsOf(jobs.name).get("job_handler").text()).isEqualTo("worker");
        } finally {
            service.start();
        }
    }

    @Test
    void listOfADeepQueueHasTheEndedAndTheNewestRunsAndSaysThatItIsTruncated() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        String ended = jobs.run("{}");
        jobs.queues.ack(jobs.receive());
        String oldest = jobs.run("{'correlation_id':'order-7'}");
        String list = "/runs?limit=1&type=" + jobs.type;
        assertThat(jobs.get(list).has("truncated")).isFalse();

        IntStream.range(0, 5)
                .forEach(_ -> jobs.queues.publishAll(jobs.name, Collections.nCopies(1000, "x"), PublishOptions.none()));
        String newest = jobs.run("{'causation_id':'last'}");

        assertThat(jobs.get(list).path("truncated").asBoolean()).isTrue();
        Map.of("&causation_id=last", newest, "&ended_ms__gt=0", ended, "&correlation_id=order-7", oldest)
                .forEach((filter, id) -> assertThat(jobs.get(list + filter).findValuesAsText("id"))
                        .isEqualTo(List.of(id)));
        assertThat(jobs.get("/runs?id=" + oldest).findValuesAsText("id")).containsExactly(oldest);
    }
}
