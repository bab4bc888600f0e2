package io.synap.bench.guard;

import java.util.Map;

/** The result of one trial for one workload. */
sealed interface Run {
    /** @param rivals by their names, the CPU time of this build for an operation as a factor of theirs */
    record Measured(Duel.Result builds, Map<String, Estimate> rivals) implements Run {}

    /** @param ours whether this build has failed, and not the other one */
    record Failed(boolean ours, String reason) implements Run {}
}
