package io.synap.analysis.notification;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The transitions of one evaluation. Its origin stores it before {@link Channels#publish} gets it, so that it keeps its
 * id after a crash. Immutable.
 *
 * @param groupsOmitted groups for which the condition holds and that are not tracked
 */
public record Report(String id, long timeMs, Origin origin, List<Change> changes, long groupsOmitted) {
    public static Report of(long timeMs, Origin origin, List<Change> changes, long groupsOmitted) {
        return new Report(
                "msg_" + UUID.randomUUID().toString().replace("-", ""), timeMs, origin, changes, groupsOmitted);
    }

    /** Empty if all changes are suppressed. */
    public Optional<Notification> notification() {
        List<Change> told =
                changes.stream().filter(change -> change.suppressed() == null).toList();
        if (told.isEmpty()) {
            return Optional.empty();
        }
        int firing = (int) told.stream()
                .filter(change -> change.status().equals(Tracker.FIRING))
                .count();
        List<Change> listed = told.subList(0, Math.min(told.size(), Notification.ALERTS_MAX));
        return Optional.of(new Notification(
                id,
                "alert." + (firing > 0 ? Tracker.FIRING : Tracker.RESOLVED),
                Instant.ofEpochMilli(timeMs).toString(),
                new Notification.Data(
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
}
