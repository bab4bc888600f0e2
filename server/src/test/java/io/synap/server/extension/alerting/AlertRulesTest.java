package io.synap.server.extension.alerting;

import static io.synap.server.extension.alerting.AlertFixture.CLOCK;
import static io.synap.server.extension.alerting.AlertFixture.SERVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.alerting.rule.AlertService;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Overflow;
import io.synap.client.queue.QueueSettings;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.logs.SearchFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When rules fire, and what they send. */
class AlertRulesTest {
    private static final String ERRORS = "'type':'rate','level':'error','threshold':0,'window_ms':20000";
    private static final String ALL = "{service_name=~\\'.+\\'}";

    private final AlertFixture project = new AlertFixture();

    @AfterEach
    void close() {
        project.close();
    }

    private static String error(String host) {
        return "level=error host=" + host + " msg=\"the payment has failed\"";
    }

    @Test
    void logRateAlertFiresOnlyForHostAboveThresholdAndResolvesWhenRateDrops() {
        project.rule("'type':'rate','level':'error','threshold':2,'window_ms':60000,'group_by':['host']");
        project.send(error("a"), error("a"), error("a"), error("b"), error("b"), "level=info host=b msg=paid");
        // Evaluations run at 55 and 65 seconds, away from the window's end at 60.
        CLOCK.advance(Duration.ofSeconds(5));
        project.pass(50);

        assertThat(project.told()).containsExactly("firing a");
        assertThat(project.get("").at("/data/0/summary").asText()).isEqualTo("3 records in 1 min, more than 2");
        assertThat(project.get("/rules/r").path("last_evaluation_ms").asLong()).isEqualTo(CLOCK.millis());

        project.pass(10);
        assertThat(project.told()).containsExactly("firing a", "resolved a");
        assertThat(project.get("/history").findValuesAsText("status")).containsExactly("resolved", "firing");
    }

    @Test
    void alertStaysPendingUntilTheConditionHoldsForTheConfiguredDuration() {
        project.rule(ERRORS + ",'for_ms':30000");
        project.send(error("a"));
        project.pass(10);
        assertThat(project.get("/rules/r").path("state").asText()).isEqualTo("pending");
        project.pass(40);
        assertThat(project.told()).isEmpty();

        for (int i = 0; i < 3; i++) {
            project.send(error("a"));
            project.pass(10);
        }
        assertThat(project.told()).isEmpty();

        project.send(error("a"));
        project.pass(10);
        assertThat(project.told()).containsExactly("firing");
    }

    @Test
    void alertRefiringDuringCooldownNotifiesOnlyIfStillFiringWhenCooldownEnds() {
        project.rule(ERRORS + ",'cooldown_ms':100000");
        for (int i = 0; i < 2; i++) {
            project.send(error("a"));
            project.pass(40);
        }
        assertThat(project.told()).containsExactly("firing", "resolved");
        assertThat(project.get("/history?suppressed=cooldown").path("data")).hasSize(2);

        project.send(error("a"));
        project.pass(20);
        assertThat(project.told()).hasSize(2);
        project.send(error("a"));
        project.pass(10);
        assertThat(project.told()).containsExactly("firing", "resolved", "firing");
    }

    @Test
    void silenceSuppressesFiringButNotResolvedNotifications() {
        project.rule("'type':'rate','threshold':0,'window_ms':60000,'group_by':['host']");
        project.post("/silences", "{'matchers':{'rule':'r','host':'a'},'duration_ms':30000}")
                .ok();
        project.send(error("a"), error("b"));
        project.pass(20);
        assertThat(project.told()).containsExactly("firing b");

        project.pass(10);
        assertThat(project.told()).containsExactly("firing b", "firing a");

        project.post("/silences", "{'duration_ms':600000}").ok();
        project.pass(40);
        assertThat(project.told()).hasSize(4).contains("resolved a", "resolved b");
    }

    @Test
    void patternRuleFiresOnlyForNewPatternsAtOrAboveItsLevel() {
        project.send("level=error msg=\"order 1 has failed\"");
        CLOCK.advance(Duration.ofMinutes(6));
        project.rule("'type':'pattern','level':'error'");
        project.send(
                "level=error msg=\"order 2 has failed\"", "level=info msg=started", "level=fatal msg=\"disk is full\"");
        project.pause(Duration.ofHours(1));

        assertThat(project.notifications().getFirst().at("/data/alerts").findValuesAsText("example"))
                .containsExactly("level=fatal msg=\"disk is full\"");
    }

