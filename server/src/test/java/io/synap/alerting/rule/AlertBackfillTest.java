package io.synap.alerting.rule;

import static io.synap.server.extension.alerting.AlertFixture.CLOCK;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.extension.alerting.AlertFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Rules whose scans take several time slices. The tests run the slices, and each scan of a slice reads one event. */
final class AlertBackfillTest {
    private static final int GROUPS_MAX = 1000;
    private static final String ERRORS = "'type':'rate','level':'error','window_ms':3600000";

    private final AlertFixture project = new AlertFixture();
    private final AlertService service = AlertFixture.runtime().get(AlertService.class);
    private ProjectAlertEvaluator evaluator = newLeader();

    @BeforeEach
    void stopBackgroundEvaluation() {
        service.stop();
    }

    @AfterEach
    void close() {
        service.start();
        project.close();
    }

    private ProjectAlertEvaluator newLeader() {
        return service.createEvaluator(project.id, Duration.ZERO);
    }

    private void sendErrorsInSeparateEvents(int count) {
        for (int i = 0; i < count; i++) {
            project.send("level=error msg=failed");
            CLOCK.advance(Duration.ofSeconds(1));
        }
    }

    private AlertRuleState.Status status(String rule) {
        return evaluator.statuses().orElseThrow().getOrDefault(rule, AlertRuleState.Status.NONE);
    }

    private List<String> summaries(String rule) {
        return status(rule)
                .activeAlerts()
                .map(alert -> alert.finding().summary())
                .toList();
    }

    @Test
    void editedRuleKeepsItsAlertDuringItsBackfillAndAFailover() {
        sendErrorsInSeparateEvents(5);
        project.post("/rules", "{'id':'r','threshold':2," + ERRORS + "}").ok();
        evaluator.runWhileDue(GROUPS_MAX);

        project.put("/rules/r", "{'threshold':4}").ok();
        evaluator.runTimeSlice(GROUPS_MAX);
        assertThat(summaries("r")).containsExactly("5 records in 1 h, more than 2");

        evaluator = newLeader();
        evaluator.runTimeSlice(GROUPS_MAX);
        assertThat(summaries("r")).containsExactly("5 records in 1 h, more than 2");

        evaluator.runWhileDue(GROUPS_MAX);
        assertThat(summaries("r")).containsExactly("5 records in 1 h, more than 4");
    }

    @Test
    void longBackfillDelaysNeitherARunningRuleNorAShorterBackfill() {
        sendErrorsInSeparateEvents(5);
        CLOCK.advance(Duration.ofSeconds(30));
        String fatal = "'type':'rate','level':'fatal','threshold':0,'window_ms':20000";
        project.post("/rules", "{'id':'running'," + fatal + "}").ok();
        evaluator.runWhileDue(GROUPS_MAX);
        project.send("level=fatal msg=stopped");
        CLOCK.advance(Duration.ofSeconds(10));

        project.post("/rules", "{'id':'long','threshold':0," + ERRORS + "}").ok();
        project.post("/rules", "{'id':'short'," + fatal + "}").ok();
        // A slice that runs out of time evaluates the other rules in the next one.
        for (int slice = 0; slice < 3; slice++) {
            evaluator.runTimeSlice(GROUPS_MAX);
        }

        assertThat(summaries("running")).hasSize(1);
        assertThat(summaries("short")).hasSize(1);
        assertThat(summaries("long")).isEmpty();
    }

    @Test
    void searchForTheLastRecordOfAnAbsentGroupDoesNotDelayAShorterBackfill() {
        project.post("/rules", "{'id':'quiet','type':'absence','window_ms':5000,'group_by':['level']}")
                .ok();
        evaluator.runWhileDue(GROUPS_MAX);
        sendErrorsInSeparateEvents(6);
        evaluator.runWhileDue(GROUPS_MAX);
        CLOCK.advance(Duration.ofSeconds(30));
        project.send("level=fatal msg=stopped");
        CLOCK.advance(Duration.ofSeconds(1));
        evaluator.runWhileDue(GROUPS_MAX);
        assertThat(summaries("quiet")).hasSize(1);

        project.put("/rules/quiet", "{'level':'error'}").ok();
        project.post("/rules", "{'id':'short','type':'rate','threshold':0,'window_ms':20000}")
                .ok();
        for (int slice = 0; slice < 3; slice++) {
            evaluator.runTimeSlice(GROUPS_MAX);
        }

        assertThat(summaries("short")).hasSize(1);
    }

    @Test
    void newLeaderDoesNotEvaluateARuleInItsPastWhileAnotherOneCatchesUp() {
        project.post("/rules", "{'id':'errors','threshold':100," + ERRORS + "}").ok();
        project.post("/rules", "{'id':'quiet','type':'absence','window_ms':20000}")
                .ok();
        evaluator.runWhileDue(GROUPS_MAX);
        sendErrorsInSeparateEvents(3);
        evaluator.runWhileDue(GROUPS_MAX);
        CLOCK.advance(Duration.ofSeconds(30));
        evaluator.runWhileDue(GROUPS_MAX);
        assertThat(summaries("quiet")).hasSize(1);

        evaluator = newLeader();
        evaluator.runTimeSlice(GROUPS_MAX);

        assertThat(summaries("quiet")).hasSize(1);
    }
}
