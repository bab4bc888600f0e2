package io.synap.server.process.linearizability;

import java.util.List;
import java.util.SplittableRandom;

/**
 * The choices of one run of {@link PausePointTest}. Consecutive seeds take the pause points in turn.
 *
 * @param onLeader whether the leader is held, if the point leaves the choice
 * @param rivalLags whether the follower that is not held misses the last write
 * @param lateTimer whether the isolated leader is late to notice that it has lost its quorum
 */
record PauseSchedule(
        long seed, PausePoint point, boolean onLeader, boolean rivalLags, boolean lateTimer, Isolated atRelease) {
    /** The member that is cut off when the held thread continues. */
    enum Isolated {
        FORMER_LEADER,
        NEXT_LEADER,
        HELD_MEMBER
    }

    static PauseSchedule of(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<PausePoint> points = List.of(PausePoint.values());
        PausePoint point = points.get(Math.floorMod(seed, points.size()));
        return new PauseSchedule(
                seed,
                point,
                random.nextBoolean(),
                random.nextInt(4) > 0,
                random.nextBoolean() && point != PausePoint.QUORUM_CHECK,
                Isolated.values()[random.nextInt(Isolated.values().length)]);
    }
}
