package io.synap.alerting.rule;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.alerting.notification.AlertMatch;
import io.synap.alerting.notification.AlertNotificationPolicy;
import io.synap.alerting.notification.AlertStateTracker;
import io.synap.alerting.notification.AlertTransitionBatch;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint of a rule. It is stored as one event, so that offset, alerts and outbox change atomically.
 *
 * @param origin the notification policy at the last evaluation, needed to resolve the alerts of a deleted rule
 * @param sinceMs identifies the rule version that the counts belong to
 * @param offset the next record offset to consume
 * @param outbox transitions that may not have reached the channel queues yet
 */
record AlertRuleState(
        AlertNotificationPolicy origin,
        long sinceMs,
        long offset,
        List<LogCountAlertCondition.Group> groups,
        Status status,
        @Nullable AlertTransitionBatch outbox) {
    /** A checkpoint can have 1 MB. */
    private static final int STATES_PER_WRITE = 8;

    /**
     * The rule status that the API reports. Immutable.
     *
     * @param evaluatedMs 0 before the first evaluation
     * @param untilMs all lines received before this time are evaluated
     * @param error the error of the last evaluation, or empty
     */
    record Status(
            List<AlertStateTracker.Alert> alerts, long evaluatedMs, long untilMs, String error, long groupsOmitted) {
        static final Status NONE =
                new Status(List.of(), /* evaluatedMs= */ 0, /* untilMs= */ 0, "", /* groupsOmitted= */ 0);

        Stream<AlertStateTracker.Alert> alertsWithStatus(String status) {
            return alerts.stream().filter(alert -> alert.status().equals(status));
        }

        Set<Map<String, String>> labelsWithStatus(String status) {
            return alertsWithStatus(status)
                    .map(alert -> alert.finding().labels())
                    .collect(Collectors.toSet());
        }
    }

    /** Returns the checkpoint table, keyed by rule id. It is created with the project's first rule. */
    static CompactedTable table(LogProjectStore store, String project) {
        return new LogProjectRooms(store.client(), project).table("alerts");
    }

    /** Removes the log text of each group, alert and transition. The next evaluation of a match provides it again. */
    static void removeText(LogProjectStore store, String project) {
        CompactedTable table = table(store, project).durable();
        table.scan().toList().stream()
                .map(AlertRuleState::withoutDeletedText)
                .gather(Gatherers.windowFixed(STATES_PER_WRITE))
                .forEach(table::publishAll);
    }

    private static NewEvent<byte[]> withoutDeletedText(RoomEvent<byte[]> event) {
        ObjectNode state = SnakeCaseJson.read(event.value(), ObjectNode.class);
        for (JsonNode parent : state.findParents("example")) {
            // A set of labels can have a label of this name.
            if (parent instanceof ObjectNode finding && finding.path("labels").isObject()) {
                finding.put("example", "");
                if (finding.has("summary")) {
                    Set<String> labelNames = finding.path("labels")
                            .propertyStream()
                            .map(Map.Entry::getKey)
                            .collect(Collectors.toSet());
                    String summary = finding.path("summary").asText();
                    finding.put("summary", AlertMatch.summaryWithoutLogText(labelNames, summary));
                }
            }
        }
        return CompactedTable.row(event.key().orElseThrow(), state)
                .type(event.type().orElseThrow());
    }

    /** Emits each checkpoint with its table offset. Emits nothing if the project never had a rule. */
    static void readAll(LogProjectStore store, String project, ObjLongConsumer<AlertRuleState> consumer) {
        table(store, project)
                .scan()
                .forEach(event ->
                        consumer.accept(SnakeCaseJson.read(event.value(), AlertRuleState.class), event.offset()));
    }
}
