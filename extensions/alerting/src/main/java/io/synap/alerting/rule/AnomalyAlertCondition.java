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
 * Turns log anomalies into alerts. A <em>finding</em> is one detected anomaly. An <em>incident</em> groups related
 * findings; its first finding is the probable cause. The findings of an incident have a {@code change()}, which
 * describes the affected service and when the change began. An incident can also <em>explain</em> standalone findings,
 * which then raise no alert of their own.
 *
 * <p>This raises one alert per incident, and one per kind and pattern for the other findings. An alert keeps its labels
 * for the whole incident, even if the probable cause changes. An empty result skips the evaluation, which keeps the
 * current alerts. Confined to one thread at a time.
 */
final class AnomalyAlertCondition implements AlertCondition {
    /** Evaluation is skipped above this lag, because unprocessed lines would look like a drop in volume. */
    private static final long LAG_MILLIS_MAX = 10_000;

    /** Anomaly detection uses one-minute buckets. The first bucket after an ingestion outage is incomplete. */
    private static final long MINUTE_MILLIS = 60_000;

    private final LogProjectStore store;
    private final LiveIncidentMonitor monitor;
    private final String project;
    private final AlertConditionSpec spec;

    /** The findings of the previous evaluation, keyed by alert labels. */
    private Map<Map<String, String>, AnomalyFinding> previousFindings = Map.of();

    AnomalyAlertCondition(LogProjectStore store, LiveIncidentMonitor monitor, String project, AlertConditionSpec spec) {
        this.store = store;
        this.monitor = monitor;
        this.project = project;
        this.spec = spec;
    }

    @Override
    public Optional<Outcome> evaluate(EvaluationContext context) {
        long now = store.nowMillis();
        if (now - context.watermarkMillis() > LAG_MILLIS_MAX) {
            return Optional.empty();
        }
        // The watermark is the time up to which records are processed. The window reaches back at least to the previous
        // one, so that no period is missed.
        Duration window = Duration.ofMillis(Math.max(spec.windowMs(), now - context.previousWatermarkMillis()));
        return toOutcome(
                monitor.evaluate(project, window, AnomalySensitivity.of(spec.sensitivity())),
                context,
                now - window.toMillis());
    }

    @Override
    public long outageEffectMillis() {
        return spec.windowMs();
    }

    private Optional<Outcome> toOutcome(
            LiveIncidentMonitor.Result result, EvaluationContext context, long windowStartMillis) {
        Map<Map<String, String>, AnomalyFinding> findingsByLabels = new LinkedHashMap<>();
        List<AnomalyFinding> standaloneFindings = new ArrayList<>(result.others());
        for (LogIncident incident : result.incidents()) {
            List<AnomalyFinding> explainedFindings = standaloneFindings.stream()
                    .filter(finding -> incident.explains(finding, MINUTE_MILLIS))
                    .toList();
            List<Map<String, String>> existingAlerts = Stream.concat(
                            context.firing().stream(), previousFindings.keySet().stream())
                    .filter(labels -> belongsToIncident(labels, incident, explainedFindings))
                    .toList();
            if (!existingAlerts.isEmpty()
                    || incident.findings().stream().anyMatch(finding -> shouldAlert(finding, context))) {
                standaloneFindings.removeAll(explainedFindings);
                AnomalyFinding cause = incident.findings().getFirst();
                // A lack of records during server downtime must not resolve the alert.
                boolean isOngoingAcrossOutage = !existingAlerts.isEmpty()
                        && windowStartMillis < context.ingestingSinceMillis()
                        && incident.isOngoing();
                if (incident.toMillis() > windowStartMillis || isOngoingAcrossOutage) {
                    (existingAlerts.isEmpty() ? List.of(labels(cause)) : existingAlerts)
                            .forEach(labels -> findingsByLabels.putIfAbsent(labels, cause));
                }
            }
        }
        standaloneFindings.stream()
                .filter(finding -> shouldAlert(finding, context))
                .forEach(finding -> findingsByLabels.putIfAbsent(labels(finding), finding));
        // An incomplete analysis may have missed an incident. Keep the previous state instead of resolving its alert.
        if (!result.isComplete()
                && context.firing().stream().anyMatch(labels -> canBeMissingIncident(labels, findingsByLabels))) {
            return Optional.empty();
        }
        previousFindings = findingsByLabels;
        return Optional.of(Outcome.limited(
                findingsByLabels.entrySet().stream()
                        .map(entry -> toMatch(entry.getKey(), entry.getValue()))
                        .toList(),
                context));
    }

