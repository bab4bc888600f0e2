package io.synap.replication.raft;

import java.lang.ref.WeakReference;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a stalled leader step down. Its heartbeats prevent elections, so it would stop the whole cluster. A leader
 * serves only after it has applied all earlier entries, and Ratis commits no entry before the leader's own disk has it.
 * One check runs at a time.
 */
final class LeaderStallWatchdog {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStallWatchdog.class);
    private static final long READY_SECONDS_MAX = 10;
    private static final long STALLED_SECONDS_MAX = 5;
    private static final Executor LATER =
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Thread::startVirtualThread);

    // The seconds are counted checks, so a pause of the process adds only one.
    private long seconds;
    private long stalledSeconds;
    private long lastApplied = -1;

    /** Called when a member was elected. */
    static void watch(RaftServer.Division member) {
        // A server that has stopped meanwhile must not be kept in memory: the next one in this process needs it.
        new LeaderStallWatchdog()
                .checkLater(new WeakReference<>(member), member.getInfo().getCurrentTerm());
    }

    private void checkLater(WeakReference<RaftServer.Division> running, long term) {
        LATER.execute(() -> {
            RaftServer.Division member = running.get();
            if (member == null || !RaftLeadershipTransfer.leads(member.getInfo(), term)) {
                return;
            }
            long applied = member.getInfo().getLastAppliedIndex();
            RaftLog log = member.getRaftLog();
            boolean waitsForLeader = log.getFlushIndex() > applied
                    ? log.getLastCommittedIndex() > applied
                    : isAnyAhead(RaftLeadershipTransfer.matchIndexes(member).values(), log.getFlushIndex());
            String reason = afterSecond(member.getInfo().isLeaderReady(), applied, waitsForLeader);
            if (reason != null && member.getRaftConf().getCurrentPeers().size() > 1) {
                LOG.warn(
                        "the leader {} of term {} {}, so it steps down",
                        ClusterMember.name(member.getId()),
                        term,
                        reason);
                // Only a leader that is ready can name its successor.
                RaftLeadershipTransfer.stepDown(member);
            }
            checkLater(running, term);
        });
    }

    /**
     * Whether a follower has stored an entry that the leader's disk lacks. An election does not help if all disks stall. One follower is
     * enough, because the others may wait for earlier entries, which the leader cannot read from its disk.
     */
    static boolean isAnyAhead(Collection<Long> matchIndexes, long flushIndex) {
        return matchIndexes.stream().anyMatch(each -> each > flushIndex);
    }

    /**
     * Why the leader has to step down; null if it need not.
     *
     * @param waitsForLeader whether the next entry waits for this member, which has to store or apply it, and not for the others
     */
    @Nullable
    String afterSecond(boolean ready, long applied, boolean waitsForLeader) {
        seconds++;
        stalledSeconds = waitsForLeader && applied == lastApplied ? stalledSeconds + 1 : 0;
        lastApplied = applied;
        if (!ready) {
            return seconds < READY_SECONDS_MAX ? null : "was elected " + seconds + " seconds ago and cannot serve yet";
        }
        return stalledSeconds < STALLED_SECONDS_MAX ? null : "has waited " + stalledSeconds + " seconds for its disk";
    }
}
