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
 * Decides by majority vote over repeated runs whether a workload has regressed.
 *
 * <p>A slowdown is more CPU or wall-clock time per operation than the reference build needs. Drift is a higher CPU
 * ratio to another server, such as Redis (a "peer"), than the stored baseline ratio. Each of these metrics is judged
 * separately: a severity applies if a majority of the allowed runs reach it.
 *
 * @param family the name of the workload
 * @param stored the baseline ratios, keyed by peer name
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

    /** Extracts one cost ratio from a run (empty if the run lacks it), and caps the severity that it can cause. */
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

    /** Whether the workload needs another run. */
    boolean isUndecided() {
        if (runs.size() >= rules.runsMax()) {
            return false;
        }
        boolean failed = measured().size() < runs.size();
        return runs.isEmpty()
                || (failed && currentBuildFailures() < majority())
                || Stream.concat(slowdowns(), drifts()).anyMatch(this::isUndecided);
    }

    private boolean isUndecided(Measure measure) {
        List<CostRatioEstimate> estimates = estimates(measure);
        // A rerun is useful only if the metric can fail the check and some run suggests a regression.
        if (measure.max().compareTo(RegressionSeverity.FAILURE) < 0
                || estimates.stream().noneMatch(CostRatioEstimate::isSuspect)) {
            return false;
        }
        Map<RegressionSeverity, Long> votes =
                estimates.stream().collect(Collectors.groupingBy(CostRatioEstimate::severity, Collectors.counting()));
        return Collections.max(votes.values()) < majority();
    }

    /** The severity against the reference build. It is a failure if the current build fails in a majority of runs. */
    RegressionSeverity slowdown() {
        return currentBuildFailures() >= majority() ? RegressionSeverity.FAILURE : worst(slowdowns());
    }

    /** The severity against the baseline. */
    RegressionSeverity drift() {
        return worst(drifts());
    }

    RegressionSeverity severity() {
        return Collections.max(List.of(slowdown(), drift()));
    }

    /** Returns the median CPU ratio over all runs, keyed by peer name. */
    Map<String, Double> ratios() {
        Map<String, List<Double>> ratiosByPeer = new TreeMap<>();
        for (RegressionTrialResult.Measured run : measured()) {
            run.rivals()
                    .forEach((name, ratio) -> ratiosByPeer
                            .computeIfAbsent(name, _ -> new ArrayList<>())
                            .add(ratio.factor()));
        }
        Map<String, Double> medians = new TreeMap<>();
        ratiosByPeer.forEach((name, ratios) ->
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
        // A warning-only metric triggers no reruns, so a majority of the existing runs decides.
        int votesNeeded =
                measure.max() == RegressionSeverity.WARNING ? measured().size() / 2 + 1 : majority();
        // With the severities sorted from worst to best, the n-th is the worst severity that at least n runs reach.
        RegressionSeverity majorityVote = estimates(measure).stream()
                .map(CostRatioEstimate::severity)
                .sorted(Comparator.reverseOrder())
                .skip(votesNeeded - 1L)
                .findFirst()
                .orElse(RegressionSeverity.FINE);
        return Collections.min(List.of(majorityVote, measure.max()));
    }

    private long currentBuildFailures() {
        return runs.stream()
                .filter(run -> run instanceof RegressionTrialResult.Failed failed && failed.ours())
                .count();
    }

    private int majority() {
        return rules.runsMax() / 2 + 1;
    }
}
