package io.synap.bench.guard;

import java.util.Map;

/** The result of one trial for one workload. */
sealed interface RegressionTrialResult {
    /**
     * A completed measurement.
     *
     * @param rivals the ratio of this build's CPU time per operation to each peer's, keyed by peer name
     */
    record Measured(PairedRun.Result builds, Map<String, CostRatioEstimate> rivals) implements RegressionTrialResult {}

    /**
     * A failed measurement.
     *
     * @param ours true if the current build failed, false if the reference build did
     */
    record Failed(boolean ours, String reason) implements RegressionTrialResult {}
}
