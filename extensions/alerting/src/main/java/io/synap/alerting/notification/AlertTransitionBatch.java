package io.synap.alerting.notification;

import io.synap.extension.metrics.FiringAlert;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The transitions of one evaluation. A batch is persisted before {@link NotificationDispatcher#publish} is called, so
 * that it keeps its id after a crash. Immutable.
 *
 * @param origin the policy of the rule that was evaluated
 * @param groupsOmitted the number of matching groups that are not tracked
 */
public record AlertTransitionBatch(
        String id, long timeMs, AlertNotificationPolicy origin, List<AlertTransition> changes, long groupsOmitted) {
    public static AlertTransitionBatch of(
            long timeMs, AlertNotificationPolicy policy, List<AlertTransition> changes, long groupsOmitted) {
        return new AlertTransitionBatch(
                "msg_" + UUID.randomUUID().toString().replace("-", ""), timeMs, policy, changes, groupsOmitted);
    }

    /** Creates a batch that resends the currently firing alerts. */
    public static AlertTransitionBatch ofFiring(
            long timeMs, AlertNotificationPolicy policy, List<AlertStateTracker.Alert> alerts) {
        return of(
                timeMs,
                policy,
                alerts.stream()
                        .filter(alert -> alert.status().equals(AlertStateTracker.FIRING))
                        // To a receiver, redacted labels would be another alert.
                        .filter(alert ->
                                !AlertRedaction.isRedacted(alert.finding().labels()))
                        .map(alert -> alert.toTransition(AlertStateTracker.FIRING))
                        .toList(),
                0);
    }

    public AlertTransitionBatch redacted(AlertRedaction redaction) {
        List<AlertTransition> redacted = changes.stream()
                .map(transition -> transition.redacted(redaction, origin.id()))
                .toList();
        return new AlertTransitionBatch(id, timeMs, origin, redacted, groupsOmitted);
    }

    /** Splits the batch into as many notifications as are needed to list every unsuppressed alert. */
    List<AlertNotification> pages() {
        List<AlertNotification> pages = new ArrayList<>();
        for (int from = 0; from < changes.size(); from += AlertNotification.ALERTS_MAX) {
            List<AlertTransition> page =
                    changes.subList(from, Math.min(changes.size(), from + AlertNotification.ALERTS_MAX));
            new AlertTransitionBatch(from == 0 ? id : id + "-" + from, timeMs, origin, page, groupsOmitted)
                    .notification()
                    .ifPresent(pages::add);
        }
        return pages;
    }

    /** Returns one notification for the batch, or empty if all transitions are suppressed. */
    public Optional<AlertNotification> notification() {
        List<AlertTransition> unsuppressed = changes.stream()
                .filter(transition -> transition.suppressed() == null)
                .toList();
        if (unsuppressed.isEmpty()) {
            return Optional.empty();
        }
        int firing = (int) unsuppressed.stream()
                .filter(transition -> transition.status().equals(AlertStateTracker.FIRING))
                .count();
        List<AlertTransition> listed =
                unsuppressed.subList(0, Math.min(unsuppressed.size(), AlertNotification.ALERTS_MAX));
        return Optional.of(new AlertNotification(
                id,
                "alert." + (firing > 0 ? AlertStateTracker.FIRING : AlertStateTracker.RESOLVED),
                Instant.ofEpochMilli(timeMs).toString(),
                new AlertNotification.Data(
                        origin.project(),
                        origin.id(),
                        origin.name(),
                        origin.severity(),
                        origin.labels(),
                        firing,
                        unsuppressed.size() - firing,
                        listed,
                        unsuppressed.size() - listed.size(),
                        groupsOmitted)));
    }

    /** The alerts that fire and are not suppressed. */
    public List<FiringAlert> firing() {
        return changes.stream()
                .filter(transition ->
                        transition.status().equals(AlertStateTracker.FIRING) && transition.suppressed() == null)
                .map(transition -> new FiringAlert(
                        origin.project(),
                        origin.id(),
                        origin.severity(),
                        transition.labels(),
                        transition.value(),
                        transition.summary()))
                .toList();
    }
}