    @Test
    void alertRuleOnALogPatternAlsoFiresForLinesOfAPatternMergedWithIt() {
        project.send("the cache is cold", "no route to the bank today");
        String patterns = "/api/v1/projects/" + project.id + "/patterns";
        List<String> ids = SERVER.get(patterns + "?order_by=template").ok().findValuesAsText("id");
        CLOCK.advance(Duration.ofMinutes(6));
        project.rule("'type':'pattern','pattern_id':'" + ids.getLast() + "'");
        project.send("no route to the bank today");
        project.pass(10);
        assertThat(project.told()).isEmpty();

        SERVER.post(patterns + "/merge", "{\"ids\":[\"" + String.join("\",\"", ids) + "\"]}")
                .ok();
        project.pass(70);
        project.send("no route to the bank today");
        project.pass(10);
        assertThat(project.told()).containsExactly("firing");
    }

    @Test
    void missingLogsAlertFiresOnlyForTheHostThatStoppedLogging() {
        project.rule("'type':'absence','window_ms':25000,'group_by':['host']");
        project.send(error("a"), error("b"));
        project.pass(20);
        project.send(error("a"));
        project.pass(10);
        assertThat(project.told()).containsExactly("firing b");

        project.send(error("b"));
        project.pass(10);
        assertThat(project.told()).containsExactly("firing b", "resolved b");
    }

    @Test
    void serverDowntimeNeitherFiresNorResolvesAMissingLogsAlert() {
        project.rule("'type':'absence','window_ms':30000");
        project.send("alive");
        project.pass(20);
        project.pause(Duration.ofHours(1));
        project.pass(20);
        CLOCK.advance(Duration.ofHours(1));
        project.evaluate();
        project.pass(20);
        assertThat(project.told()).isEmpty();

        project.pass(10);
        project.pause(Duration.ofHours(1));
        project.pass(60);
        assertThat(project.told()).containsExactly("firing");
    }

    @Test
    void rulesWaitForALaggingIngestWorkerAndThenEvaluateMissedWindows() {
        project.rule("'type':'absence','window_ms':30000");
        project.post("/rules", "{'id':'burst','channels':['room']," + ERRORS + "}")
                .ok();
        AlertFixture.runtime().stop();
        try {
            AlertFixture.runtime().get(AlertService.class).start();
            for (int i = 0; i < 6; i++) {
                SERVER.post("/api/v1/projects/" + project.id + "/logs", i == 0 ? error("a") : "alive")
                        .ok();
                project.pass(20);
            }
            assertThat(project.get("/rules/r").path("evaluated_until_ms").asLong())
                    .isLessThan(CLOCK.millis() - 110_000);
            assertThat(project.told()).isEmpty();
        } finally {
            AlertFixture.runtime().start();
        }
        project.evaluate();
        project.send("alive");
        project.pass(20);

        assertThat(project.notifications().stream().flatMap(each -> each.findValuesAsText("rule").stream()))
                .containsExactly("burst", "burst");
    }

    @Test
    void ruleReportsAnErrorWhileIngestionIsBehind() {
        project.rule("'type':'anomaly'");
        AlertFixture.runtime().stop();
        try {
            AlertFixture.runtime().get(AlertService.class).start();
            SERVER.post("/api/v1/projects/" + project.id + "/logs", "alive").ok();
            project.pass(30);
            assertThat(project.get("/rules/r").path("state").asText()).isEqualTo("ok");
            project.pass(60);
            assertThat(project.get("/rules/r").path("last_error").asText()).contains("is behind");
        } finally {
            AlertFixture.runtime().start();
        }
        project.evaluate();
        project.send("alive");
        project.pass(10);
        assertThat(project.get("/rules/r").path("state").asText()).isEqualTo("ok");
    }

