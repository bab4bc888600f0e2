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

    private static final Duration TIME_MAX = Duration.ofSeconds(2);

    static AlertDryRun of(LogProjectStore store, AlertService all, AlertRule rule, int groupsMax) {
        AlertNotificationPolicy origin = rule.origin();
        LogProjectRooms rooms = store.rooms(origin.project());
        AlertLogReader feed = new AlertLogReader(store, rooms);
        long until = feed.untilMillis();
        AlertConditionSpec trigger = rule.trigger();
        AlertCondition condition;
        boolean isComplete = true;
        if (trigger.type().readsRecords()) {
            // An absence needs the groups of the window before.
            boolean needsGroups = trigger.type() == AlertRuleType.ABSENCE
                    && !trigger.groupBy().isEmpty();
            long from = until - (needsGroups ? 2 : 1) * trigger.windowMs();
            LogCountAlertCondition counts = new LogCountAlertCondition(trigger, from, List.of());
            PatternIdResolver patterns = new PatternIdResolver(rooms);
            isComplete = feed.read(
                    From.time(Instant.ofEpochMilli(from)),
                    event -> counts.add(event, patterns, groupsMax),
                    FilteredLogScan.Progress.within(TIME_MAX));
            condition = counts;
        } else {
            condition = all.condition(rule);
        }
        Optional<AlertCondition.Outcome> found = condition.evaluate(
                new AlertCondition.EvaluationContext(feed.untilMillis(), until, 0, Set.of(), groupsMax));
        AlertCondition.Outcome outcome = found.orElse(new AlertCondition.Outcome(List.of(), 0));
        AlertNotificationPolicy atOnce = new AlertNotificationPolicy(
                origin.project(), origin.id(), origin.name(), origin.severity(), origin.labels(), List.of(), 0, 0);
        List<AlertTransition> changes = AlertStateTracker.step(
                        atOnce, List.of(), outcome.findings(), AlertSilence.active(store, origin.project()), until, 0)
                .changes();
        return new AlertDryRun(
                changes,
                outcome.omitted(),
                AlertTransitionBatch.of(until, origin, changes, outcome.omitted())
                        .notification()
                        .orElse(null),
                origin.channels(),
                !isComplete || found.isEmpty());
    }
}
