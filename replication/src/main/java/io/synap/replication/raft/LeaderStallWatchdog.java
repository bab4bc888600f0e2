package io.synap.replication.raft;

import io.synap.replication.scheduler.ClusterScheduler;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Collection;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a stalled leader step down. A stalled leader still sends heartbeats, which prevent an election, so the whole
 * cluster would be unavailable.
 *
 * <p>Two stalls are detected. A newly elected leader may not become ready, because it must first apply all earlier
 * entries. Or the leader's disk may hang, and Ratis commits no entry before that disk has it. The check runs once a
 * second, never concurrently.
 */
final class LeaderStallWatchdog {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStallWatchdog.class);
    private static final long READY_SECONDS_MAX = 10;
    private static final long STALLED_SECONDS_MAX = 5;
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    // Seconds are measured by counting checks, so a pause of the process adds only one.
    private long secondsSinceElection;
    private long stalledSeconds;
    private long lastApplied = -1;

    /** Called when a member was elected. */
    static void watch(ClusterScheduler scheduler, RaftServer.Division member) {
        // Use a weak reference, so that a stopped server does not retain memory that the next server in this process
        // needs.
        WeakReference<RaftServer.Division> memberReference = new WeakReference<>(member);
        long term = member.getInfo().getCurrentTerm();
        LeaderStallWatchdog watchdog = new LeaderStallWatchdog();
        scheduler.start("synap-leader-watchdog", () -> {
            do {
                scheduler.sleep(INTERVAL);
            } while (watchdog.check(memberReference, term));
        });
    }

    /** Runs one check. Returns false once the member is no longer the leader of this term. */
    private boolean check(WeakReference<RaftServer.Division> memberReference, long term) {
        RaftServer.Division member = memberReference.get();
        if (member == null || !RaftLeadershipTransfer.isLeaderInTerm(member.getInfo(), term)) {
            return false;
        }
        long applied = member.getInfo().getLastAppliedIndex();
        RaftLog log = member.getRaftLog();
        // The leader is the bottleneck if the next entry is flushed and committed but not applied, or if a follower
        // has flushed that entry and the leader has not.
        boolean waitsForLeader = log.getFlushIndex() > applied
                ? log.getLastCommittedIndex() > applied
                : isAnyAhead(RaftLeadershipTransfer.matchIndexes(member).values(), log.getFlushIndex());
        String reason = tick(member.getInfo().isLeaderReady(), applied, waitsForLeader);
        if (reason != null && member.getRaftConf().getCurrentPeers().size() > 1) {
            LOG.warn("the leader {} of term {} {}, so it steps down", ClusterMember.name(member.getId()), term, reason);
            // Step down instead of transferring the leadership, because a transfer needs a leader that is ready.
            RaftLeadershipTransfer.stepDown(member);
        }
        return true;
    }

    /**
     * Whether a follower has stored an entry that the leader's disk lacks. An election does not help if all disks stall. One follower is
     * enough, because the others may wait for earlier entries, which the leader cannot read from its disk.
     */
    static boolean isAnyAhead(Collection<Long> matchIndexes, long flushIndex) {
        return matchIndexes.stream().anyMatch(matchIndex -> matchIndex > flushIndex);
    }

    /**
     * Counts one second. Returns the reason why the leader must step down, or null.
     *
     * @param waitsForLeader whether the next entry waits for this member to store or apply it, rather than for the
     *     followers
     */
    @Nullable
    String tick(boolean ready, long applied, boolean waitsForLeader) {
        secondsSinceElection++;
        stalledSeconds = waitsForLeader && applied == lastApplied ? stalledSeconds + 1 : 0;
        lastApplied = applied;
        if (!ready) {
            return secondsSinceElection < READY_SECONDS_MAX
                    ? null
                    : "was elected " + secondsSinceElection + " seconds ago and cannot serve yet";
        }
        return stalledSeconds < STALLED_SECONDS_MAX ? null : "has waited " + stalledSeconds + " seconds for its disk";
    }
}
