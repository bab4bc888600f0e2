package io.synap.server.cluster.membership;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.thread.Threads;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.ShardDigest;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects members whose data diverges from the leader's, after an error of the memory or of the program. Thread-safe.
 *
 * <p>The leader sends a digest of each shard once a minute, which covers a sample of a large one. A member with another
 * digest asks the others. If most have the leader's data, it starts a full sync. Otherwise the leader may be wrong, or
 * too few members run.
 */
final class DivergenceDetector implements AutoCloseable {
    /** The entry with this number of a leader's term, which has a digest. */
    private record Check(long term, long number) {}

    private static final Logger LOG = LoggerFactory.getLogger(DivergenceDetector.class);
    private static final long STEP_MILLIS = TimeUnit.MINUTES.toMillis(1) / HashSlots.SHARDS;
    private static final int STEPS_PER_REPORT = 5;
    private static final int CHECKS_REMEMBERED = 1_024;

    private final RaftGroupClient group;
    private final DataNode node;
    private final ReplicatedLog log;
    private final LeaderTracker leadership;
    private final Consumer<String> fullSync;
    private final Map<String, Long> reports = new ConcurrentHashMap<>();
    private final CountDownLatch closing = new CountDownLatch(1);
    private final Thread thread = Thread.ofVirtual().name("synap-comparison").unstarted(this::run);
    /** The last checks in which this member had the leader's data; guarded by itself. */
    private final ArrayDeque<Check> matched = new ArrayDeque<>();
    /** The last check in which it had not. */
    private volatile @Nullable Check mismatch;
    /** Consecutive matching checks of the current leader. Confined to the thread that applies entries. */
    private int consecutiveMatches;

    private long comparedTerm;

    /** @param fullSync replaces the data of this server by a full sync from that member */
    DivergenceDetector(
            RaftGroupClient group,
            DataNode node,
            ReplicatedLog log,
            LeaderTracker leadership,
            Consumer<String> fullSync) {
        this.group = group;
        this.node = node;
        this.log = log;
        this.leadership = leadership;
        this.fullSync = fullSync;
        log.onCheck(this::compare);
    }

    void start() {
        thread.start();
    }

    /** Whether the data of this member differs from the leader's. */
    boolean hasDiverged() {
        return mismatch != null;
    }

    /** The divergence reports to this leader, counted by member. */
    Map<String, Long> reports() {
        return reports;
    }

    /** Takes the report of a member. Returns whether this one has made the same check, and has the leader's data. */
    boolean report(String member, long term, long number) {
        if (node.role() == ReplicationRole.PRIMARY) {
            if (group.others(leadership.self()).stream()
                    .anyMatch(each -> each.name().equals(member))) {
                LOG.error("the data of the member {} differs from the data of this leader", member);
                reports.merge(member, 1L, Long::sum);
            }
            return log.term() == term;
        }
        synchronized (matched) {
            return matched.contains(new Check(term, number));
        }
    }

    private void run() {
        try {
            for (long step = 0; !closing.await(STEP_MILLIS, TimeUnit.MILLISECONDS); step++) {
                Check found = mismatch;
                try {
                    if (node.role() == ReplicationRole.PRIMARY) {
                        appendDigest((int) (step % HashSlots.SHARDS), step / HashSlots.SHARDS);
                    } else if (found != null && step % STEPS_PER_REPORT == 0) {
                        resolveDivergence(found);
                    }
                } catch (RuntimeException failed) {
                    LOG.error("the data of the members cannot be compared now", failed);
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private void appendDigest(int index, long round) {
        if (!log.hasCapacity(ShardDigest.BYTES)) {
            return;
        }
        Shard shard = node.engine().shard(index);
        shard.lock();
        try {
            if (node.role() == ReplicationRole.PRIMARY) {
                ShardDigestRange sample = shard.sample(round);
                log.append(new ShardDigest(
                        index,
                        shard.sequence(),
                        sample,
                        shard.digest(sample),
                        node.time().now()));
            }
        } finally {
            shard.unlock();
        }
        log.endBatch();
    }

    private void compare(ShardDigest check) {
        Shard shard = node.engine().shard(check.shard());
        shard.lock();
        long digest;
        try {
            digest = shard.digest(check.sample());
        } finally {
            shard.unlock();
        }
        Check here = new Check(log.term(), log.number());
        if (here.term() != comparedTerm) {
            comparedTerm = here.term();
            consecutiveMatches = 0;
        }
        if (digest == check.digest()) {
            consecutiveMatches++;
            remember(here);
            return;
        }
        consecutiveMatches = 0;
        if (!hasDiverged()) {
            LOG.error(
                    "shard {} of this server differs from the leader's after operation {}, so this server answers no"
                            + " reads",
                    check.shard(),
                    check.sequence());
        }
        mismatch = here;
        leadership.links().diverged(true);
    }

    private void remember(Check check) {
        synchronized (matched) {
            if (matched.size() == CHECKS_REMEMBERED) {
                matched.remove();
            }
            matched.add(check);
        }
        Check found = mismatch;
        // The former leader was wrong, if this member has the data of the next one in all shards.
        if (found != null && found.term() != check.term() && consecutiveMatches >= HashSlots.SHARDS) {
            mismatch = null;
            leadership.links().diverged(false);
        }
    }

    private void resolveDivergence(Check found) {
        LeaderTracker.Server leader = leadership.otherLeader();
        if (leader == null || log.term() != found.term()) {
            return;
        }
        List<ClusterMember> others = group.others(leadership.self());
        int matching = 0;
        for (ClusterMember other : others) {
            try {
                matching +=
                        group.reportDivergence(other.name(), leadership.self(), found.term(), found.number()) ? 1 : 0;
            } catch (IOException unreachable) {
                LOG.debug("{} does not say whether its data differs", other.name(), unreachable);
            }
        }
        if (2 * matching > others.size() + 1) {
            fullSync.accept(leader.name());
        } else {
            LOG.error("only {} of {} other members are known to have the leader's data", matching, others.size());
        }
    }

    /** Waits until no shard is read any more. */
    @Override
    public void close() {
        closing.countDown();
        thread.interrupt();
        Threads.join(thread);
    }
}
