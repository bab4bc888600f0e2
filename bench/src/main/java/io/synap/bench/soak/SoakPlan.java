package io.synap.bench.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The load and timing of a soak test, which looks for lost writes and leaks while it kills and restarts servers.
 * Immutable.
 *
 * @param stepsPerSecond the total rate of all workloads; a step is one write and the verification of an earlier one
 * @param killEvery the interval between server kills; zero for none; empty for kills in the last quarter of the run
 *     only
 * @param syncsWrites whether every acknowledged write must survive a kill; otherwise the last second of writes may
 *     be lost
 * @param night whether the overnight workloads are added: jobs, a cron schedule, API monitoring and alerts
 * @param busyMachine whether other processes may stall the servers, so that latency is reported but not checked
 */
public record SoakPlan(
        Duration length,
        Duration warmUp,
        int nodes,
        int stepsPerSecond,
        Optional<Duration> killEvery,
        boolean syncsWrites,
        boolean night,
        boolean busyMachine,
        long seed) {
    private static final double LOW_RATE = 100;
    private static final int SAMPLES = 60;
    private static final long SAMPLE_MILLIS_MIN = 3_000;
    private static final long SAMPLE_MILLIS_MAX = 60_000;
    private static final int LATE_KILLS = 4;
    private static final long LATE_KILL_MILLIS_MIN = 20_000;

    /** Summarizes the plan in one line, including the seed. */
    public String describe() {
        return "%d s on %s, %d steps a second, kills: %d, seed %d"
                .formatted(
                        length.toSeconds(),
                        nodes == 1 ? "a single server" : nodes + " nodes",
                        stepsPerSecond,
                        killTimes().size(),
                        seed);
    }

    /**
     * A factor from 0 to 1, proportional to the rate below {@link #LOW_RATE}. It scales down the fixed-rate workloads,
     * which would otherwise dominate the CPU time, and the retention limits, which would otherwise not be reached
     * during the warm-up.
     */
    double loadScale() {
        return Math.min(1, stepsPerSecond / LOW_RATE);
    }

    Duration sampleInterval() {
        return Duration.ofMillis(Math.clamp(length.toMillis() / SAMPLES, SAMPLE_MILLIS_MIN, SAMPLE_MILLIS_MAX));
    }

    /**
     * Whether one cluster member is exempt from kills. A restart frees leaked resources, so with periodic kills only an
     * exempt member runs long enough to show a leak.
     */
    boolean sparesMember() {
        return nodes > 1 && killEvery.isPresent();
    }

    /**
     * Whether the test fails if a leak metric has too few samples to be evaluated. This applies if one member is never
     * killed, and the run is long enough for four times the minimum number of samples.
     */
    boolean requiresAllGauges() {
        return sparesMember() && length.minus(warmUp).dividedBy(sampleInterval()) >= 4L * GaugeDrift.SAMPLES_MIN;
    }

    /**
     * Whether the kill with this index targets the leader. Kills alternate between the leader and a follower, but a
     * long run spares its first leader for the first half, to expose leaks in that role.
     */
    boolean killsLeader(int index) {
        Duration half = length.dividedBy(2);
        long initialFollowerKills = requiresAllGauges()
                ? killTimes().stream().filter(at -> at.compareTo(half) < 0).count()
                : 0;
        return index >= initialFollowerKills && (index - initialFollowerKills) % 2 == 0;
    }

    /**
     * The times of the kills, from the start of the load. A restart frees leaked resources and so hides a leak; by
     * default, kills therefore happen only in the last quarter.
     */
    List<Duration> killTimes() {
        Duration quarter = length.dividedBy(4);
        Duration every =
                killEvery.orElse(Duration.ofMillis(Math.max(quarter.toMillis() / LATE_KILLS, LATE_KILL_MILLIS_MIN)));
        List<Duration> times = new ArrayList<>();
        Duration at = killEvery.orElse(length.minus(quarter));
        while (!every.isZero() && at.compareTo(length) < 0) {
            times.add(at);
            at = at.plus(every);
        }
        return times;
    }
}
