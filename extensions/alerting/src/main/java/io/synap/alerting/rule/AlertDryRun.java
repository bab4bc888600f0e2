package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertNotification;
import io.synap.alerting.notification.AlertNotificationPolicy;
import io.synap.alerting.notification.AlertSilence;
import io.synap.alerting.notification.AlertStateTracker;
import io.synap.alerting.notification.AlertTransition;
import io.synap.alerting.notification.AlertTransitionBatch;
import io.synap.client.room.From;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A rule's simulated alerts for its last window, without {@code for} and the cooldown. Immutable.
 *
 * @param notification null if nothing would be sent
 * @param partial whether records were left out, because the time was up or the logs are not processed yet
 */
record AlertDryRun(
        List<AlertTransition> alerts,
        long groupsOmitted,
        @Nullable AlertNotification notification,
        List<String> channels,
        boolean partial) {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    static AlertDryRun of(LogProjectStore store, AlertService alertService, AlertRule rule, int groupsMax) {
        AlertNotificationPolicy policy = rule.origin();
        LogProjectRooms rooms = store.rooms(policy.project());
        AlertLogReader reader = new AlertLogReader(store, rooms);
        long watermarkMillis = reader.watermarkMillis();
        AlertConditionSpec spec = rule.trigger();
        AlertCondition condition;
        boolean isComplete = true;
        if (spec.type().readsRecords()) {
            // An absence rule discovers its groups in the preceding window.
            boolean needsGroups =
                    spec.type() == AlertRuleType.ABSENCE && !spec.groupBy().isEmpty();
            long from = watermarkMillis - (needsGroups ? 2 : 1) * spec.windowMs();
            LogCountAlertCondition countCondition = new LogCountAlertCondition(spec, from, List.of(), Object::toString);
            PatternIdResolver patterns = new PatternIdResolver(rooms);
            isComplete = reader.read(
                    From.time(Instant.ofEpochMilli(from)),
                    event -> countCondition.add(event, patterns, groupsMax),
                    FilteredLogScan.Progress.within(TIMEOUT));
            condition = countCondition;
        } else {
            condition = alertService.createCondition(rule);
        }
        Optional<AlertCondition.Outcome> result = condition.evaluate(new AlertCondition.EvaluationContext(
                reader.watermarkMillis(), watermarkMillis, 0, Set.of(), _ -> false, groupsMax));
        AlertCondition.Outcome outcome = result.orElse(new AlertCondition.Outcome(List.of(), 0));
        AlertNotificationPolicy immediatePolicy = new AlertNotificationPolicy(
                policy.project(), policy.id(), policy.name(), policy.severity(), policy.labels(), List.of(), 0, 0);
        List<AlertTransition> changes = AlertStateTracker.step(
                        immediatePolicy,
                        List.of(),
                        outcome.matches(),
                        AlertSilence.active(store, policy.project()),
                        watermarkMillis,
                        0)
                .changes();
        return new AlertDryRun(
                changes,
                outcome.omitted(),
                AlertTransitionBatch.of(watermarkMillis, policy, changes, outcome.omitted())
                        .notification()
                        .orElse(null),
                policy.channels(),
                !isComplete || result.isEmpty());
    }
}
