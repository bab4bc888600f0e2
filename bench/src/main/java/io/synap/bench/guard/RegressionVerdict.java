package io.synap.bench.guard;

import io.synap.bench.report.BenchSamples;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The trial results of a workload, and whether it has regressed. Each measure has its own vote: a severity holds if
 * most of the allowed runs reach it.
 *
 * @param stored the ratios of the baseline, by the names of the rivals
 */
record RegressionVerdict(String family, List<RegressionTrialResult> runs, Map<String, Double> stored, Rules rules) {
    /**
     * The verdict rules.
     *
     * @param runsMax an odd number
     * @param slowdownMax the worst severity of a slowdown against the other build
     * @param driftMax the worst severity of a drift from the baseline
     */
    record Rules(int runsMax, RegressionSeverity slowdownMax, RegressionSeverity driftMax) {}

    /** One way to look at a run; empty if the run does not have it. */
    private record Measure(
            Function<RegressionTrialResult.Measured, Optional<CostRatioEstimate>> estimate, RegressionSeverity max) {}

    RegressionVerdict with(RegressionTrialResult run) {
        return new RegressionVerdict(
                family, Stream.concat(runs.stream(), Stream.of(run)).toList(), stored, rules);
    }

    List<RegressionTrialResult.Measured> measured() {
        return runs.stream()
                .filter(RegressionTrialResult.Measured.class::isInstance)
                .map(RegressionTrialResult.Measured.class::cast)
                .toList();
    }

    /** Whether the family needs another run. */
    boolean isOpen() {
        if (runs.size() >= rules.runsMax()) {
            return false;
        }
        boolean failed = measured().size() < runs.size();
        return runs.isEmpty()
                || (failed && failures() < majority())
                || Stream.concat(slowdowns(), drifts()).anyMatch(this::isOpen);
    }

    private boolean isOpen(Measure measure) {
        List<CostRatioEstimate> estimates = estimates(measure);
        if (measure.max().compareTo(RegressionSeverity.FAILURE) < 0
                || estimates.stream().noneMatch(CostRatioEstimate::isSuspect)) {
            return false;
        }
        Map<RegressionSeverity, Long> votes =
                estimates.stream().collect(Collectors.groupingBy(CostRatioEstimate::severity, Collectors.counting()));
        return Collections.max(votes.values()) < majority();
    }

    /** The severity against the other build. A load that this build does not survive is a failure. */
    RegressionSeverity slowdown() {
        return failures() >= majority() ? RegressionSeverity.FAILURE : worst(slowdowns());
    }

    /** The severity against the baseline. */
    RegressionSeverity drift() {
        return worst(drifts());
    }

    RegressionSeverity severity() {
        return Collections.max(List.of(slowdown(), drift()));
    }

    /** By the names of the rivals, the median of the runs' ratios. */
    Map<String, Double> ratios() {
        Map<String, List<Double>> all = new TreeMap<>();
        for (RegressionTrialResult.Measured run : measured()) {
            run.rivals()
                    .forEach((name, ratio) ->
                            all.computeIfAbsent(name, _ -> new ArrayList<>()).add(ratio.factor()));
        }
        Map<String, Double> medians = new TreeMap<>();
        all.forEach((name, ratios) ->
                medians.put(name, new BenchSamples(ratios).median().orElseThrow()));
        return medians;
    }

    private Stream<Measure> slowdowns() {
        return Stream.of(
                new Measure(run -> Optional.of(run.builds().cpu()), rules.slowdownMax()),
                new Measure(run -> Optional.of(run.builds().time()), rules.slowdownMax()));
    }

    private Stream<Measure> drifts() {
        return stored.entrySet().stream()
                .map(each -> new Measure(
                        run -> Optional.ofNullable(run.rivals().get(each.getKey()))
                                .map(ratio -> ratio.dividedBy(each.getValue())),
                        rules.driftMax()));
    }

    private List<CostRatioEstimate> estimates(Measure measure) {
        return measured().stream()
                .map(measure.estimate())
                .flatMap(Optional::stream)
                .toList();
    }

    private RegressionSeverity worst(Stream<Measure> measures) {
        return measures.map(this::majoritySeverity)
                .max(Comparator.naturalOrder())
                .orElse(RegressionSeverity.FINE);
    }

    private RegressionSeverity majoritySeverity(Measure measure) {
        // What can only warn causes no further runs, so the runs that exist decide.
        int needed = measure.max() == RegressionSeverity.WARNING ? measured().size() / 2 + 1 : majority();
        RegressionSeverity agreed = estimates(measure).stream()
                .map(CostRatioEstimate::severity)
                .sorted(Comparator.reverseOrder())
                .skip(needed - 1L)
                .findFirst()
                .orElse(RegressionSeverity.FINE);
        return Collections.min(List.of(agreed, measure.max()));
    }

    private long failures() {
        return runs.stream()
                .filter(run -> run instanceof RegressionTrialResult.Failed failed && failed.ours())
                .count();
    }

    private int majority() {
        return rules.runsMax() / 2 + 1;
    }
}
