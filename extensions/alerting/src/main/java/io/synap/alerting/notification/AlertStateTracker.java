package io.synap.alerting.notification;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The alerts of one {@link AlertNotificationPolicy}, from one evaluation to the next. It reads no clock. Stateless. */
public final class AlertStateTracker {
    public static final String PENDING = "pending";
    public static final String FIRING = "firing";
    public static final String RESOLVED = "resolved";

    private static final String SILENCE = "silence";
    private static final String COOLDOWN = "cooldown";

    /**
     * The state of a group.
     *
     * @param suppressed why its firing has not been notified; else null
     * @param notifiedMs when a firing of this group was last notified; 0 for never
     */
    public record Alert(
            String status,
            AlertMatch finding,
            long startedMs,
            @Nullable String suppressed,
            long notifiedMs) {
        /** Without times in the future, where they are after the clock was set back. */
        public Alert limitedTo(long now) {
            return new Alert(status, finding, Math.min(startedMs, now), suppressed, Math.min(notifiedMs, now));
        }

        AlertTransition change(String to) {
            return new AlertTransition(
                    to, finding.labels(), finding.value(), finding.summary(), finding.example(), startedMs, suppressed);
        }
    }

    /** The alerts after an evaluation, and what has changed. */
    public record Step(List<Alert> alerts, List<AlertTransition> changes) {}

    private AlertStateTracker() {}

    /**
     * A firing alert is notified once, as soon as no silence and no cooldown prevent that. Its end is notified if its firing was,
     * also during a silence, so that no receiver keeps it open.
     *
     * @param findings all groups for which the condition holds at this time
     * @param silences those in force
     * @param coolingMax how many resolved alerts are kept for their cooldown, the latest first
     */
    public static Step step(
            AlertNotificationPolicy origin,
            List<Alert> before,
            List<AlertMatch> findings,
            List<AlertSilence> silences,
            long millis,
            int coolingMax) {
        Map<Map<String, String>, Alert> ended = new LinkedHashMap<>();
        before.forEach(alert -> ended.put(alert.finding().labels(), alert));
        List<Alert> alerts = new ArrayList<>();
        List<AlertTransition> changes = new ArrayList<>();
        for (AlertMatch finding : findings) {
            Alert last = ended.remove(finding.labels());
            if (last == null || last.status().equals(RESOLVED)) {
                last = new Alert(PENDING, finding, millis, null, last == null ? 0 : last.notifiedMs());
            }
            Alert next = holding(origin, last, finding, silences, millis);
            if (!next.status().equals(last.status()) || next.notifiedMs() != last.notifiedMs()) {
                changes.add(next.change(FIRING));
            }
            alerts.add(next);
        }
        ended.values().stream()
                .filter(alert -> alert.status().equals(FIRING))
                .forEach(alert -> changes.add(alert.change(RESOLVED)));
        ended.values().stream()
                .filter(alert -> isCooling(origin, alert, millis))
                .sorted(Comparator.comparingLong(Alert::notifiedMs).reversed())
                .limit(coolingMax)
                .forEach(alert -> alerts.add(new Alert(
                        RESOLVED,
                        new AlertMatch(alert.finding().labels(), 0, "", ""),
                        alert.startedMs(),
                        null,
                        alert.notifiedMs())));
        return new Step(alerts, changes);
    }

    private static Alert holding(
            AlertNotificationPolicy origin, Alert last, AlertMatch finding, List<AlertSilence> silences, long millis) {
        boolean waits = last.status().equals(PENDING) && origin.forMs() > Math.max(0, millis - last.startedMs());
        boolean isNotified = last.status().equals(FIRING) && last.suppressed() == null;
        if (waits || isNotified) {
            return new Alert(last.status(), finding, last.startedMs(), null, last.notifiedMs());
        }
        Map<String, String> labels = origin.labelsWith(finding.labels());
        String suppressed = silences.stream().anyMatch(silence -> silence.matches(labels))
                ? SILENCE
                : isCooling(origin, last, millis) ? COOLDOWN : null;
        return new Alert(
                FIRING, finding, last.startedMs(), suppressed, suppressed == null ? millis : last.notifiedMs());
    }

    private static boolean isCooling(AlertNotificationPolicy origin, Alert alert, long millis) {
        return alert.notifiedMs() != 0 && Math.max(0, millis - alert.notifiedMs()) < origin.cooldownMs();
    }
}