    @Test
    void rateRuleAndCooldownWorkAfterABackwardClockStep() {
        CLOCK.advance(Duration.ofHours(1));
        project.rule(ERRORS + ",'cooldown_ms':30000");
        project.send(error("a"));
        project.pass(10);
        CLOCK.advance(Duration.ofHours(-1));
        project.pass(50);
        assertThat(project.told()).containsExactly("firing", "resolved");

        project.send(error("a"));
        project.pass(50);
        assertThat(project.told()).containsExactly("firing", "resolved", "firing", "resolved");
    }

    @Test
    @Tag("ci")
    void missingLogsAlertFiresAfterClockWasSetBack() {
        CLOCK.advance(Duration.ofHours(1));
        project.send("alive");
        project.rule("'type':'absence','window_ms':20000");
        project.pass(10);
        CLOCK.advance(Duration.ofHours(-1));
        project.pass(40);

        assertThat(project.told()).containsExactly("firing");
    }

    @Test
    void logQueryAlertFiresAfterClockJumpedForward() {
        project.send(error("a"));
        new SearchFixture(SERVER, project.id).await(1);
        CLOCK.advance(Duration.ofMinutes(10));
        assertThat(SERVER.index().lag(project.id).millis()).isZero();

        project.rule("'type':'query','threshold':0,'query':'sum(count_over_time(" + ALL + "[1h]))'");
        assertThat(project.told()).containsExactly("firing");
    }

    @Test
    void lineWithAnOldTimestampCountsAtItsArrivalTime() {
        project.rule(ERRORS);
        project.send("2029-12-30 10:00:00 ERROR the payment has failed");
        project.pass(10);

        assertThat(project.told()).containsExactly("firing");
    }

    @Test
    void anomalyAlertFiresForABurstOfErrorLogLines() {
        List<String> lines = new ArrayList<>();
        for (int seconds = 3600; seconds > 0; seconds -= 10) {
            lines.addAll(Collections.nCopies(
                    seconds <= 120 ? 50 : 1, CLOCK.instant().minusSeconds(seconds) + " ERROR the payment has failed"));
        }
        project.send(lines.toArray(String[]::new));
        project.rule("'type':'anomaly'");

        assertThat(project.told()).singleElement().asString().startsWith("firing frequency p");
    }

    @Test
    void sustainedHttp502AnomalyFiresAndResolvesOnceEvenAcrossFailover() {
        project.send(requests(1800, 200));
        CLOCK.advance(Duration.ofMinutes(5));
        project.send(requests(300, 502));
        project.rule("'type':'anomaly','window_ms':60000,'cooldown_ms':0");
        for (int step = 1; step < 12; step++) {
            CLOCK.advance(Duration.ofMinutes(5));
            if (step % 3 == 0) {
                // Before the shipper has sent the records of the pause.
                project.evaluate();
            }
            project.send(requests(300, step < 9 ? 502 : 200));
            if (step == 4) {
                project.pause(Duration.ofSeconds(1));
            }
            project.evaluate();
        }
        // Each step was a pause, after which an alert resolves only with a minute of uptime.
        project.pass(70);

        assertThat(project.told()).containsExactly("firing status web", "resolved status web");
    }

    /** Returns request log lines for the last {@code seconds} seconds. */
    private static String[] requests(int seconds, int status) {
        return IntStream.iterate(seconds, ago -> ago > 0, ago -> ago - 3)
                .mapToObj(ago -> "time=" + CLOCK.instant().minusSeconds(ago)
                        + " level=info msg=served service=web path=/cart status=" + status)
                .toArray(String[]::new);
    }

    @Test
    void dryRunOfAnAlertRuleReturnsTheNotificationWithoutSendingIt() {
        project.send(error("a"), error("b"));
        project.post("/silences", "{'matchers':{'host':'b'},'duration_ms':30000}")
                .ok();
        JsonNode run = project.post("/dry-run", "{" + ERRORS + ",'group_by':['host'],'channels':['room']}")
                .ok();

        assertThat(run.path("alerts").findValuesAsText("suppressed")).containsExactly("null", "silence");
        assertThat(run.at("/notification/data/alerts").findValuesAsText("host")).containsExactly("a");
        assertThat(project.told()).isEmpty();
        assertThat(project.get("/rules").path("data")).isEmpty();
    }

