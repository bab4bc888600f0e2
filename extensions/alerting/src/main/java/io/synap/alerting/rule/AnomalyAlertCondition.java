package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertMatch;
import io.synap.logs.analysis.anomaly.AnomalySensitivity;
import io.synap.logs.analysis.anomaly.RecentAnomalyDetector;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Unseen patterns, changes of frequency and silences, with one group for each kind and pattern. Immutable. */
record AnomalyAlertCondition(LogProjectStore store, String project, AlertConditionSpec trigger)
        implements AlertCondition {
    /** The search ends at the present, where lines that are not processed look like a silence. */
    private static final long BEHIND_MILLIS_MAX = 10_000;

    /** The search counts by minutes, and the first minute after a pause has too few lines. */
    private static final long MINUTE_MILLIS = 60_000;

    @Override
    public Optional<Outcome> evaluate(EvaluationContext moment) {
        long now = store.nowMillis();
        if (now - moment.millis() > BEHIND_MILLIS_MAX) {
            return Optional.empty();
        }
        Duration window = Duration.ofMillis(Math.max(trigger.windowMs(), now - moment.lastMillis()));
        Map<Map<String, String>, AlertMatch> found = new LinkedHashMap<>();
        for (var anomaly :
                RecentAnomalyDetector.recent(store, project, window, AnomalySensitivity.of(trigger.sensitivity()))) {
            SortedMap<String, String> labels =
                    new TreeMap<>(Map.of("kind", anomaly.kind().text()));
            Optional.ofNullable(anomaly.patternId()).ifPresent(id -> labels.put(AlertConditionSpec.PATTERN_ID, id));
            boolean isLack = anomaly.observed() < anomaly.expected();
            if (LogEntryLevel.of(anomaly.level()).compareTo(trigger.leastLevel()) >= 0
                    && (!isLack || moment.trustsLack(labels, anomaly.fromMs() - MINUTE_MILLIS))) {
                String template = Objects.requireNonNullElse(anomaly.template(), "");
                found.putIfAbsent(labels, new AlertMatch(labels, anomaly.score(), anomaly.explanation(), template));
            }
        }
        return Optional.of(Outcome.limited(found.values(), moment));
    }
}
