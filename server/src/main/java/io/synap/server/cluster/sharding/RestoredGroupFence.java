package io.synap.server.cluster.sharding;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.Bytes;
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
 * Keeps the leader of a restored group from serving its shards until it knows which of them have left since the backup. Thread-safe; its
 * methods block.
 *
 * <p>A record names the Raft group whose placements are current. A restore and a quorum recovery bootstrap another Raft group, so the
 * record differs on all its members, also after restarts, until a leader has polled each other group or was told that it is lost or down.
 */
final class RestoredGroupFence {
    private static final String RECORD = "placements";
    private static final Logger LOG = LoggerFactory.getLogger(RestoredGroupFence.class);

    private final DataNode node;
    private final RaftGroupClient raft;
    private final ShardMigrationCommitter writer;
    private final Supplier<List<Integer>> otherGroups;

    // Guarded by this.
    private final Set<Integer> settled = new HashSet<>();
    private boolean isFenced;

    RestoredGroupFence(
            DataNode node, RaftGroupClient raft, ShardMigrationCommitter writer, Supplier<List<Integer>> otherGroups) {
        this.node = node;
        this.raft = raft;
        this.writer = writer;
        this.otherGroups = otherGroups;
    }

    /** @param mayBeRestored decides for data without the record */
    synchronized void onElected(boolean mayBeRestored) {
        List<Integer> others = otherGroups.get();
        fence(!others.isEmpty()
                && !isCurrent()
                && (mayBeRestored || node.records().get(RECORD) != null));
        if (isFenced) {
            LOG.warn(
                    "this group was restored, and serves no shard until the groups {} have answered; to stop"
                            + " waiting, run './synap cluster take-over {}' with --down GROUP or --lost GROUP",
                    others,
                    node.groups().self());
        }
    }

    /** Runs a task unless the fence has ended. It does not end meanwhile. */
    synchronized void ifFenced(GlobalStateSync.Task task) throws IOException, InterruptedException {
        if (isFenced) {
            task.run();
        }
    }

    /** These groups have no shard that this one serves too, or are not waited for. */
    synchronized void settle(List<Integer> groups) throws IOException, InterruptedException {
        if (isFenced) {
            settled.addAll(groups);
            update();
        }
    }

    /** Stores the record when the placements are current, and then ends the fence. */
    synchronized void update() throws IOException, InterruptedException {
        List<Integer> others = otherGroups.get();
        if (isCurrent() || others.isEmpty()) {
            fence(false);
        } else if (node.role() == ReplicationRole.PRIMARY && (!isFenced || settled.containsAll(others))) {
            writer.storeRecord(RECORD, raft.id());
            fence(false);
        }
        node.groups().setLeaderFenced(!others.isEmpty() && node.records().get(RECORD) != null && !isCurrent());
    }

    private boolean isCurrent() {
        SystemRecordState record = node.records().get(RECORD);
        return record != null && record.value().equals(Bytes.utf8(raft.id()));
    }

    private void fence(boolean fenced) {
        for (int shard = 0; fenced != isFenced && shard < HashSlots.SHARDS; shard++) {
            node.engine().fence(shard, fenced);
        }
        isFenced = fenced;
    }
}
