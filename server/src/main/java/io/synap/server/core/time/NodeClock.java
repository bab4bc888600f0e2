package io.synap.server.core.time;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.clock.PersistedClock;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's clock. All stored timestamps and deadlines use its <em>engine time</em>. Thread-safe.
 *
 * <p>Engine time starts at the wall clock, and then advances by elapsed time, including time while the machine is
 * suspended. Adjusting the wall clock therefore neither ends leases early nor delays them. Clients use wall-clock time,
 * so times in requests and replies are converted by the <em>client offset</em>:
 *
 * <ul>
 *   <li>A standalone server uses the offset of its own wall clock.
 *   <li>A replica uses its primary's offset. After a promotion it keeps that offset if the two wall clocks are
 *       synchronized, so that every deadline reads the same as before.
 *   <li>Cluster members share their leader's engine time and client offset, and both continue across a failover. If
 *       this cluster clock differs too much from the leader's wall clock, it is slewed towards it. An
 *       administrator can step it instead, with a {@link ClockCorrection}.
 * </ul>
 *
 * <p>The offsets are persisted, so that engine time continues after a restart. After a reboot, a member can only
 * estimate the cluster's time from its wall clock, until it has followed a leader or asked the other members.
 */
public final class NodeClock {
    private static final Logger LOG = LoggerFactory.getLogger(NodeClock.class);
    /** Differences up to this are ignored: two clocks are read one after the other, in whole milliseconds. */
    private static final long READ_JITTER_MILLIS_MAX = 5;

    /**
     * The clock difference from which a wall clock jump or a skew is logged, and the state is persisted immediately.
     */
    private static final long SIGNIFICANT_DIFFERENCE_MILLIS = 1000;

    /** Wall clocks that differ by at most this count as synchronized. */
    public static final long SKEW_MILLIS_MAX = 500;

    /** The maximum rate at which the cluster clock is slewed, in percent of elapsed time. */
    private static final int SLEW_PERCENT = 10;

    private static final long SLEW_INTERVAL_MILLIS_MAX = 1000;

    /** Small changes of the offset are stored at most this often. */
    private static final long PERSIST_INTERVAL_MILLIS = 1000;

    /** A wall clock that shows an earlier time has not been set since boot. */
    private static final long PLAUSIBLE_TIME_MILLIS_MIN = 1_577_836_800_000L; // 2020-01-01T00:00:00Z

    /** A simultaneous reading of all clocks. */
    private record Reading(long nanos, Instant wall, long uptimeMillis) {
        private static final int ATTEMPTS_MAX = 100;
        private static final long READ_NANOS_MAX = 500_000;

        static Reading of(ClockSources clocks) {
            for (int attempt = 1; ; attempt++) {
                long nanos = clocks.nanos().getAsLong();
                Reading reading = new Reading(
                        nanos, clocks.wall().instant(), clocks.uptimeMillis().getAsLong());
                // Read again if the thread was preempted between two clocks.
                if (clocks.nanos().getAsLong() - nanos < READ_NANOS_MAX || attempt == ATTEMPTS_MAX) {
                    return reading;
                }
            }
        }
    }

    private final ClockSources clocks;
    private final Consumer<PersistedClock> persister;
    private final long startNanos;
    private final boolean isClusterMember;
    /** The engine time at which the machine booted. */
    private volatile long engineTimeAtBootMillis;
    /** The engine time at {@link #startNanos}, plus the time that the machine has been suspended since. */
    private volatile long startMillis;

    /** This machine's wall clock minus engine time. */
    private volatile long wallOffsetMillis;
    /** The clock that clients see, minus engine time. */
    private volatile long clientOffsetMillis;
    /**
     * The leader's wall clock minus engine time; null if this server leads or belongs to no cluster. Guarded by this.
     */
    private @Nullable Long leaderOffsetMillis;
    /** When the cluster clock was last slewed; guarded by this. */
    private long lastSlewNanos;
    /**
     * Whether the cluster clock has exceeded the skew limit, and has not yet reached the leader's wall clock; guarded
     * by this.
     */
    private boolean slewing;
    /**
     * Whether this member has only estimated engine time from its wall clock after a reboot, and has not yet received
     * it from the cluster; guarded by this.
     */
    private boolean estimated;
    /** The ID of the last correction that the client offset includes; 0 if there was none. Guarded by this. */
    private long correctionId;
    /** The engine time at which a leader or a primary has last sent the client offset; 0 if none has. Guarded by this. */
    private long offsetReceivedMillis;

