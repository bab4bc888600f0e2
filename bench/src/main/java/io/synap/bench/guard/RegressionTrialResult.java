package io.synap.bench.guard;

import java.util.Map;

/** The result of one trial for one workload. */
sealed interface RegressionTrialResult {
    /** @param rivals by their names, the CPU time of this build for an operation as a factor of theirs */
    record Measured(PairedRun.Result builds, Map<String, CostRatioEstimate> rivals) implements RegressionTrialResult {}

    /** @param ours whether this build has failed, and not the other one */
    record Failed(boolean ours, String reason) implements RegressionTrialResult {}
}