    @Test
    void disablingOrDeletingARuleResolvesItsFiringAlerts() {
        project.rule(ERRORS + ",'cooldown_ms':0");
        project.send(error("a"));
        project.pass(10);
        project.put("/rules/r", "{'enabled':false}").ok();
        project.send(error("a"));
        project.evaluate();
        assertThat(project.told()).containsExactly("firing", "resolved");

        project.put("/rules/r", "{'enabled':true}").ok();
        project.evaluate();
        SERVER.delete(project.path + "/rules/r").ok();
        project.evaluate();
        assertThat(project.told()).containsExactly("firing", "resolved", "firing", "resolved");
        assertThat(project.rooms.room("{logs}:alerts:" + project.id).info().length())
                .isZero();
    }

    @Test
    void newLeaderSendsNotificationLeftUnsentByOldLeaderExactlyOnce() {
        project.rule("'type':'rate','threshold':1,'window_ms':600000");
        project.send(error("a"));
        project.pass(60);
        project.pause(Duration.ofSeconds(10));
        project.pass(10);
        assertThat(project.told()).isEmpty();

        // A queue that refuses the notification stops the rule between its decision and the sending.
        String queue = "{logs}:notifications:" + project.id + ":room";
        BlockingQueues<String> queues = SERVER.client().queues().blocking();
        queues.create(queue, QueueSettings.none().maxBytes(1).overflow(Overflow.REJECT));
        project.send(error("a"));
        project.pass(10);
        assertThat(project.get("/rules/r").has("last_error")).isTrue();
        AlertFixture.runtime().get(AlertService.class).stop();
        String states = "{logs}:alerts:" + project.id;
        RoomEvent<byte[]> decided =
                project.rooms.room(states).events(From.first()).findFirst().orElseThrow();
        queues.create(queue, QueueSettings.none().maxBytes(0));
        project.pause(Duration.ZERO);
        assertThat(project.told()).containsExactly("firing");

        // As if the server had ended just after the sending.
        AlertFixture.runtime().get(AlertService.class).stop();
        project.rooms.room(states).publish(NewEvent.of(decided.value()).key("r"));
        project.pause(Duration.ZERO);
        project.pass(20);
        assertThat(project.notifications())
                .extracting(each -> each.path("id"))
                .containsExactly(
                        SnakeCaseJson.read(decided.value(), JsonNode.class).at("/outbox/id"));
        assertThat(project.get("/history").path("data")).hasSize(1);
    }

    @Test
    void alertStormSendsOneNotificationThatStatesHowManyAlertsWereLeftOut() {
        project.rule(ERRORS + ",'group_by':['host']");
        project.send(IntStream.range(0, 10_000)
                .mapToObj(i -> error("é".repeat(60) + i))
                .toArray(String[]::new));
        project.pass(10);

        assertThat(project.notifications()).hasSize(1);
        JsonNode data = project.notifications().getFirst().path("data");
        assertThat(data.path("firing").asInt()).isEqualTo(201);
        assertThat(data.path("alerts_omitted").asInt()).isEqualTo(181);
        assertThat(data.at("/alerts/0/summary").asText()).contains("above the limit of 200");
        assertThat(project.get("/history").at("/metadata/total").asInt()).isEqualTo(201);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '"',
            value = {
                "'type':'other'; type must be",
                "'type':'rate'; threshold is missing",
                "'type':'rate','threshold':'NaN'; must be a number",
                "'type':'absence','threshold':1; does not take threshold",
                "'type':'absence','filters':{'colour':'red'}; is not a field",
                "'type':'absence','window_ms':0; window_ms must be",
                "'type':'absence','name':'a\\r\\nBcc: b'; one line",
                "'type':'absence','channels':['other']; no channel",
                "'type':'pattern','pattern_id':'p0000000000000000'; no pattern",
                "'type':'query','threshold':1,'query':'rate({'; line 1, col",
                "'type':'query','threshold':1,'query':'" + ALL + "'; a metric query is needed"
            })
    void creatingAnAlertRuleWithAnInvalidFieldFailsAndStatesTheReason(String members, String reason) {
        LogServerFixture.Answer answer = project.post("/rules", "{'id':'r'," + members + "}");

        assertThat(answer.status()).isIn(400, 404);
        assertThat(answer.text()).contains(reason);
    }
}
