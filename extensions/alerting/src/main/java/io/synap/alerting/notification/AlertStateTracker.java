package io.synap.alerting.notification;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The alert state machine: computes the alerts of one {@link AlertNotificationPolicy} from their previous state and the
 * result of an evaluation. It is stateless and reads no clock; the caller stores the alerts.
 *
 * <p>Each label group has at most one alert, in one of three states:
 *
 * <ul>
 *   <li>{@code pending}: the condition holds, but not yet for the policy's {@code forMs}. If it stops holding, no
 *       transition is reported.
 *   <li>{@code firing}: the condition has held long enough. A silence or the cooldown can suppress the notification,
 *       which is then sent by the first evaluation at which neither applies.
 *   <li>{@code resolved}: the condition no longer holds. The alert is kept only to enforce the rest of its cooldown.
 * </ul>
 *
 * <p>A firing alert is notified at most once. Its resolution is notified exactly if its firing was, even during a
 * silence, so that no receiver keeps the alert open. Suppressed transitions are still returned, for the alert history.
 */
public final class AlertStateTracker {
    public static final String PENDING = "pending";
    public static final String FIRING = "firing";
    public static final String RESOLVED = "resolved";

    private static final String SILENCE = "silence";
    private static final String COOLDOWN = "cooldown";

    /**
     * The alert state of one label group.
     *
     * @param finding the group's latest match
     * @param suppressed why the firing notification was suppressed; null if it was not
     * @param notifiedMs the time of the group's last firing notification; 0 for never
     */
    public record Alert(
            String status,
            AlertMatch finding,
            long startedMs,
            @Nullable String suppressed,
            long notifiedMs) {
        /** Returns a copy with its timestamps clamped to {@code now}, in case the clock was set back. */
        public Alert clampedTo(long now) {
            return new Alert(status, finding, Math.min(startedMs, now), suppressed, Math.min(notifiedMs, now));
        }

        public Alert redacted(AlertRedaction redaction, String rule) {
            return new Alert(status, finding.redacted(redaction, rule), startedMs, suppressed, notifiedMs);
        }

        AlertTransition toTransition(String newStatus) {
            return new AlertTransition(
                    newStatus,
                    finding.labels(),
                    finding.value(),
                    finding.summary(),
                    finding.example(),
                    startedMs,
                    suppressed,
                    finding.counted());
        }
    }

    /** The alerts after an evaluation, and what has changed. */
    public record Step(List<Alert> alerts, List<AlertTransition> changes) {}

    private AlertStateTracker() {}

    /**
     * Applies one evaluation to the previous alerts.
     *
     * @param matches all groups for which the condition currently holds
     * @param silences the active silences
     * @param cooldownAlertsMax the maximum number of resolved alerts kept for their cooldown; the most recently
     *     notified are kept
     */
    public static Step step(
            AlertNotificationPolicy policy,
            List<Alert> previousAlerts,
            List<AlertMatch> matches,
            List<AlertSilence> silences,
            long nowMillis,
            int cooldownAlertsMax) {
        Map<String, Alert> unmatched = new LinkedHashMap<>();
        previousAlerts.forEach(
                alert -> unmatched.put(policy.groupKey(alert.finding().labels()), alert));
        // An anomaly can match both with the redacted labels of its alert and with the original ones.
        Map<String, AlertMatch> matchesByGroup = new LinkedHashMap<>();
        matches.forEach(match -> matchesByGroup.putIfAbsent(policy.groupKey(match.labels()), match));
        List<Alert> alerts = new ArrayList<>();
        List<AlertTransition> changes = new ArrayList<>();
        for (Map.Entry<String, AlertMatch> group : matchesByGroup.entrySet()) {
            AlertMatch match = group.getValue();
            Alert previous = unmatched.remove(group.getKey());
            if (previous == null || previous.status().equals(RESOLVED)) {
                previous = new Alert(PENDING, match, nowMillis, null, previous == null ? 0 : previous.notifiedMs());
            }
            Alert next = advanceMatchedAlert(policy, previous, match, silences, nowMillis);
            if (!next.status().equals(previous.status()) || next.notifiedMs() != previous.notifiedMs()) {
                // The alert has started firing, or its suppressed notification can finally be sent.
                changes.add(next.toTransition(FIRING));
            }
            alerts.add(next);
        }
        unmatched.values().stream()
                .filter(alert -> alert.status().equals(FIRING))
                .forEach(alert -> changes.add(alert.toTransition(RESOLVED)));
        unmatched.values().stream()
                .filter(alert -> isInCooldown(policy, alert, nowMillis))
                .sorted(Comparator.comparingLong(Alert::notifiedMs).reversed())
                .limit(cooldownAlertsMax)
                .forEach(alert -> alerts.add(new Alert(
                        RESOLVED,
                        // Keeps unmatched alerts that are still in their cooldown, with only their labels and times.
                        new AlertMatch(alert.finding().labels(), 0, "", ""),
                        alert.startedMs(),
                        null,
                        alert.notifiedMs())));
        return new Step(alerts, changes);
    }

    private static Alert advanceMatchedAlert(
            AlertNotificationPolicy policy,
            Alert previous,
            AlertMatch match,
            List<AlertSilence> silences,
            long nowMillis) {
        boolean isStillPending =
                previous.status().equals(PENDING) && policy.forMs() > Math.max(0, nowMillis - previous.startedMs());
        boolean isNotified = previous.status().equals(FIRING) && previous.suppressed() == null;
        if (isStillPending || isNotified) {
            return new Alert(previous.status(), match, previous.startedMs(), null, previous.notifiedMs());
        }
        String suppressed = silences.stream().anyMatch(silence -> silence.matches(policy, match))
                ? SILENCE
                : isInCooldown(policy, previous, nowMillis) ? COOLDOWN : null;
        return new Alert(
                FIRING,
                match,
                previous.startedMs(),
                suppressed,
                suppressed == null ? nowMillis : previous.notifiedMs());
    }

    private static boolean isInCooldown(AlertNotificationPolicy policy, Alert alert, long nowMillis) {
        return alert.notifiedMs() != 0 && Math.max(0, nowMillis - alert.notifiedMs()) < policy.cooldownMs();
    }
}
