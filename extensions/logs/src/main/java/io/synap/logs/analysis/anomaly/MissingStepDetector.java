package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.analysis.anomaly.TraceSample.Step;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Finds requests that skip a step: in the traces of the healthy run a message always has the same neighbour, and in the
 * examined log it goes on without that neighbour. A swallowed exception leaves no other evidence. Confined to one thread.
 */
final class MissingStepDetector {
    private static final int HEALTHY_PAIRS_MIN = 5;
    private static final double PAIRED_SHARE_MIN = 0.95;
    private static final int UNPAIRED_RECORDS_MIN = 10;

    /** Two messages that a service logs one after the other within a trace of the healthy run. */
    private record Pair(String service, SignalSeries message, SignalSeries neighbour, boolean isSuccessor) {}

    private final ChangeBaseline baseline;
    private final Map<SignalSeries, Integer> messageCounts = new HashMap<>();
    private final Map<Pair, Integer> pairCounts = new HashMap<>();

    MissingStepDetector(ChangeBaseline baseline) {
        this.baseline = baseline;
        for (List<Step> trace : baseline.healthyRun.traces().traces()) {
            Map<String, SignalSeries> latest = new HashMap<>();
            for (Step step : trace) {
                String service = step.service().name;
                messageCounts.merge(step.series(), 1, Integer::sum);
                SignalSeries previous = latest.put(service, step.series());
                if (previous != null) {
                    pairCounts.merge(
                            new Pair(service, previous, step.series(), /* isSuccessor= */ true), 1, Integer::sum);
                    pairCounts.merge(
                            new Pair(service, step.series(), previous, /* isSuccessor= */ false), 1, Integer::sum);
                }
            }
        }
        pairCounts
                .entrySet()
                .removeIf(pair -> pair.getValue()
                        < Math.max(
                                HEALTHY_PAIRS_MIN,
                                PAIRED_SHARE_MIN * messageCounts.getOrDefault(pair.getKey().message, 0)));
    }

    /** Returns the step that the service skips most often, if any. */
    List<SignalChange> detectChanges(ServiceSignals.Service service) {
        return pairCounts.keySet().stream()
                .filter(pair -> pair.service.equals(service.name)
                        && !baseline.role(pair.neighbour).isFailure())
                .flatMap(pair -> changeIfMissing(service, pair))
                .max(Comparator.comparingLong((SignalChange change) -> change.records)
                        .thenComparing(change -> change.explanation))
                .stream()
                .toList();
    }

    private Stream<SignalChange> changeIfMissing(ServiceSignals.Service service, Pair pair) {
        SignalSeries message = service.series.get(pair.message.key);
        if (message == null) {
            return Stream.empty();
        }
        long lastPairedMillis = baseline.healthyRun
                .alike(service, pair.neighbour)
                .mapToLong(neighbour -> neighbour.total.last())
                .max()
                .orElse(Long.MIN_VALUE);
        SignalTimeline unpaired = message.timeline().slice(lastPairedMillis + 1, Long.MAX_VALUE);
        if (unpaired.count() < UNPAIRED_RECORDS_MIN || unpaired.buckets.size() < HEALTHY_PAIRS_MIN) {
            return Stream.empty();
        }
        SignalChange change =
                new SignalChange(service, message, Kind.SESSION, CausalRole.MISSING_STEP, unpaired, baseline);
        double records = (double) change.records;
        change.measure = new Measure(Math.sqrt(records / UNPAIRED_RECORDS_MIN), records, 0, UNPAIRED_RECORDS_MIN);
        change.explanation = service.name + " logged this message " + change.records + " times without the one that "
                + (pair.isSuccessor ? "follows" : "precedes") + " it in the healthy run: " + pair.neighbour.message;
        return Stream.of(change);
    }
}
