package io.synap.server.cluster.membership;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.ShardDigest;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.scheduler.Task;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects members whose data has diverged from the leader's because of a memory fault or a bug. Thread-safe.
 *
 * <p>Once a minute, the leader appends a digest of each shard to the log; for a large shard, it covers only a sample. A
 * follower that computes a different digest stops serving reads and queries the other members. If a majority matches
 * the leader, the follower starts a full sync. Otherwise it waits, because the leader may be wrong or too few members
 * are running.
 */
final class DivergenceDetector implements AutoCloseable {
    /** Identifies a digest entry by its leader's term and its number within that term. */
    private record DigestCheck(long term, long number) {}

    private static final Logger LOG = LoggerFactory.getLogger(DivergenceDetector.class);

    /** Each step digests one shard, so that all shards are covered once a minute. */
    private static final Duration STEP_INTERVAL = Duration.ofMinutes(1).dividedBy(HashSlots.SHARDS);

    private static final int STEPS_PER_REPORT = 5;
    private static final int CHECKS_REMEMBERED = 1_024;

    private final RaftGroupClient raftClient;
    private final DataNode node;
    private final ReplicatedLog log;
    private final LeaderTracker leaderTracker;
    private final Consumer<String> fullSync;
    private final Map<String, Long> reportCounts = new ConcurrentHashMap<>();
    private volatile @Nullable Task task;

    /** Confined to the periodic task. */
    private long nextStep;

    /** The most recent checks in which this member matched the leader. Guarded by itself. */
    private final ArrayDeque<DigestCheck> matchedChecks = new ArrayDeque<>();
    /** The most recent check that failed; null unless this member has diverged. */
    private volatile @Nullable DigestCheck mismatch;
    /** Consecutive matching checks of the current leader. Confined to the thread that applies entries. */
    private int consecutiveMatches;

    private long comparedTerm;

    /**
     * Registers the detector with the log.
     *
     * @param fullSync replaces this server's data with a full sync from the named member
     */
    DivergenceDetector(
            RaftGroupClient raftClient,
            DataNode node,
            ReplicatedLog log,
            LeaderTracker leaderTracker,
            Consumer<String> fullSync) {
        this.raftClient = raftClient;
        this.node = node;
        this.log = log;
        this.leaderTracker = leaderTracker;
        this.fullSync = fullSync;
        log.onDigest(this::compare);
    }

    void start() {
        task = node.scheduler().repeat("synap-comparison", STEP_INTERVAL, this::runStep);
    }

    /** Whether the data of this member differs from the leader's. */
    boolean hasDiverged() {
        return mismatch != null;
    }

    /** Returns the number of divergence reports that this leader has received from each member. */
    Map<String, Long> reports() {
        return reportCounts;
    }

    /**
     * Handles another member's divergence report. Returns whether this member matched the leader in the same check, or
     * is that leader.
     */
    boolean handleReport(String member, long term, long number) {
        if (node.role() == ReplicationRole.PRIMARY) {
            if (raftClient.otherMembers(leaderTracker.self()).stream()
                    .anyMatch(other -> other.name().equals(member))) {
                LOG.error("the data of the member {} differs from the data of this leader", member);
                reportCounts.merge(member, 1L, Long::sum);
            }
            return log.lastExecutionTerm() == term;
        }
        synchronized (matchedChecks) {
            return matchedChecks.contains(new DigestCheck(term, number));
        }
    }

    private void runStep() {
        long step = nextStep++;
        DigestCheck failedCheck = mismatch;
        if (node.role() == ReplicationRole.PRIMARY) {
            appendDigest((int) (step % HashSlots.SHARDS), step / HashSlots.SHARDS);
        } else if (failedCheck != null && step % STEPS_PER_REPORT == 0) {
            resolveDivergence(failedCheck);
        }
    }

    /**
     * Appends the digest of one shard to the log.
     *
     * @param round the number of completed passes over all shards, which selects the sample
     */
    private void appendDigest(int shardIndex, long round) {
        if (!log.hasCapacity(ShardDigest.BYTES)) {
            return;
        }
        Shard shard = node.engine().shard(shardIndex);
        shard.lock();
        try {
            if (node.role() == ReplicationRole.PRIMARY) {
                ShardDigestRange range = shard.chooseDigestRange(round);
                log.append(new ShardDigest(
                        shardIndex,
                        shard.sequence(),
                        range,
                        shard.digest(range),
                        node.time().now()));
            }
        } finally {
            shard.unlock();
        }
        log.endBatch();
    }

    private void compare(ShardDigest leaderDigest) {
        Shard shard = node.engine().shard(leaderDigest.shard());
        shard.lock();
        long digest;
        try {
            digest = shard.digest(leaderDigest.range());
        } finally {
            shard.unlock();
        }
        DigestCheck currentCheck = new DigestCheck(log.lastExecutionTerm(), log.lastEntryNumber());
        if (currentCheck.term() != comparedTerm) {
            comparedTerm = currentCheck.term();
            consecutiveMatches = 0;
        }
        if (digest == leaderDigest.digest()) {
            consecutiveMatches++;
            recordMatch(currentCheck);
            return;
        }
        consecutiveMatches = 0;
        if (!hasDiverged()) {
            LOG.error(
                    "shard {} of this server differs from the leader's after operation {}, so this server answers no"
                            + " reads",
                    leaderDigest.shard(),
                    leaderDigest.sequence());
        }
        mismatch = currentCheck;
        leaderTracker.links().setDiverged(true);
    }

    private void recordMatch(DigestCheck check) {
        synchronized (matchedChecks) {
            if (matchedChecks.size() == CHECKS_REMEMBERED) {
                matchedChecks.remove();
            }
            matchedChecks.add(check);
        }
        DigestCheck failedCheck = mismatch;
        // If this member matches a later leader in all shards, the former leader had diverged, not this member.
        if (failedCheck != null && failedCheck.term() != check.term() && consecutiveMatches >= HashSlots.SHARDS) {
            mismatch = null;
            leaderTracker.links().setDiverged(false);
        }
    }

    /** Reports the mismatch to the other members, and starts a full sync if a majority matches the leader. */
    private void resolveDivergence(DigestCheck failedCheck) {
        LeaderTracker.Server leader = leaderTracker.otherLeader();
        if (leader == null || log.lastExecutionTerm() != failedCheck.term()) {
            return;
        }
        List<ClusterMember> others = raftClient.otherMembers(leaderTracker.self());
        int matching = 0;
        for (ClusterMember other : others) {
            try {
                matching += raftClient.reportDivergence(
                                other.name(), leaderTracker.self(), failedCheck.term(), failedCheck.number())
                        ? 1
                        : 0;
            } catch (IOException e) {
                LOG.debug("{} does not say whether its data differs", other.name(), e);
            }
        }
        // Require a majority of all members, counting this one.
        if (2 * matching > others.size() + 1) {
            fullSync.accept(leader.name());
        } else {
            LOG.error("only {} of {} other members are known to have the leader's data", matching, others.size());
        }
    }

    /** Stops the detector's thread and waits for it, so that it reads no shard afterwards. */
    @Override
    public void close() {
        Task currentTask = task;
        if (currentTask != null) {
            currentTask.interrupt();
            currentTask.join();
        }
    }
}
