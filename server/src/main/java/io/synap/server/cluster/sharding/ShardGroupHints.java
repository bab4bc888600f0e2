package io.synap.server.cluster.sharding;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides when a member has to poll another shard group. Thread-safe.
 *
 * <p>Each group has a <em>revision</em>, which changes with its state like an ETag, and broadcasts it in best-effort
 * messages called <em>hints</em>. A poll is skipped while recent hints carry the revision that the last poll returned.
 * A different hint, or the absence of hints, makes every poll due. Callers pause between polls, so even a flood of
 * hints cannot cause more polls than having none.
 *
 * @see ShardGroupAnnouncer
 */
public final class ShardGroupHints {
    /** The revision of a group that sends no hints or is unreachable. */
    static final long NO_REVISION = 0;

    /** How long a hint confirms a revision. */
    static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The maximum interval between polls, regardless of hints. */
    static final long INTERVAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private final LongSupplier nanoClock;

    /** The state of each polled group, by group number. A hint never creates an entry. */
    private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();

    ShardGroupHints(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** A schedule for one task that polls a group. Its first poll is due. */
    public PollSchedule schedule(int group) {
        return new PollSchedule(peers.computeIfAbsent(group, _ -> new Peer()), nanoClock);
    }

    void onHint(int group, long revision) {
        Peer peer = peers.get(group);
        if (peer != null) {
            peer.onHint(revision, nanoClock.getAsLong());
        }
    }

    /** Records the revision that a poll returned over the authenticated connection. */
    void onPoll(int group, long revision) {
        Peer peer = peers.get(group);
        if (peer != null) {
            peer.onPoll(revision);
        }
    }

    /** Makes the next poll of each of the group's schedules due, regardless of hints. Does not block. */
    void invalidate(int group) {
        Peer peer = peers.get(group);
        if (peer != null) {
            peer.invalidate();
        }
    }

    /** The hint and poll state of one group. Guarded by itself. */
    private static final class Peer {
        private long polledRevision = NO_REVISION;
        private long hintedRevision = NO_REVISION;
        private long hintedNanos;
        private long invalidations;

        synchronized void onHint(long revision, long now) {
            hintedRevision = revision;
            hintedNanos = now;
            if (revision != polledRevision) {
                invalidate();
            }
        }

        synchronized void onPoll(long revision) {
            if (revision != polledRevision) {
                polledRevision = revision;
                invalidate();
            }
        }

        synchronized void invalidate() {
            invalidations++;
            notifyAll();
        }

        /** Returns how much longer the last hint confirms the polled revision. */
        synchronized long remainingValidNanos(long now) {
            return polledRevision != NO_REVISION && hintedRevision == polledRevision
                    ? hintedNanos + VALID_NANOS - now
                    : 0;
        }
    }

    /**
     * The poll schedule of one task. Confined to the task's thread. A poll stays due until {@link #complete} is called.
     */
    public static final class PollSchedule {
        private final Peer peer;
        private final LongSupplier nanoClock;
        private boolean complete;
        private long invalidations;
        private long startNanos;

        private PollSchedule(Peer peer, LongSupplier nanoClock) {
            this.peer = peer;
            this.nanoClock = nanoClock;
        }

        /** Begins a poll if one is due. */
        public boolean tryBegin() {
            synchronized (peer) {
                if (remainingNanos() > 0) {
                    return false;
                }
                complete = false;
                invalidations = peer.invalidations;
                startNanos = nanoClock.getAsLong();
                return true;
            }
        }

        /** Waits until a poll is due, and begins it. */
        public void begin() throws InterruptedException {
            synchronized (peer) {
                while (!tryBegin()) {
                    TimeUnit.NANOSECONDS.timedWait(peer, remainingNanos());
                }
            }
        }

        /** Records that the poll succeeded and left nothing to catch up on. */
        public void complete() {
            complete = true;
        }

        private long remainingNanos() {
            long now = nanoClock.getAsLong();
            return complete && invalidations == peer.invalidations
                    ? Math.min(peer.remainingValidNanos(now), startNanos + INTERVAL_NANOS_MAX - now)
                    : 0;
        }
    }
}
