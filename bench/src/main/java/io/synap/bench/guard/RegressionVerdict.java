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
     * @param runsMax the maximum number of runs; odd, so that a vote cannot tie
     * @param slowdownMax the cap on the severity of a slowdown
     * @param driftMax the cap on the severity of drift
     */
    record Rules(int runsMax, RegressionSeverity slowdownMax, RegressionSeverity driftMax) {}

    /** Extracts one cost ratio from a run (empty if the run lacks it), and caps the severity that it can cause. */
    private record CostMetric(
            Function<RegressionTrialResult.Measured, Optional<CostRatioEstimate>> estimate, RegressionSeverity max) {}

    RegressionVerdict withRun(RegressionTrialResult run) {
        return new RegressionVerdict(
                family, Stream.concat(runs.stream(), Stream.of(run)).toList(), stored, rules);
    }

    List<RegressionTrialResult.Measured> successfulRuns() {
        return runs.stream()
                .filter(RegressionTrialResult.Measured.class::isInstance)
                .map(RegressionTrialResult.Measured.class::cast)
                .toList();
    }

    /**
     * Returns whether the workload needs another run: runs remain, and either none was made, a failure lacks a
     * majority, or a suspected regression lacks one.
     */
    boolean isUndecided() {
        if (runs.size() >= rules.runsMax()) {
            return false;
        }
        boolean hasFailedRun = successfulRuns().size() < runs.size();
        return runs.isEmpty()
                || (hasFailedRun && currentBuildFailures() < majority())
                || Stream.concat(slowdownMetrics(), driftMetrics()).anyMatch(this::needsMoreVotes);
    }

    private boolean needsMoreVotes(CostMetric metric) {
        List<CostRatioEstimate> estimates = estimates(metric);
        // A rerun is useful only if the metric can fail the check and some run suggests a regression.
        if (metric.max().compareTo(RegressionSeverity.FAILURE) < 0
                || estimates.stream().noneMatch(CostRatioEstimate::isSuspect)) {
            return false;
        }
        Map<RegressionSeverity, Long> votes =
                estimates.stream().collect(Collectors.groupingBy(CostRatioEstimate::severity, Collectors.counting()));
        return Collections.max(votes.values()) < majority();
    }

    /** The severity against the reference build. It is a failure if the current build fails in a majority of runs. */
    RegressionSeverity slowdown() {
        return currentBuildFailures() >= majority() ? RegressionSeverity.FAILURE : worst(slowdownMetrics());
    }

    /** The severity against the baseline. */
    RegressionSeverity drift() {
        return worst(driftMetrics());
    }

    RegressionSeverity severity() {
        return Collections.max(List.of(slowdown(), drift()));
    }

    /** Returns the median CPU ratio over all runs, keyed by peer name. */
    Map<String, Double> ratios() {
        Map<String, List<Double>> ratiosByPeer = new TreeMap<>();
        for (RegressionTrialResult.Measured run : successfulRuns()) {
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

    private Stream<CostMetric> slowdownMetrics() {
        return Stream.of(
                new CostMetric(run -> Optional.of(run.builds().cpu()), rules.slowdownMax()),
                new CostMetric(run -> Optional.of(run.builds().time()), rules.slowdownMax()));
    }

    /** Returns one metric per peer: the measured CPU ratio to that peer, divided by the baseline ratio. */
    private Stream<CostMetric> driftMetrics() {
        return stored.entrySet().stream()
                .map(each -> new CostMetric(
                        run -> Optional.ofNullable(run.rivals().get(each.getKey()))
                                .map(ratio -> ratio.dividedBy(each.getValue())),
                        rules.driftMax()));
    }

    private List<CostRatioEstimate> estimates(CostMetric metric) {
        return successfulRuns().stream()
                .map(metric.estimate())
                .flatMap(Optional::stream)
                .toList();
    }

    private RegressionSeverity worst(Stream<CostMetric> metrics) {
        return metrics.map(this::majoritySeverity)
                .max(Comparator.naturalOrder())
                .orElse(RegressionSeverity.FINE);
    }

    private RegressionSeverity majoritySeverity(CostMetric metric) {
        // A warning-only metric triggers no reruns, so a majority of the existing runs decides.
        int votesNeeded =
                metric.max() == RegressionSeverity.WARNING ? successfulRuns().size() / 2 + 1 : majority();
        // With the severities sorted from worst to best, the n-th is the worst severity that at least n runs reach.
        RegressionSeverity majorityVote = estimates(metric).stream()
                .map(CostRatioEstimate::severity)
                .sorted(Comparator.reverseOrder())
                .skip(votesNeeded - 1L)
                .findFirst()
                .orElse(RegressionSeverity.FINE);
        return Collections.min(List.of(majorityVote, metric.max()));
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