    /**
     * Whether a firing alert may belong to an incident that this evaluation did not report. A finding with a
     * {@code change()} is taken as part of an incident.
     */
    private boolean canBeMissingIncident(
            Map<String, String> labels, Map<Map<String, String>, AnomalyFinding> findingsByLabels) {
        AnomalyFinding previousFinding = previousFindings.get(labels);
        AnomalyFinding current = findingsByLabels.get(labels);
        // Without a previous finding, as after a failover, any vanished alert qualifies. Otherwise the alert must have
        // been part of an incident, and no longer be.
        return previousFinding == null
                ? current == null
                : previousFinding.change() != null && (current == null || current.change() == null);
    }

    /** Matches an alert to an incident by its previous finding or, after a failover, by its labels alone. */
    private boolean belongsToIncident(
            Map<String, String> labels, LogIncident incident, List<AnomalyFinding> explainedFindings) {
        AnomalyFinding previousFinding = previousFindings.get(labels);
        if (previousFinding != null) {
            // A standalone finding must be explained by the incident. Any other must have begun within a minute of the
            // incident's start, or during the incident.
            return previousFinding.change() == null
                    ? incident.explains(previousFinding, MINUTE_MILLIS)
                    : Math.abs(previousFinding.change().beganMs() - incident.fromMillis()) <= MINUTE_MILLIS
                            || (previousFinding.fromMs() >= incident.fromMillis()
                                    && previousFinding.fromMs() < incident.toMillis());
        }
        return incident.hasPattern(labels.getOrDefault(AlertConditionSpec.PATTERN_ID, ""))
                || Stream.concat(incident.findings().stream(), explainedFindings.stream())
                        .anyMatch(finding -> labels(finding).equals(labels));
    }

    /**
     * Whether a finding has the rule's minimum level. A drop in volume counts only if an ingestion outage cannot be its
     * cause.
     */
    private boolean shouldAlert(AnomalyFinding finding, EvaluationContext context) {
        return LogEntryLevel.of(finding.level()).compareTo(spec.minLevel()) >= 0
                && (finding.observed() >= finding.expected()
                        || context.isAbsenceReliable(labels(finding), finding.fromMs() - MINUTE_MILLIS));
    }

    private static Map<String, String> labels(AnomalyFinding finding) {
        SortedMap<String, String> labels =
                new TreeMap<>(Map.of("kind", finding.kind().text()));
        if (finding.patternId() != null) {
            labels.put(AlertConditionSpec.PATTERN_ID, finding.patternId());
        } else if (finding.change() != null) {
            labels.put("service", finding.change().service());
        }
        return AlertMatch.truncateLabels(labels);
    }

    private AlertMatch toMatch(Map<String, String> labels, AnomalyFinding finding) {
        AnomalyFinding.Change change = finding.change();
        String example = Objects.requireNonNullElse(finding.template(), "");
        if (change != null) {
            TextRedactor redactor = store.newRedactor();
            // Learns the secrets in the evidence first, so that they are also redacted in the exception text.
            redactor.learn(change.evidence());
            example = redactor.apply(Objects.requireNonNullElse(
                    change.exception(), change.evidence().isEmpty() ? example : change.evidence()));
        }
        return new AlertMatch(new TreeMap<>(labels), finding.score(), finding.explanation(), example);
    }
}
