package io.synap.server.core.time;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.clock.PersistedClock;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's clock: the scale of all stored timestamps and deadlines. Thread-safe.
 *
 * <p>It starts with the wall clock, and then advances by elapsed time, including time while the machine sleeps. So a
 * change of the wall clock neither ends leases early nor delays them. Clients use the wall clock: times in requests
 * and replies are converted by the difference.
 *
 * <p>The members of a cluster have one time, that of their leader, and it continues when another one leads. Their clients see a
 * common clock instead of the leader's wall clock. It also continues, and then approaches that wall clock slowly. After a
 * restart of its machine a member can only guess that time, until it has followed a leader or asked the others.
 *
 * <p>A replica converts times by the clock offset of its primary. A server that takes over from another one keeps that offset if
 * their wall clocks are synchronized, so that each deadline reads the same as before.
 */
public final class NodeClock {
    private static final Logger LOG = LoggerFactory.getLogger(NodeClock.class);
    /** Differences up to this are ignored: two clocks are read one after the other, in whole milliseconds. */
    private static final long APART_MILLIS_MAX = 5;
    /** Smaller steps of the wall clock are not logged. */
    private static final long STEP_MILLIS_MIN = 1000;
    /** Wall clocks that differ by at most this count as synchronized. */
    private static final long SKEW_MILLIS_MAX = 500;
    /** The common clock is at most this much faster or slower than the time. */
    private static final int APPROACH_PERCENT = 10;

    private static final long APPROACH_MILLIS_MAX = 1000;
    /** Small changes of the offset are stored at most this often. */
    private static final long KEEP_INTERVAL_MILLIS = 1000;
    /** A clock that shows an earlier time was not set since the machine was started. */
    private static final long SET_MILLIS_MIN = 1_577_836_800_000L; // 2020

    /** All clocks at the same time. */
    private record Reading(long nanos, Instant wall, long uptimeMillis) {
        private static final int ATTEMPTS_MAX = 100;
        private static final long APART_NANOS_MAX = 500_000;

        static Reading of(ClockSources clocks) {
            for (int attempt = 1; ; attempt++) {
                long nanos = clocks.nanos().getAsLong();
                Reading read = new Reading(
                        nanos, clocks.wall().instant(), clocks.uptimeMillis().getAsLong());
                // Reads again if the thread was interrupted between two clocks.
                if (clocks.nanos().getAsLong() - nanos < APART_NANOS_MAX || attempt == ATTEMPTS_MAX) {
                    return read;
                }
            }
        }
    }

    private final ClockSources clocks;
    private final Consumer<PersistedClock> persister;
    private final long startNanos;
    private final boolean isMember;
    /** The state's time at the machine's start. */
    private volatile long bootedMillis;
    /** The state's time at startNanos, plus the time that the machine has slept since. */
    private volatile long startMillis;

    private volatile long wallAheadMillis;
    /** The difference of the clock that clients see: the wall clock, that of the primary, or the common one. */
    private volatile long shownAheadMillis;
    /** The difference of the leader's wall clock; null if this server leads or belongs to no cluster. Guarded by this. */
    private @Nullable Long leaderAheadMillis;
    /** When the common clock has last approached the wall clock; guarded by this. */
    private long approachedNanos;
    /** Whether the common clock has exceeded the skew, and has not reached the wall clock since; guarded by this. */
    private boolean approaching;
    /** Whether this member has its time from the wall clock, and not from the cluster; guarded by this. */
    private boolean guessed;

    /** Last persisted; confined to the thread that calls {@link #watch}, like the next two. */
    private PersistedClock lastPersisted = PersistedClock.NONE;

    private long keptNanos;
    private boolean loggedClockSkew;