    /**
     * The last persisted state. Confined to the thread that calls {@link #checkAndPersist}, like the next two fields.
     */
    private PersistedClock lastPersisted = PersistedClock.NONE;

    private long persistedNanos;
    private boolean loggedClockSkew;

    /**
     * Resumes engine time after recovery: by uptime if the machine has not rebooted, otherwise by the wall clock.
     *
     * @param latestDataMillis the latest time in the recovered data; the clock never starts earlier
     * @param isClusterMember whether the server belongs to a cluster
     * @param persister stores the clock state for the next start
     */
    public NodeClock(
            ClockSources clocks,
            PersistedClock persisted,
            long latestDataMillis,
            boolean isClusterMember,
            Consumer<PersistedClock> persister) {
        this.clocks = clocks;
        this.isClusterMember = isClusterMember;
        this.persister = persister;
        Reading reading = Reading.of(clocks);
        long wallMillis = reading.wall().toEpochMilli();
        boolean sameBoot = reading.uptimeMillis() >= 0
                && !persisted.boot().isEmpty()
                && persisted.boot().equals(clocks.bootId());
        long now =
                sameBoot ? persisted.bootedMillis() + reading.uptimeMillis() : wallMillis - persisted.wallAheadMillis();
        startMillis = Math.max(now, latestDataMillis);
        estimated = isClusterMember && !sameBoot;
        // Align the millisecond boundaries of engine time with those of the wall clock.
        startNanos = reading.nanos()
                - Duration.between(Instant.ofEpochMilli(wallMillis), reading.wall())
                        .toNanos();
        engineTimeAtBootMillis = startMillis - reading.uptimeMillis();
        long ahead = wallMillis - startMillis;
        // Keep the persisted offset unless the measured one differs by more than read jitter.
        wallOffsetMillis = exceedsReadJitter(ahead - persisted.wallAheadMillis()) ? ahead : persisted.wallAheadMillis();
        // shownAheadMillis is the persisted client offset, and wallAheadMillis the persisted offset of this machine's
        // wall clock.
        clientOffsetMillis = isClusterMember
                ? persisted.shownAheadMillis()
                : wallOffsetMillis + skewIfTolerated(persisted.shownAheadMillis() - persisted.wallAheadMillis());
        correctionId = persisted.correctionId();
        lastSlewNanos = reading.nanos();
        logWallClockJump(wallOffsetMillis - persisted.wallAheadMillis());
        persist(currentState());
    }

    /** Creates a node clock from a clock that is never adjusted. */
    public static NodeClock of(Clock clock) {
        return new NodeClock(ClockSources.of(clock), PersistedClock.NONE, 0, /* isClusterMember= */ false, state -> {});
    }

    /**
     * Returns the engine time, which equals epoch milliseconds if the wall clock was never adjusted. It goes backwards
     * only when this server adopts a leader's time.
     */
    public long now() {
        return engineTimeAt(clocks.nanos().getAsLong());
    }

    /** A monotonic clock for durations. It does not jump when this server adopts another server's time. */
    public long steadyMillis() {
        return now() - engineTimeAtBootMillis;
    }

    private long engineTimeAt(long nanos) {
        return startMillis + (nanos - startNanos) / 1_000_000;
    }

    /** The clock that clients see: the wall clock, or on a member the cluster clock. */
    public Clock clientClock() {
        return isClusterMember ? new ClusterClock() : clocks.wall();
    }

