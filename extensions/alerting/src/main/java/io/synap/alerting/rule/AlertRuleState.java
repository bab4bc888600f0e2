package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertNotificationPolicy;
import io.synap.alerting.notification.AlertStateTracker;
import io.synap.alerting.notification.AlertTransitionBatch;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A rule's evaluation state: one event, so that its offset, alerts and outbox change atomically.
 *
 * @param origin as it was at the last evaluation, so that a deleted rule can resolve its alerts
 * @param sinceMs that of the rule for which it has counted
 * @param offset the next event of the records
 * @param outbox what may not have reached the queues yet
 */
record AlertRuleState(
        AlertNotificationPolicy origin,
        long sinceMs,
        long offset,
        List<LogCountAlertCondition.Group> groups,
        Status status,
        @Nullable AlertTransitionBatch outbox) {

    /**
     * The visible status. Immutable.
     *
     * @param evaluatedMs 0 before the first evaluation
     * @param untilMs all lines that were received before this time are evaluated
     * @param error of the last evaluation; else empty
     */
    record Status(
            List<AlertStateTracker.Alert> alerts, long evaluatedMs, long untilMs, String error, long groupsOmitted) {
        static final Status NONE = new Status(List.of(), 0, 0, "", 0);

        Stream<AlertStateTracker.Alert> alertsWithStatus(String status) {
            return alerts.stream().filter(alert -> alert.status().equals(status));
        }

        Set<Map<String, String>> labelsWithStatus(String status) {
            return alertsWithStatus(status).map(alert -> alert.finding().labels()).collect(Collectors.toSet());
        }
    }

    /** Its keys are the ids of the rules. It exists from the first rule on. */
    static CompactedTable table(LogProjectStore store, String project) {
        return new LogProjectRooms(store.client(), project).table("alerts");
    }

    /** None if the project has never had a rule. */
    static void readAll(LogProjectStore store, String project, ObjLongConsumer<AlertRuleState> consumer) {
        table(store, project)
                .scan()
                .forEach(event ->
                        consumer.accept(SnakeCaseJson.read(event.value(), AlertRuleState.class), event.offset()));
    }
}
