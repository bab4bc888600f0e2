package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.parse.LogEntryLevel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Recognizes the findings on pattern counts that restarts or a few client errors explain. Confined to one thread. */
final class RoutineFindingFilter {
    private static final int CLIENT_ERRORS_MAX = 30;

    private final ChangeBaseline baseline;
    private final Map<String, List<SignalSeries>> byPattern = new HashMap<>();
    private final Set<String> notFoundPatterns = new HashSet<>();

    RoutineFindingFilter(ChangeBaseline baseline) {
        this.baseline = baseline;
        for (ServiceSignals.Service service : baseline.services) {
            for (SignalSeries series : service.seriesOf(Signal.MESSAGE)) {
                index(series.patternId, series);
            }
            for (SignalSeries series : service.seriesOf(Signal.STATUS)) {
                if (series.key.code() == 404) {
                    series.patternIds.forEach(id -> notFoundPatterns.add(baseline.patternLookup.idOf(id)));
                } else if (series.key.code() >= 500 && series.key.route().isEmpty()) {
                    series.patternIds.forEach(id -> index(id, series));
                }
            }
        }
    }

    private void index(String patternId, SignalSeries series) {
        byPattern
                .computeIfAbsent(baseline.patternLookup.idOf(patternId), _ -> new ArrayList<>())
                .add(series);
    }

    boolean matches(AnomalyFinding finding, long windowMillis) {
        long margin = finding.kind() == Kind.FREQUENCY || finding.kind() == Kind.MIX ? windowMillis : 0;
        if (baseline.isWithinRestart(finding.fromMs() + margin, finding.toMs() - margin)) {
            return true;
        }
        if (finding.kind() == Kind.NEW_PATTERN) {
            return isRareClientError(finding) || isExplainedByRestarts(finding, 1);
        }
        return finding.kind() == Kind.FREQUENCY
                && finding.observed() > finding.expected()
                && isExplainedByRestarts(finding, finding.threshold());
    }

    /** Whether the pattern has no level, as in syslog files, and its text reports a failure. */
    boolean isFailureWithoutLevel(AnomalyFinding finding) {
        return series(finding).stream()
                .anyMatch(series -> series.key.signal() == Signal.MESSAGE
                        && series.level == LogEntryLevel.UNKNOWN
                        && baseline.role(series).isFailure());
    }

    private boolean isRareClientError(AnomalyFinding finding) {
        if (baseline.options.sensitivity() == AnomalySensitivity.HIGH || finding.observed() > CLIENT_ERRORS_MAX) {
            return false;
        }
        List<SignalSeries> messages = series(finding);
        return (!finding.concernsErrorPattern() && notFoundPatterns.contains(finding.patternId()))
                || (!messages.isEmpty()
                        && messages.stream()
                                .allMatch(series -> series.key.signal() == Signal.MESSAGE
                                        && baseline.role(series) == CausalRole.CLIENT_ERROR));
    }

    /** Whether most of the finding's records fall within restarts and the remainder is below the threshold. */
    private boolean isExplainedByRestarts(AnomalyFinding finding, double threshold) {
        SignalTimeline events = SignalSeries.union(series(finding)).slice(finding.fromMs(), finding.toMs());
        double outsideRestarts = (double) baseline.withoutRestarts(events).count();
        return outsideRestarts < threshold && (double) events.count() - outsideRestarts > finding.observed() / 2;
    }

    private List<SignalSeries> series(AnomalyFinding finding) {
        return finding.patternId() != null
                ? byPattern.getOrDefault(finding.patternId(), List.of())
                : baseline.services.stream()
                        .filter(service -> Objects.equals(service.source, finding.source()))
                        .flatMap(service -> service.seriesOf(Signal.ALL).stream())
                        .toList();
    }
}