    private final class ClusterClock extends Clock {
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
            throw new UnsupportedOperationException("the cluster clock cannot change its zone");
        }
    }

    /**
     * Returns the client offset: how far the clock that clients see is ahead of engine time; negative if it is behind.
     * First updates the offsets if the wall clock has jumped.
     */
    public long currentClientOffsetMillis() {
        if (exceedsReadJitter(clocks.wall().millis() - now() - wallOffsetMillis)) {
            compensateClockJumps();
        }
        return clientOffsetMillis;
    }

    /** The skew of this machine's wall clock ahead of the cluster's. */
    public long aheadOfClusterMillis() {
        return wallOffsetMillis - clientOffsetMillis;
    }

    /** The time that is sent to the other members. */
    public synchronized ClusterTime clusterTime() {
        // This call updates the wall clock offset too.
        long offsetMillis = currentClientOffsetMillis();
        return new ClusterTime(now(), wallOffsetMillis, offsetMillis, estimated, correctionId);
    }

    /**
     * Adopts the leader's time, unless the leader has only estimated it. The client offset is adopted only if both have
     * applied the same correction, so that a delayed message cannot undo one.
     *
     * @param transitMillisMax the longest that the message may have been in transit
     */
    public synchronized void followLeader(ClusterTime leader, long transitMillisMax) {
        if (leader.estimated()) {
            return;
        }
        long now = now();
        // The leader's engine time lies between the value it sent and that value plus the transit time. Move into that
        // range.
        shiftEngineTime(Math.clamp(now, leader.stateMillis(), leader.stateMillis() + transitMillisMax) - now);
        // In ClusterTime, stateMillis is the engine time, wallAheadMillis the sender's wall clock offset, and
        // shownAheadMillis the client offset.
        if (leader.correctionId() == correctionId) {
            leaderOffsetMillis = leader.wallAheadMillis();
            clientOffsetMillis = leader.shownAheadMillis();
            offsetReceivedMillis = leader.stateMillis();
            slewing = false;
        }
        estimated = false;
    }

    /** Like {@link #followLeader}, for the leader of another shard group. Each group has its own correction IDs. */
    public synchronized void followGroup(ClusterTime leader, long transitMillisMax) {
        followLeader(
                new ClusterTime(
                        leader.stateMillis(),
                        leader.wallAheadMillis(),
                        leader.shownAheadMillis(),
                        leader.estimated(),
                        correctionId),
                transitMillisMax);
    }

    /**
     * Steps the cluster clock to the correction that the data contains, unless the clock includes it already. Engine
     * time does not change.
     *
     * @param stored null if the data has none
     */
    public synchronized void applyCorrection(@Nullable ClockCorrection stored) {
        // A server outside a cluster only notes the ID, so that it does not repeat the step if it becomes a member.
        if (stored != null && stored.id() != correctionId && isClusterMember) {
            LOG.info(
                    "the cluster clock is corrected by {} ms; TTLs, leases and delays do not change",
                    stored.clientOffsetMillis() - clientOffsetMillis);
            clientOffsetMillis = stored.clientOffsetMillis();
            if (leaderOffsetMillis != null) {
                // The last reading of the leader's wall clock may be older than the repair of that clock.
                leaderOffsetMillis = clientOffsetMillis;
            }
            slewing = false;
        }
        correctionId = stored == null ? 0 : stored.id();
    }

    /**
     * Called when this member becomes the leader; it continues its predecessor's time.
     *
     * @param latestDataMillis the latest time in the data; the clock is advanced to at least this
     */
    public synchronized void becomeLeader(long latestDataMillis) {
        shiftEngineTime(Math.max(0, latestDataMillis - now()));
        leaderOffsetMillis = null;
        estimated = false;
    }

    /**
     * Adopts the primary's {@link #currentClientOffsetMillis()} as the client offset. A cluster member ignores it, and
     * follows its leader instead.
     */
    public synchronized void followPrimary(long offsetMillis) {
        if (!isClusterMember) {
            clientOffsetMillis = offsetMillis;
            offsetReceivedMillis = now();
        }
    }

    /** The engine time at which a leader or a primary has last sent the client offset; 0 if none has since the start. */
    public synchronized long offsetReceivedMillis() {
        return offsetReceivedMillis;
    }

    /**
     * Called when this replica becomes a primary. It keeps the former primary's offset if their wall clocks are
     * synchronized, and otherwise uses its own wall clock.
     */
    public synchronized void promote() {
        clientOffsetMillis = wallOffsetMillis + skewIfTolerated(clientOffsetMillis - wallOffsetMillis);
    }

    /** Returns the skew if it is small enough for the two clocks to count as synchronized, otherwise 0. */
    private static long skewIfTolerated(long skewMillis) {
        return Math.abs(skewMillis) <= SKEW_MILLIS_MAX ? skewMillis : 0;
    }

    /** Moves engine time forward, or backward for a negative amount. */
    private synchronized void shiftEngineTime(long millis) {
        startMillis += millis;
        engineTimeAtBootMillis += millis;
        wallOffsetMillis -= millis;
    }

    /** Moves the cluster clock one bounded step towards the leader's wall clock. */
    private synchronized void slew() {
        long nanos = clocks.nanos().getAsLong();
        long stepMillisMax =
                Math.min((nanos - lastSlewNanos) / 1_000_000, SLEW_INTERVAL_MILLIS_MAX) * SLEW_PERCENT / 100;
        if (stepMillisMax > 0) {
            lastSlewNanos = nanos;
            Long leader = leaderOffsetMillis;
            long remainingMillis = (leader == null ? wallOffsetMillis : leader) - clientOffsetMillis;
            boolean isPlausibleTime = engineTimeAt(nanos) + clientOffsetMillis >= PLAUSIBLE_TIME_MILLIS_MIN;
            // Hysteresis: slewing starts above the skew limit, and continues until no difference remains.
            slewing = Math.abs(remainingMillis) > (slewing ? 0 : SKEW_MILLIS_MAX);
            if (slewing) {
                // A cluster clock that was never set jumps at once, because slewing would take years.
                clientOffsetMillis +=
                        isPlausibleTime ? Math.clamp(remainingMillis, -stepMillisMax, stepMillisMax) : remainingMillis;
            }
        }
    }

    /**
     * Advances engine time by any time that the machine was suspended, and updates the offsets if the wall clock was
     * adjusted.
     */
    private synchronized void compensateClockJumps() {
        Reading reading = Reading.of(clocks);
        // Uptime includes suspension and the monotonic clock does not, so their difference is the time suspended.
        long suspendedMillis = reading.uptimeMillis() < 0
                ? 0
                : reading.uptimeMillis() + engineTimeAtBootMillis - engineTimeAt(reading.nanos());
        if (suspendedMillis > READ_JITTER_MILLIS_MAX) {
            startMillis += suspendedMillis;
        }
        long step = reading.wall().toEpochMilli() - engineTimeAt(reading.nanos()) - wallOffsetMillis;
        if (exceedsReadJitter(step)) {
            wallOffsetMillis += step;
            clientOffsetMillis += isClusterMember ? 0 : step;
            logWallClockJump(step);
        }
    }

    private static void logWallClockJump(long step) {
        if (Math.abs(step) >= SIGNIFICANT_DIFFERENCE_MILLIS) {
            LOG.warn(
                    "the wall clock was set {} by {} ms; TTLs, leases and delays do not change",
                    step > 0 ? "forward" : "back",
                    Math.abs(step));
        }
    }

    /**
     * Whether a difference between clocks is too large to be read jitter, so that the wall clock must have been
     * adjusted.
     */
    private static boolean exceedsReadJitter(long millis) {
        return Math.abs(millis) > READ_JITTER_MILLIS_MAX;
    }

    /**
     * Returns the clock state with which a replica continues its primary's engine time.
     *
     * @param primaryEngineMillis the primary's {@link #now}
     * @param clientOffset the primary's client offset
     */
    public PersistedClock stateForReplica(long primaryEngineMillis, long clientOffset) {
        Reading reading = Reading.of(clocks);
        long localWallOffset = reading.wall().toEpochMilli() - primaryEngineMillis;
        // A small remaining lag of the primary's time is attributed to the message's time in transit.
        long transitMillis = Math.max(0, skewIfTolerated(localWallOffset - clientOffset));
        return new PersistedClock(
                clocks.bootId(),
                primaryEngineMillis + transitMillis - reading.uptimeMillis(),
                localWallOffset - transitMillis,
                clientOffset);
    }

    /**
     * Checks for clock jumps and skew, and persists the clock state if it has changed. Called periodically by one
     * thread that may block on the disk.
     */
    public void checkAndPersist() {
        // This call detects wall clock jumps and suspensions as a side effect.
        var _ = currentClientOffsetMillis();
        if (isClusterMember) {
            slew();
            logClockSkew(aheadOfClusterMillis());
        }
        PersistedClock currentState = currentState();
        boolean offsetDue = currentState.shownAheadMillis() != lastPersisted.shownAheadMillis()
                && (clocks.nanos().getAsLong() - persistedNanos) / 1_000_000 >= PERSIST_INTERVAL_MILLIS;
        if (offsetDue
                || currentState.correctionId() != lastPersisted.correctionId()
                || currentState.differenceMillis(lastPersisted) >= SIGNIFICANT_DIFFERENCE_MILLIS
                || !currentState.boot().equals(lastPersisted.boot())) {
            persist(currentState);
        }
    }

    private void logClockSkew(long ahead) {
        boolean differs = Math.abs(ahead) >= SIGNIFICANT_DIFFERENCE_MILLIS;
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

    private synchronized PersistedClock currentState() {
        // An empty boot ID tells the next start that the time is still an estimate.
        return new PersistedClock(
                estimated ? "" : clocks.bootId(),
                engineTimeAtBootMillis,
                wallOffsetMillis,
                clientOffsetMillis,
                correctionId);
    }

    private void persist(PersistedClock currentState) {
        lastPersisted = currentState;
        persistedNanos = clocks.nanos().getAsLong();
        persister.accept(currentState);
    }
}