    /**
     * Continues the time of a recovered state: by elapsed time if the machine has not restarted, otherwise by the wall
     * clock.
     *
     * @param lastMillis the last time in the state; the new time is never earlier
     * @param isMember whether the server belongs to a cluster
     * @param persister stores what the next start needs
     */
    public NodeClock(
            ClockSources clocks,
            PersistedClock before,
            long lastMillis,
            boolean isMember,
            Consumer<PersistedClock> persister) {
        this.clocks = clocks;
        this.isMember = isMember;
        this.persister = persister;
        Reading read = Reading.of(clocks);
        long wallMillis = read.wall().toEpochMilli();
        boolean sameBoot = read.uptimeMillis() >= 0
                && !before.boot().isEmpty()
                && before.boot().equals(clocks.boot());
        long now = sameBoot ? before.bootedMillis() + read.uptimeMillis() : wallMillis - before.wallAheadMillis();
        startMillis = Math.max(now, lastMillis);
        guessed = isMember && !sameBoot;
        // Both clocks start their milliseconds at the same moments.
        startNanos = read.nanos()
                - Duration.between(Instant.ofEpochMilli(wallMillis), read.wall())
                        .toNanos();
        bootedMillis = startMillis - read.uptimeMillis();
        long ahead = wallMillis - startMillis;
        wallAheadMillis = isStep(ahead - before.wallAheadMillis()) ? ahead : before.wallAheadMillis();
        shownAheadMillis = isMember
                ? before.shownAheadMillis()
                : wallAheadMillis + tolerated(before.shownAheadMillis() - before.wallAheadMillis());
        approachedNanos = read.nanos();
        logStep(wallAheadMillis - before.wallAheadMillis());
        persist(present());
    }

    /** A clock that is never set. */
    public static NodeClock of(Clock clock) {
        return new NodeClock(ClockSources.of(clock), PersistedClock.NONE, 0, false, kept -> {});
    }

    /** Milliseconds since 1970, if the wall clock was never set. It only goes back when this server takes over the time of a leader. */
    public long now() {
        return at(clocks.nanos().getAsLong());
    }

    /** A clock that only measures durations. It also goes on steadily when this server takes over the time of another one. */
    public long steadyMillis() {
        return now() - bootedMillis;
    }

    private long at(long nanos) {
        return startMillis + (nanos - startNanos) / 1_000_000;
    }

    /** The clock that clients see: the wall clock, or the common one of a cluster. */
    public Clock wall() {
        return isMember ? new CommonClock() : clocks.wall();
    }

    private final class CommonClock extends Clock {
        @Override
        public Instant instant() {
            return clocks.wall().instant().minusMillis(aheadOfClusterMillis());
        }

        @Override
        public ZoneId getZone() {
            return clocks.wall().getZone();
        }

        @Override
        public Clock withZone(ZoneId zone) {
            throw new UnsupportedOperationException("it only tells the time");
        }
    }

    /** The difference of the {@link #wall} clock to the state's time; negative if that clock is behind. */
    public long wallAheadMillis() {
        if (isStep(clocks.wall().millis() - now() - wallAheadMillis)) {
            detectClockJumps();
        }
        return shownAheadMillis;
    }

    /** The skew of this machine's wall clock ahead of the cluster's. */
    public long aheadOfClusterMillis() {
        return wallAheadMillis - shownAheadMillis;
    }

    /** The time that is sent to the other members. */
    public synchronized ClusterTime clusterTime() {
        return new ClusterTime(now(), wallAheadMillis, shownAheadMillis, guessed);
    }

    /**
     * Takes over the time of the leader, unless that has only guessed it yet.
     *
     * @param agoMillisMax for how long it may have been on its way
     */
    public synchronized void follow(ClusterTime leader, long agoMillisMax) {
        if (leader.estimated()) {
            return;
        }
        long now = now();
        move(Math.clamp(now, leader.stateMillis(), leader.stateMillis() + agoMillisMax) - now);
        leaderAheadMillis = leader.wallAheadMillis();
        shownAheadMillis = leader.shownAheadMillis();
        approaching = false;
        guessed = false;
    }

    /**
     * This member leads from here on, and goes on with the time of its predecessor.
     *
     * @param lastMillis the last time in the state; the new time is never earlier
     */
    public synchronized void lead(long lastMillis) {
        move(Math.max(0, lastMillis - now()));
        leaderAheadMillis = null;
        guessed = false;
    }

    /** Converts times as the primary does, whose {@link #wallAheadMillis} this is. A member takes it from its leader instead. */
    public synchronized void followPrimary(long offsetMillis) {
        if (!isMember) {
            shownAheadMillis = offsetMillis;
        }
    }

    /** This replica becomes a primary. Its clients see its own wall clock, unless that is synchronized with the former primary's. */
    public synchronized void promote() {
        shownAheadMillis = wallAheadMillis + tolerated(shownAheadMillis - wallAheadMillis);
    }

    /** The skew between synchronized clocks; 0 for a larger difference. */
    private static long tolerated(long skewMillis) {
        return Math.abs(skewMillis) <= SKEW_MILLIS_MAX ? skewMillis : 0;
    }

