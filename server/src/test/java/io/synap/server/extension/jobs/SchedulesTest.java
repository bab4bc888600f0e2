package io.synap.server.extension.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.queue.PurgeScope;
import io.synap.client.queue.QueueSettings;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.storage.JobStorageNames;
import io.synap.jobs.JobService;
import io.synap.server.Eventually;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import java.lang.reflect.Proxy;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Schedules and the default jobs, on a server whose clock only the tests move. */
class SchedulesTest {
    private static final SteppedClock CLOCK = new SteppedClock();
    private static final LogServerFixture SERVER =
            LogServerFixture.start(CLOCK, "jobs.waiting_max=70", "limits.command_batch_max=120");

    private static final HttpAndMailTransport NOWHERE = (HttpAndMailTransport) Proxy.newProxyInstance(
            HttpAndMailTransport.class.getClassLoader(),
            new Class<?>[] {HttpAndMailTransport.class},
            (_, method, _) -> {
                throw new AssertionError(method);
            });

    private final JobQueueFixture jobs = new JobQueueFixture(SERVER, "'handler':'worker'");
    private final String schedule = "/schedules/" + jobs.type;
    private final Instant start = CLOCK.instant();

    @AfterEach
    void deleteSchedule() {
        SERVER.delete("/api/v1/jobs" + schedule);
    }

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private static JobService service() {
        return SERVER.extensions().getOrStartRuntime().get(JobService.class);
    }

    private void create(String settings) {
        jobs.post("/schedules", "{'id':'" + jobs.type + "','type':'" + jobs.type + "'," + settings + "}")
                .ok();
    }

    /** Advances the clock in one step, like an outage or a wall clock step. */
    private static void jump(Duration time) {
        service().stop();
        CLOCK.advance(time);
        service().start();
    }

    private void pass(Duration time) {
        jump(time);
        Eventually.until(() -> jobs.get(schedule).path("next_ms").asLong(Long.MAX_VALUE) > CLOCK.millis());
    }

