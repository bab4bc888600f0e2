package io.synap.server.simulation.fault;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The faults of one seed, and their intensity. Immutable. Each seed omits many kinds, because one fault can hide the effect of
 * another: frequent crashes, for example, discard every delayed request. This is known as swarm testing.
 *
 * @param kinds the enabled kinds, each repeated by its weight
 * @param overlapChance the probability that a further fault joins an episode
 * @param triggerChance the probability that a server start, a role change or a migration step triggers a fault
 * @param lateRpcChance the probability that a migration step triggers {@link FaultKind#LATE_RPC}
 * @param longChance the probability that a fault outlasts the timeouts of ten seconds
 * @param calmMillisMax the longest time between two episodes
 * @param clockDrift how far the rate of a server's clock can be from 1
 */
record FaultProfile(
        List<FaultKind> kinds,
        double overlapChance,
        double triggerChance,
        double lateRpcChance,
        double longChance,
        int calmMillisMax,
        double clockDrift) {
    /** The leader lease assumes that any two clock rates differ by less than 10 %. */
    private static final double CLOCK_DRIFT_MAX = 0.047;

    static FaultProfile draw(RandomChoices random) {
        double share = random.oneOf(List.of(0.15, 0.3, 0.5, 1.0));
        List<FaultKind> kinds = new ArrayList<>();
        while (kinds.stream().distinct().count() < 2) {
            for (FaultKind kind : FaultKind.values()) {
                if (random.chance(share)) {
                    kinds.addAll(Collections.nCopies(kind.weight() * random.oneOf(List.of(1, 1, 3)), kind));
                }
            }
        }
        return new FaultProfile(
                List.copyOf(kinds),
                random.oneOf(List.of(0.1, 0.35, 0.6)),
                random.oneOf(List.of(0.03, 0.15, 0.4)),
                random.oneOf(List.of(0.0, 0.1, 0.35)),
                random.oneOf(List.of(0.0, 0.05, 0.15, 0.35)),
                random.oneOf(List.of(1_500, 4_000, 8_000)),
                random.oneOf(List.of(0.0, 0.0001, 0.002, CLOCK_DRIFT_MAX)));
    }

    /** Draws a duration below the election timeout, around it, beyond the session timeout, or beyond the idle timeouts. */
    Duration drawDuration(RandomChoices random) {
        if (random.chance(longChance)) {
            return random.chance(0.05) ? random.millis(60_000, 130_000) : random.millis(10_000, 30_000);
        }
        return random.chance(0.35) ? random.millis(30, 1_000) : random.millis(1_000, 7_000);
    }

    @Override
    public String toString() {
        return "%s, overlapping %s, triggered %s, late RPCs %s, long %s, calm for up to %d ms, clock drift %s"
                .formatted(
                        kinds.stream().distinct().toList(),
                        overlapChance,
                        triggerChance,
                        lateRpcChance,
                        longChance,
                        calmMillisMax,
                        clockDrift);
    }
}
