package io.synap.server.cluster.sharding;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents the leader of a shard group that was restored from a backup from serving its shards, until it knows which of
 * them have migrated away since that backup. Thread-safe; its methods block.
 *
 * <p>A system record holds the ID of the Raft group whose placements (its shard ownership records) are up to date. A
 * restore or a quorum recovery bootstraps a Raft group with a different ID, so every member sees a mismatch, even after
 * a restart. The leader rewrites the record once every other group is reconciled: polled for its shards, or declared
 * lost or down by an operator.
 */
final class RestoredGroupFence {
    static final String RECORD = "placements";
    private static final Logger LOG = LoggerFactory.getLogger(RestoredGroupFence.class);

    private final DataNode node;
    private final RaftGroupClient raftClient;
    private final ShardMigrationCommitter committer;
    private final IncarnationCoordinator incarnations;
    private final Supplier<List<Integer>> otherGroups;

    // Guarded by this.
    private final Set<Integer> reconciledGroups = new HashSet<>();
    private boolean isFenced;

    RestoredGroupFence(
            DataNode node,
            RaftGroupClient raftClient,
            ShardMigrationCommitter committer,
            IncarnationCoordinator incarnations,
            Supplier<List<Integer>> otherGroups) {
        this.incarnations = incarnations;
        this.node = node;
        this.raftClient = raftClient;
        this.committer = committer;
        this.otherGroups = otherGroups;
    }

    /**
     * Fences all shards if the placements may be outdated.
     *
     * @param mayBeRestored whether to assume a restore if the data has no placement record
     */
    synchronized void onElected(boolean mayBeRestored) {
        List<Integer> others = otherGroups.get();
        setFenced(!others.isEmpty()
                && !arePlacementsCurrent()
                && (mayBeRestored || node.records().get(RECORD) != null));
        if (isFenced) {
            LOG.warn(
                    "this group was restored, and serves no shard until the groups {} have answered. If one of them"
                            + " cannot start, run './synap cluster take-over {} --server HOST:PORT' with this server's"
                            + " HTTP address, and --down GROUP or --lost GROUP",
                    others,
                    node.groups().ownGroup());
        }
    }

    /** Runs a task only if the group is fenced. The fence is not lifted while the task runs. */
    synchronized void ifFenced(GlobalStateSync.Task task) throws IOException, InterruptedException {
        if (isFenced) {
            task.run();
        }
    }

    /**
     * Stops waiting for these groups: either they own none of the shards that this group serves, or they were declared
     * lost or down.
     */
    synchronized void markReconciled(List<Integer> groups) throws IOException, InterruptedException {
        if (isFenced) {
            reconciledGroups.addAll(groups);
            update();
        }
    }

    /** Once all groups are reconciled, renews the incarnation, stores the record and lifts the fence. */
    synchronized void update() throws IOException, InterruptedException {
        List<Integer> others = otherGroups.get();
        if (arePlacementsCurrent() || others.isEmpty()) {
            setFenced(false);
        } else if (node.role() == ReplicationRole.PRIMARY && (!isFenced || reconciledGroups.containsAll(others))) {
            if (isFenced) {
                incarnations.renewAfterRestore();
            }
            committer.storeRecord(RECORD, raftClient.clusterIdText());
            if (isFenced) {
                LOG.info("this restored group has stopped waiting for the groups {}, and serves its shards", others);
            }
            setFenced(false);
        }
        node.groups()
                .setLeaderFenced(!others.isEmpty() && node.records().get(RECORD) != null && !arePlacementsCurrent());
    }

    private boolean arePlacementsCurrent() {
        SystemRecordState record = node.records().get(RECORD);
        return record != null && record.value().equals(Bytes.utf8(raftClient.clusterIdText()));
    }

    private void setFenced(boolean fenced) {
        for (int shard = 0; fenced != isFenced && shard < HashSlots.SHARDS; shard++) {
            node.engine().setFenced(shard, fenced);
        }
        isFenced = fenced;
    }
}
