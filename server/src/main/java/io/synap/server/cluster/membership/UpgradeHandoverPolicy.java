package io.synap.server.cluster.membership;

import io.synap.replication.raft.ClusterStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the leadership transfers to voters of release 1.2 during a rolling upgrade. Such a voter can execute job
 * commands at feature level 9, and this release cannot. Thread-safe.
 *
 * <p>The leadership cannot flap, because each voter gets it at most once from this member. A voter that has just led
 * does not get it back at once, because it was drained, is shutting down, or has a bad disk.
 */
final class UpgradeHandoverPolicy {
    static final long PREDECESSOR_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);
    static final int ATTEMPTS_MAX = 3;

    private final String self;
    private final LongSupplier nanoClock;
    private final Map<String, Integer> attemptsByVoter = new HashMap<>();

    /** The last leader other than this member; empty if none is known. */
    private String predecessor = "";

    private long electedNanos;
    private long nextAttemptNanos;

    UpgradeHandoverPolicy(String self, LongSupplier nanoClock) {
        this.self = self;
        this.nanoClock = nanoClock;
        nextAttemptNanos = nanoClock.getAsLong();
    }

    synchronized void onLeader(String name) {
        if (name.equals(self)) {
            electedNanos = nanoClock.getAsLong();
        } else {
            predecessor = name;
        }
    }

    /** Returns the up-to-date voters that may get the leadership now, whatever their release is. */
    synchronized List<String> candidates(ClusterStatus status) {
        long now = nanoClock.getAsLong();
        if (now - nextAttemptNanos < 0) {
            return List.of();
        }
        return status.successors().stream()
                .filter(name -> status.member(name).orElseThrow().lag() <= LeadershipTransfer.UP_TO_DATE_LAG_MAX)
                .filter(name -> attemptsByVoter.getOrDefault(name, 0) < ATTEMPTS_MAX)
                .filter(name -> !name.equals(predecessor) || now - electedNanos >= PREDECESSOR_PAUSE_NANOS)
                .toList();
    }

    synchronized void onTransferred(String voter) {
        attemptsByVoter.put(voter, ATTEMPTS_MAX);
    }

    synchronized void onFailed(String voter) {
        attemptsByVoter.merge(voter, 1, Integer::sum);
        nextAttemptNanos = nanoClock.getAsLong() + RETRY_NANOS;
    }
}