    private synchronized void move(long millis) {
        startMillis += millis;
        bootedMillis += millis;
        wallAheadMillis -= millis;
    }

    private synchronized void approach() {
        long nanos = clocks.nanos().getAsLong();
        long most = Math.min((nanos - approachedNanos) / 1_000_000, APPROACH_MILLIS_MAX) * APPROACH_PERCENT / 100;
        if (most > 0) {
            approachedNanos = nanos;
            Long leader = leaderAheadMillis;
            long rest = (leader == null ? wallAheadMillis : leader) - shownAheadMillis;
            boolean wasSet = at(nanos) + shownAheadMillis >= SET_MILLIS_MIN;
            approaching = Math.abs(rest) > (approaching ? 0 : SKEW_MILLIS_MAX);
            if (approaching) {
                shownAheadMillis += wasSet ? Math.clamp(rest, -most, most) : rest;
            }
        }
    }

    /** Checks whether the machine has slept and whether the wall clock was set. */
    private synchronized void detectClockJumps() {
        Reading read = Reading.of(clocks);
        long slept = read.uptimeMillis() < 0 ? 0 : read.uptimeMillis() + bootedMillis - at(read.nanos());
        if (slept > APART_MILLIS_MAX) {
            startMillis += slept;
        }
        long step = read.wall().toEpochMilli() - at(read.nanos()) - wallAheadMillis;
        if (isStep(step)) {
            wallAheadMillis += step;
            shownAheadMillis += isMember ? 0 : step;
            logStep(step);
        }
    }

    private static void logStep(long step) {
        if (Math.abs(step) >= STEP_MILLIS_MIN) {
            LOG.warn(
                    "the wall clock was set {} by {} ms; times to live, leases and delays do not change",
                    step > 0 ? "forward" : "back",
                    Math.abs(step));
        }
    }

    private static boolean isStep(long millis) {
        return Math.abs(millis) > APART_MILLIS_MAX;
    }

    /** The state to resume the clock of a primary that has sent its {@link #now} and {@link #wallAheadMillis}. */
    public PersistedClock persistedAt(long stateMillis, OptionalLong offsetMillis) {
        Reading read = Reading.of(clocks);
        long ahead = read.wall().toEpochMilli() - stateMillis;
        // The offset is zero unless the clock of the primary was set.
        long shown = offsetMillis.orElse(ahead - tolerated(ahead));
        long transitMillis = Math.max(0, tolerated(ahead - shown));
        return new PersistedClock(
                clocks.boot(), stateMillis + transitMillis - read.uptimeMillis(), ahead - transitMillis, shown);
    }

    /** Checks the wall clock and stores what the next start needs. Called regularly by one thread that can wait for the disk. */
    public void watch() {
        var _ = wallAheadMillis();
        if (isMember) {
            approach();
            logClockSkew(aheadOfClusterMillis());
        }
        PersistedClock present = present();
        boolean offsetDue = present.shownAheadMillis() != lastPersisted.shownAheadMillis()
                && (clocks.nanos().getAsLong() - keptNanos) / 1_000_000 >= KEEP_INTERVAL_MILLIS;
        if (offsetDue
                || present.differenceMillis(lastPersisted) >= STEP_MILLIS_MIN
                || !present.boot().equals(lastPersisted.boot())) {
            persist(present);
        }
    }

    private void logClockSkew(long ahead) {
        boolean differs = Math.abs(ahead) >= STEP_MILLIS_MIN;
        if (differs && !loggedClockSkew) {
            LOG.warn(
                    "the clock of this server is {} ms {} that of the cluster; synchronize the clocks of all members",
                    Math.abs(ahead),
                    ahead > 0 ? "ahead of" : "behind");
        } else if (!differs && loggedClockSkew) {
            LOG.info("the clock of this server agrees with that of the cluster again");
        }
        loggedClockSkew = differs;
    }

    private synchronized PersistedClock present() {
        // Without the boot, the next start knows that the time is still a guess.
        return new PersistedClock(guessed ? "" : clocks.boot(), bootedMillis, wallAheadMillis, shownAheadMillis);
    }

    private void persist(PersistedClock present) {
        lastPersisted = present;
        keptNanos = clocks.nanos().getAsLong();
        persister.accept(present);
    }
}
