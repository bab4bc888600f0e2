package io.synap.bench.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A soak run's load and timing. Immutable.
 *
 * @param stepsPerSecond of all families together; a step is a write and the check of an earlier one
 * @param killEvery zero for no kills; empty for kills in the last quarter only
 * @param syncsWrites whether a kill may lose nothing; otherwise it may lose the writes of the last second
 * @param night whether the load also has jobs, a schedule, records of requests and incidents
 * @param busyMachine whether other programs may stall the servers, so that latency is reported and not judged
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

    /** In words, with the seed. */
    public String describe() {
        return "%d s on %s, %d steps a second, kills: %d, seed %d"
                .formatted(
                        length.toSeconds(),
                        nodes == 1 ? "a single server" : nodes + " nodes",
                        stepsPerSecond,
                        kills().size(),
                        seed);
    }

    /**
     * Below 1 at a low rate. It scales the loads that would need most of the CPU then, and the retention that would
     * take longer than the warm-up to fill.
     */
    double share() {
        return Math.min(1, stepsPerSecond / LOW_RATE);
    }

    Duration sampleEvery() {
        return Duration.ofMillis(Math.clamp(length.toMillis() / SAMPLES, SAMPLE_MILLIS_MIN, SAMPLE_MILLIS_MAX));
    }

    /** Whether one member is never killed. If kills go on all the time, only such a member can show a leak. */
    boolean sparesMember() {
        return nodes > 1 && killEvery.isPresent();
    }

    /** Whether each gauge must be judged: the run has enough samples for it even if half of them are left out. */
    boolean mustJudgeAll() {
        return sparesMember() && length.minus(warmUp).dividedBy(sampleEvery()) >= 4L * GaugeDrift.SAMPLES_MIN;
    }

    /**
     * Whether the kill with this index is that of the leader. The leader and a follower take turns. But a long run
     * keeps its first leader for the first half, to show the leaks of that role.
     */
    boolean killsLeader(int index) {
        Duration half = length.dividedBy(2);
        long before = mustJudgeAll()
                ? kills().stream().filter(at -> at.compareTo(half) < 0).count()
                : 0;
        return index >= before && (index - before) % 2 == 0;
    }

    /** The times of the kills, from the start of the load. A kill hides a leak, so by default they come last. */
    List<Duration> kills() {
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