    private List<String> ticks(long... seconds) {
        return LongStream.of(seconds)
                .mapToObj(each -> jobs.type + "@" + start.plusSeconds(each))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"skip,0", "one,1", "all,3"})
    void misfirePolicyDecidesHowManyCronRunsMissedDuringAnOutageAreEnqueued(String policy, int kept) {
        create("'cron':'* * * * * *','missed':'" + policy + "','missed_max':3,'late_ms_max':2000");
        long outage = Duration.ofDays(400).toSeconds();
        pass(Duration.ofSeconds(outage));
        assertThat(jobs.ids())
                .isEqualTo(
                        ticks(LongStream.rangeClosed(outage - 1 - kept, outage).toArray()));
        assertThat(jobs.get(schedule).path("last_missed_ms").asLong()).isEqualTo(CLOCK.millis() - (2 + kept) * 1000L);
    }

    @Test
    void tickWhoseJobIsTooLargeForItsQueueWaitsAndShowsTheError() {
        create("'cron':'* * * * * *'");
        jobs.queues.create(jobs.name, QueueSettings.none().maxBytes(1));
        jump(Duration.ofSeconds(1));
        Eventually.until(() -> jobs.get(schedule).has("last_error"));
        assertThat(jobs.get(schedule).has("last_tick_ms")).isFalse();

        jobs.queues.create(jobs.name, QueueSettings.none().maxBytes(0));
        pass(Duration.ZERO);
        assertThat(jobs.ids()).isEqualTo(ticks(1));
        Eventually.until(() -> !jobs.get(schedule).has("last_error"));
    }

    @Test
    void ticksThatFitIntoTheQueueArePublishedAndTheLaterOnesWait() {
        create("'cron':'* * * * * *','missed':'all','payload':'" + "x".repeat(2000) + "'");
        jobs.queues.create(jobs.name, QueueSettings.none().maxBytes(6000));
        jump(Duration.ofSeconds(4));
        Eventually.until(() -> jobs.get(schedule).has("last_error"));
        assertThat(jobs.ids()).isEqualTo(ticks(1, 2));

        jobs.queues.purge(jobs.name, PurgeScope.ALL);
        pass(Duration.ZERO);
        assertThat(jobs.ids()).isEqualTo(ticks(3, 4));
    }

    @Test
    void intervalScheduleTicksAtTheMultiplesOfItsInterval() {
        create("'cron':'@every 1m30s','missed':'all','time_zone':'europe/berlin'");
        long first = 90 - start.getEpochSecond() % 90;
        pass(Duration.ofMinutes(3));

        assertThat(jobs.ids()).isEqualTo(ticks(first, first + 90));
        assertThat(jobs.get(schedule).path("time_zone").asText()).isEqualTo("Europe/Berlin");
    }

    @Test
    void jobOfRunScheduleCausesASkipAndReportsToItsCaller() {
        create("'cron':'* * * * * *','overlap':'skip'");
        JsonNode run = SERVER.post("/api/v1/jobs" + schedule + "/run", "", "x-request-id", jobs.type)
                .ok();
        assertThat(run.path("schedule").asText()).isEqualTo(jobs.type);
        assertThat(run.path("correlation_id").asText()).isEqualTo(jobs.type);
        pass(Duration.ofSeconds(1));
        assertThat(jobs.ids()).containsExactly(run.path("id").asText());

        jobs.queues.ack(jobs.receive());
        pass(Duration.ofSeconds(1));
        assertThat(jobs.ids()).isEqualTo(ticks(2));
        Eventually.untilAskingRarely(() -> SERVER.get("/api/v1/streams/request_" + jobs.type + "/events")
                .text()
                .contains("job.completed"));
    }

    @ParameterizedTest
    @CsvSource({"allow,2", "skip,1"})
    void jobThatWasStartedWhileOverlapsWereAllowedCausesASkip(String firstOverlap, int ticksBefore) {
        create("'cron':'* * * * * *','overlap':'" + firstOverlap + "'");
        for (int i = 0; i < ticksBefore; i++) {
            pass(Duration.ofSeconds(1));
            jobs.queues.ack(jobs.receive());
        }
        create("'cron':'* * * * * *','overlap':'allow','upsert':true");
        String unfinished = jobs.post(schedule + "/run", "").ok().path("id").asText();
        String unrelated = jobs.run("{}");

        create("'cron':'* * * * * *','overlap':'skip','upsert':true");
        pass(Duration.ofSeconds(1));
        assertThat(jobs.ids()).containsExactly(unfinished, unrelated);

        jobs.queues.ack(jobs.receive());
        pass(Duration.ofSeconds(1));
        assertThat(jobs.ids())
                .containsExactly(unrelated, ticks(ticksBefore + 2L).getFirst());
    }

    @Test
    void redrivenJobOfAnEarlierTickCausesASkip() {
        create("'cron':'* * * * * *','overlap':'skip'");
        pass(Duration.ofSeconds(1));
        jobs.queues.reject(jobs.receive(), "no route");
        pass(Duration.ofSeconds(1));
        jobs.queues.ack(jobs.receive());

        jobs.queues.deadLetters().redrive(jobs.name, List.of(1L));
        pass(Duration.ofSeconds(1));

        assertThat(jobs.ids()).isEqualTo(ticks(1));
    }

    @Test
    void tickOfATaggedTypeThatWasPublishedBeforeACrashIsNotPublishedAgain() {
        JobQueueFixture tagged = new JobQueueFixture(SERVER, "{shop}" + jobs.type, "'handler':'worker'");
        jobs.post("/schedules", "{'id':'" + jobs.type + "','type':'" + tagged.type + "','cron':'* * * * * *'}")
                .ok();
        // The former leader has published the first tick, but has not stored the position.
        Arguments tick = Arguments.none()
                .text("type", tagged.type)
                .text("schedule", jobs.type)
                .integer("tick_ms", start.plusSeconds(1).toEpochMilli());
        Caller.await(SERVER.component(SynapClient.class).command("jobs.run", tick));
        tagged.queues.ack(tagged.receive());

        pass(Duration.ofSeconds(2));

        assertThat(tagged.ids()).containsExactly(tagged.type + ":" + ticks(2).getFirst());
    }

    @Test
    void scheduleThatSkipsOverlapsPublishesNothingWhileItsJobIsUnfinished() {
        create("'cron':'* * * * * *','overlap':'skip'");
        pass(Duration.ofSeconds(2));
        assertThat(jobs.ids()).isEqualTo(ticks(2));
        pass(Duration.ofSeconds(1));
        assertThat(jobs.ids()).isEqualTo(ticks(2));
        assertThat(jobs.get(schedule).path("last_skipped_ms").asLong()).isEqualTo(CLOCK.millis());
        assertThat(jobs.get(schedule).path("overlap").asText()).isEqualTo("skip");

        service().stop();
        jobs.queues.ack(jobs.receive());
        pass(Duration.ofSeconds(1));
        assertThat(jobs.ids()).isEqualTo(ticks(4));
    }

    @Test
    void scheduleThatSkipsOverlapsPublishesNothingJustAfterItsJobWasRedriven() {
        create("'cron':'* * * * * *','overlap':'skip'");
        pass(Duration.ofSeconds(1));
        jobs.queues.reject(jobs.receive(), "no route");
        var _ = jobs.await(URLEncoder.encode(ticks(1).getFirst(), UTF_8), "dead");

        jobs.queues.deadLetters().redrive(jobs.name, List.of(1L));
        pass(Duration.ofSeconds(1));

        assertThat(jobs.ids()).isEqualTo(ticks(1));
    }

    @Test
    void repeatedDeclarationKeepsTheTicksAndThePause() {
        String declaration = "'cron':'* * * * * *','upsert':true,'paused':false";
        create(declaration);
        pass(Duration.ofSeconds(1));
        service().stop();
        CLOCK.advance(Duration.ofSeconds(2));
        create(declaration);
        pass(Duration.ZERO);
        assertThat(jobs.ids()).isEqualTo(ticks(1, 2, 3));

        jobs.post(schedule + "/pause", "").ok();
        create(declaration + ",'payload':7");
        assertThat(jobs.get(schedule).toString()).contains("\"paused\":true", "\"payload\":7", "allow");
        String otherType = "{'id':'" + jobs.type + "','type':'HEALTH_CHECK'," + declaration + "}";
        assertThat(jobs.post("/schedules", otherType).code()).isEqualTo("SCHEDULE_EXISTS");
    }

    @Test
    void settingTheClockBackOrPausingAScheduleCausesNoDuplicateOrCatchUpRuns() {
        create("'cron':'* * * * * *'");
        pass(Duration.ofSeconds(2));
        pass(Duration.ofMinutes(-10));
        assertThat(jobs.get(schedule).path("last_error").asText()).contains("clock");
        pass(Duration.ofSeconds(601));
        jobs.post(schedule + "/pause", "").ok();
        pass(Duration.ofSeconds(5));
        jobs.post(schedule + "/resume", "").ok();
        pass(Duration.ofSeconds(1));
        assertThat(jobs.ids()).isEqualTo(ticks(1, 2, 3, 9));
    }

    @Test
    void formerLeaderWithStaleScheduleStateCannotEnqueueACronJobTwice() {
        create("'cron':'* * * * * *'");
        service().stop();
        CLOCK.advance(Duration.ofSeconds(1));
        AtomicInteger phase = new AtomicInteger();
        // It asks for the time between its read and its commit, and is held up there.
        InstantSource holding = () -> {
            boolean hasRead = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getMethodName().equals("advance")));
            if (hasRead && phase.compareAndSet(0, 1)) {
                Eventually.until(() -> phase.get() == 2);
            } else if (Thread.currentThread().getName().endsWith("scheduler")) {
                phase.compareAndSet(2, 3);
            }
            return CLOCK.instant();
        };
        JobService deposed = JobQueueFixture.newService(SERVER, holding.withZone(ZoneOffset.UTC), NOWHERE);
        deposed.start();
        try {
            Eventually.until(() -> phase.get() == 1);
            pass(Duration.ZERO);
            phase.set(2);
            Eventually.until(() -> phase.get() == 3);
        } finally {
            deposed.stop();
        }
        assertThat(jobs.ids()).isEqualTo(ticks(1));
    }

    @Test
    void scheduledJobPayloadIsPreservedVerbatim() {
        String payload = "[12345678901234567890.123456789,1E+999,1.10,\"\\uD800\"]";
        create("'cron':'* * * * * *','payload':" + payload);
        pass(Duration.ofSeconds(1));
        assertThat(jobs.receive().payload()).endsWith(payload + "}");
    }

    @Test
    void scheduledJobsAreDeferredWhileTheMaximumNumberOfJobsIsWaiting() {
        create("'cron':'* * * * * *','missed':'all'");
        jump(Duration.ofSeconds(72));
        Eventually.untilAskingRarely(
                () -> jobs.get(schedule).path("last_error").asText().contains("jobs.waiting_max"));
        assertThat(jobs.ids()).hasSize(70);
        jobs.queues.purge(jobs.name, PurgeScope.ALL);
        pass(Duration.ZERO);
        assertThat(jobs.ids()).isEqualTo(ticks(71, 72));
    }

    @Test
    void jitterDelaysDeliveryButTheJobIdKeepsTheExactCronTime() {
        create("'cron':'* * * * * *','jitter_ms':86400000");
        JsonNode times = jobs.get("/times?count=20&schedule=" + jobs.type).path("times");
        assertThat(times.valueStream()
                        .map(time -> time.path("due_ms").asLong()
                                - time.path("tick_ms").asLong())
                        .distinct())
                .hasSize(20)
                .allMatch(delay -> delay >= 0 && delay <= 86_400_000);
        pass(Duration.ofSeconds(20));
        assertThat(jobs.ids()).isEqualTo(ticks(LongStream.rangeClosed(1, 20).toArray()));
        assertThat(jobs.queues.stats(jobs.name).delayed()).isGreaterThan(15);
    }

    private JsonNode cleanUp(String payload) {
        SERVER.send("PUT", "/api/v1/jobs/schedules/CLEANUP_LOGS", "{\"payload\":" + payload + "}")
                .ok();
        return jobs.await(
                        jobs.post("/schedules/CLEANUP_LOGS/run", "")
                                .ok()
                                .path("id")
                                .asText(),
                        "completed")
                .path("result");
    }

    @Test
    void cleanupPurgesSoftDeletedDataOnlyOnRequestAndAfterRetention() {
        Map<String, Long> days = Map.of("week", 7L, "year", 365L, "ever", 0L);
        days.forEach((name, retention) -> Stream.of("live-" + name, "gone-" + name)
                .forEach(id -> {
                    String project = "/api/v1/projects/" + id;
                    SERVER.post(
                                    "/api/v1/projects",
                                    "{\"id\":\"" + id + "\",\"retention_ms\":"
                                            + Duration.ofDays(retention).toMillis() + "}")
                            .ok();
                    String file = SERVER.post(project + "/files", "a line")
                            .ok()
                            .path("id")
                            .asText();
                    SERVER.delete(id.startsWith("gone") ? project : project + "/files/" + file)
                            .ok();
                }));
        String told = "{\"deleted_days\":30}";
        jump(Duration.ofDays(29));
        assertThat(cleanUp(told).toString()).contains("\"projects\":0", "\"files\":0");
        jump(Duration.ofDays(31));
        assertThat(cleanUp("{}").toString()).contains("\"projects\":0", "\"files\":0");
        assertThat(cleanUp(told).toString()).contains("\"projects\":1", "\"files\":1");

        assertThat(SERVER.get("/api/v1/projects?deleted=true").ok().findValuesAsText("id"))
                .containsExactly("gone-ever", "gone-year");
        assertThat(SERVER.get("/api/v1/projects/live-week/files?deleted=true")
                        .ok()
                        .path("data"))
                .isEmpty();
    }

    @Test
    void builtInScheduleRunsItsJobOnAnEditedCronExpressionButCannotBeDeleted() {
        String path = "/api/v1/jobs/schedules/PROCESS_RAW_METRICS";
        SERVER.send("PUT", path, "{\"cron\":\"* * * * * *\",\"paused\":false}").ok();
        jump(Duration.ofSeconds(1));
        assertThat(jobs.await("PROCESS_RAW_METRICS@" + CLOCK.instant(), "completed")
                        .path("result")
                        .has("records"))
                .isTrue();
        SERVER.post(path + "/pause", "").ok();
        assertThat(SERVER.delete(path).code()).isEqualTo("JOB_REFUSED");
    }

    @Test
    @Tag("ci")
    void scheduledHealthCheckJobReportsFailingLogSources() {
        SteppedClock clock = new SteppedClock();
        try (LogServerFixture idle = LogServerFixture.start(clock, "jobs.defaults_paused=false")) {
            assertThat(idle.get("/api/v1/jobs/schedules").ok().path("data")).hasSize(3);
            assertThat(idle.client().rooms().blocking().list(JobStorageNames.ROOM))
                    .isEmpty();
            assertThat(idle.client().queues().blocking().list().toString()).doesNotContain("jobs");

            idle.post(
                            "/api/v1/projects/" + idle.newProject() + "/streaming/sources",
                            "{\"id\":\"s\",\"type\":\"command\",\"command\":\"fail\"}")
                    .ok();
            Eventually.until(() -> idle.store().counters().failingSources.get() > 0);
            Eventually.untilAskingRarely(() -> {
                // A source does not count as failing while it is started again, so one check can pass.
                clock.advance(Duration.ofMinutes(10));
                return idle.get("/api/v1/jobs/runs?type=HEALTH_CHECK").text().contains("\"sources that fail: 1");
            });
        }
    }

    @Test
    void updatingAScheduleKeepsItsRunTimesUnlessTheCronExpressionChanges() {
        create("'cron':'* * * * * *'");
        assertThat(jobs.post("/schedules", "{'id':'%1$s','type':'%1$s','cron':'@daily'}".formatted(jobs.type))
                        .code())
                .isEqualTo("SCHEDULE_EXISTS");
        for (int i = 0; i < 4; i++) {
            SERVER.send("PUT", "/api/v1/jobs" + schedule, "{\"cron\":\"* * * * * *\",\"payload\":" + i + "}")
                    .ok();
            pass(Duration.ofMillis(500));
        }
        SERVER.send("PUT", "/api/v1/jobs" + schedule, "{\"cron\":\"0 0 29 2 *\"}")
                .ok();
        pass(Duration.ofSeconds(2));
        assertThat(jobs.ids()).isEqualTo(ticks(1, 2));
    }
}
