package io.synap.alerting.notification;

import io.synap.extension.metrics.FiringAlert;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The transitions of one evaluation. Its origin stores it before {@link NotificationDispatcher#publish} gets it, so that it keeps its
 * id after a crash. Immutable.
 *
 * @param groupsOmitted groups for which the condition holds and that are not tracked
 */
public record AlertTransitionBatch(
        String id, long timeMs, AlertNotificationPolicy origin, List<AlertTransition> changes, long groupsOmitted) {
    public static AlertTransitionBatch of(
            long timeMs, AlertNotificationPolicy origin, List<AlertTransition> changes, long groupsOmitted) {
        return new AlertTransitionBatch(
                "msg_" + UUID.randomUUID().toString().replace("-", ""), timeMs, origin, changes, groupsOmitted);
    }

    /** Repeats the alerts that fire. */
    public static AlertTransitionBatch ofFiring(
            long timeMs, AlertNotificationPolicy origin, List<AlertStateTracker.Alert> alerts) {
        return of(
                timeMs,
                origin,
                alerts.stream()
                        .filter(alert -> alert.status().equals(AlertStateTracker.FIRING))
                        .map(alert -> alert.change(AlertStateTracker.FIRING))
                        .toList(),
                0);
    }

    /** As many notifications as it takes to omit no alert. */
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

    /** Empty if all changes are suppressed. */
    public Optional<AlertNotification> notification() {
        List<AlertTransition> told =
                changes.stream().filter(change -> change.suppressed() == null).toList();
        if (told.isEmpty()) {
            return Optional.empty();
        }
        int firing = (int) told.stream()
                .filter(change -> change.status().equals(AlertStateTracker.FIRING))
                .count();
        List<AlertTransition> listed = told.subList(0, Math.min(told.size(), AlertNotification.ALERTS_MAX));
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
                        told.size() - firing,
                        listed,
                        told.size() - listed.size(),
                        groupsOmitted)));
    }

    /** The alerts that fire and are not suppressed. */
    public List<FiringAlert> firing() {
        return changes.stream()
                .filter(change -> change.status().equals(AlertStateTracker.FIRING) && change.suppressed() == null)
                .map(change -> new FiringAlert(
                        origin.project(),
                        origin.id(),
                        origin.severity(),
                        change.labels(),
                        change.value(),
                        change.summary()))
                .toList();
    }
}
