package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertMatch;
import io.synap.extension.redaction.TextRedactor;
import io.synap.logs.analysis.anomaly.AnomalyFinding;
import io.synap.logs.analysis.anomaly.AnomalySensitivity;
import io.synap.logs.analysis.anomaly.LiveIncidentMonitor;
import io.synap.logs.analysis.anomaly.LogIncident;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One alert for each incident, and one for each kind and pattern of the other anomalies. An alert keeps its labels while its incident
 * lasts, also if another finding becomes the probable cause. Confined to one thread at a time.
 */
final class AnomalyAlertCondition implements AlertCondition {
    /** The search ends at the present, where lines that are not processed look like a silence. */
    private static final long BEHIND_MILLIS_MAX = 10_000;

    /** The search counts by minutes, and the first minute after a pause has too few lines. */
    private static final long MINUTE_MILLIS = 60_000;

    private final LogProjectStore store;
    private final LiveIncidentMonitor monitor;
    private final String project;
    private final AlertConditionSpec trigger;

    /** The finding of each alert of the last evaluation. */
    private Map<Map<String, String>, AnomalyFinding> previous = Map.of();

    AnomalyAlertCondition(
            LogProjectStore store, LiveIncidentMonitor monitor, String project, AlertConditionSpec trigger) {
        this.store = store;
        this.monitor = monitor;
        this.project = project;
        this.trigger = trigger;
    }

    @Override
    public Optional<Outcome> evaluate(EvaluationContext moment) {
        long now = store.nowMillis();
        if (now - moment.millis() > BEHIND_MILLIS_MAX) {
            return Optional.empty();
        }
        Duration window = Duration.ofMillis(Math.max(trigger.windowMs(), now - moment.lastMillis()));
        return outcome(
                monitor.evaluate(project, window, AnomalySensitivity.of(trigger.sensitivity())),
                moment,
                now - window.toMillis());
    }

    private Optional<Outcome> outcome(LiveIncidentMonitor.Result result, EvaluationContext moment, long fromMillis) {
        Map<Map<String, String>, AnomalyFinding> found = new LinkedHashMap<>();
        List<AnomalyFinding> others = new ArrayList<>(result.others());
        for (LogIncident incident : result.incidents()) {
            List<AnomalyFinding> repeats = others.stream()
                    .filter(each -> incident.explains(each, MINUTE_MILLIS))
                    .toList();
            List<Map<String, String>> known = Stream.concat(moment.firing().stream(), previous.keySet().stream())
                    .filter(labels -> belongs(labels, incident, repeats))
                    .toList();
            if (!known.isEmpty() || incident.findings().stream().anyMatch(each -> counts(each, moment))) {
                others.removeAll(repeats);
                AnomalyFinding cause = incident.findings().getFirst();
                // No records arrive while the server is down, which is no recovery.
                boolean isUnobserved = !known.isEmpty() && fromMillis < moment.awakeMillis() && incident.isOngoing();
                if (incident.toMillis() > fromMillis || isUnobserved) {
                    (known.isEmpty() ? List.of(labels(cause)) : known)
                            .forEach(labels -> found.putIfAbsent(labels, cause));
                }
            }
        }
        others.stream().filter(each -> counts(each, moment)).forEach(each -> found.putIfAbsent(labels(each), each));
        if (!result.isComplete() && moment.firing().stream().anyMatch(labels -> canBeMissingIncident(labels, found))) {
            return Optional.empty();
        }
        previous = found;
        return Optional.of(Outcome.limited(
                found.entrySet().stream()
                        .map(each -> match(each.getKey(), each.getValue()))
                        .toList(),
                moment));
    }

    private boolean canBeMissingIncident(Map<String, String> labels, Map<Map<String, String>, AnomalyFinding> found) {
        AnomalyFinding earlier = previous.get(labels);
        AnomalyFinding present = found.get(labels);
        return earlier == null
                ? present == null
                : earlier.change() != null && (present == null || present.change() == null);
    }

    /** After a failover, only its labels tell the incident of an alert. */
    private boolean belongs(Map<String, String> labels, LogIncident incident, List<AnomalyFinding> repeats) {
        AnomalyFinding earlier = previous.get(labels);
        if (earlier != null) {
            return earlier.change() == null
                    ? incident.explains(earlier, MINUTE_MILLIS)
                    : Math.abs(earlier.change().beganMs() - incident.fromMillis()) <= MINUTE_MILLIS
                            || (earlier.fromMs() >= incident.fromMillis() && earlier.fromMs() < incident.toMillis());
        }
        return incident.hasPattern(labels.getOrDefault(AlertConditionSpec.PATTERN_ID, ""))
                || Stream.concat(incident.findings().stream(), repeats.stream())
                        .anyMatch(each -> labels(each).equals(labels));
    }

    private boolean counts(AnomalyFinding finding, EvaluationContext moment) {
        return LogEntryLevel.of(finding.level()).compareTo(trigger.leastLevel()) >= 0
                && (finding.observed() >= finding.expected()
                        || moment.trustsLack(labels(finding), finding.fromMs() - MINUTE_MILLIS));
    }

    private static Map<String, String> labels(AnomalyFinding finding) {
        SortedMap<String, String> labels =
                new TreeMap<>(Map.of("kind", finding.kind().text()));
        if (finding.patternId() != null) {
            labels.put(AlertConditionSpec.PATTERN_ID, finding.patternId());
        } else if (finding.change() != null) {
            labels.put("service", finding.change().service());
        }
        return AlertMatch.bounded(labels);
    }

    private AlertMatch match(Map<String, String> labels, AnomalyFinding finding) {
        AnomalyFinding.Change change = finding.change();
        String example = Objects.requireNonNullElse(finding.template(), "");
        if (change != null) {
            TextRedactor redaction = store.newRedactor();
            redaction.learn(change.evidence());
            example = redaction.apply(Objects.requireNonNullElse(
                    change.exception(), change.evidence().isEmpty() ? example : change.evidence()));
        }
        return new AlertMatch(new TreeMap<>(labels), finding.score(), finding.explanation(), example);
    }
}
