package io.synap.server.data.topic;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopicTable;
import io.synap.server.data.topic.TopicRpcs.TopicCopiesResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Stores this shard group's copy of the metadata of shared topics, which are those that span several shard groups. It
 * runs on the group's leader, and receives its updates from the {@link SharedTopicCoordinator} in group 1. Thread-safe;
 * must not be called on an event loop.
 *
 * <p>Each update is a compare-and-set on the version, so a delayed update, or an update from a former leader of group
 * 1, changes nothing.
 */
final class SharedTopicCopyStore {

    private static final int TOMBSTONES_MAX = 4096;

    private static final int OVERHEAD_BYTES = 512;

    /** The copies of a group at one version. */
    record Copies(long version, Map<Bytes, SharedTopic> topics) {
        static Copies of(TopicCopiesResponse response) {
            Map<Bytes, SharedTopic> topics = new HashMap<>();
            response.topics().forEach(topic -> topics.put(topic.name(), topic));
            return new Copies(response.version(), topics);
        }
    }

    private final ShardGroupRpcClient rpcClient;
    private final DataNode node;

    // Guarded by this.
    private final OperationBatch batch = new OperationBatch();
    private @Nullable ShardAccessor access;

    SharedTopicCopyStore(ShardGroupRpcClient rpcClient) {
        this.rpcClient = rpcClient;
        this.node = rpcClient.node();
    }

    void registerRpcHandlers() {
        rpcClient.registerHandler(TopicRpcs.LIST_COPIES, _ -> {
            Copies copies = copies();
            List<Long> tombstones = List.copyOf(tombstones());
            rpcClient.awaitCommitted();
            return new TopicCopiesResponse(
                    copies.version(), List.copyOf(copies.topics().values()), tombstones);
        });
        rpcClient.registerHandler(
                TopicRpcs.UPDATE_COPIES,
                request -> update(request.expectedVersion(), request.written(), request.removed()));
    }

    /** Whether the group has ever had a shared topic. */
    boolean isUsed() {
        return version() != 0;
    }

    long version() {
        SystemRecordState record = node.records().get(SharedTopicTable.VERSION_RECORD);
        return record == null ? 0 : record.version();
    }

    /** The {@linkplain SharedTopic#tombstone tombstones} of the last topics whose deletion this group has completed. */
    SequencedSet<Long> tombstones() {
        SequencedSet<Long> ids = new LinkedHashSet<>();
        for (ByteBuffer rest = ByteBuffer.wrap(encodedTombstones()); rest.hasRemaining(); ) {
            ids.add(rest.getLong());
        }
        return ids;
    }

    private byte[] encodedTombstones() {
        SystemRecordState record = node.records().get(SharedTopicTable.VERSION_RECORD);
        return record == null ? new byte[0] : record.value().toArray();
    }

    /**
     * Encodes the stored tombstones plus those of the removed topics that were being deleted, keeping the most recent
     * {@link #TOMBSTONES_MAX}.
     */
    private Bytes tombstonesAfter(List<Bytes> removed) {
        SequencedSet<Long> ids = tombstones();
        for (Bytes name : removed) {
            SharedTopic copy = node.groups().sharedTopics().find(name);
            if (copy != null && copy.state() == SharedTopic.State.DELETING) {
                ids.add(copy.tombstone());
            }
        }
        while (ids.size() > TOMBSTONES_MAX) {
            var _ = ids.removeFirst();
        }
        ByteBuffer encoded = ByteBuffer.allocate(Long.BYTES * ids.size());
        ids.forEach(encoded::putLong);
        return Bytes.of(encoded.array());
    }

    private synchronized Copies copies() {
        return new Copies(version(), node.groups().sharedTopics().all());
    }

    /**
     * Writes and removes copies, waits for the commit, and returns the resulting version.
     *
     * @throws SynapException VERSION_MISMATCH; then nothing has changed
     */
    long update(long expectedVersion, List<SharedTopic> written, List<Bytes> removed)
            throws IOException, InterruptedException {
        long version = execute(expectedVersion, written, removed);
        rpcClient.awaitCommitted();
        return version;
    }

    private synchronized long execute(long expectedVersion, List<SharedTopic> written, List<Bytes> removed)
            throws IOException, InterruptedException {
        batch.clear();
        // The compare-and-set comes first, so a version mismatch prevents all other writes.
        batch.add(new SystemRecordOperation.Put(
                Bytes.utf8(SharedTopicTable.VERSION_RECORD), tombstonesAfter(removed), expectedVersion));
        for (SharedTopic topic : written) {
            batch.add(new SystemRecordOperation.Put(
                    SharedTopicTable.recordNameOf(topic.name()),
                    Bytes.of(TopicRpcs.TOPIC.encode(topic)),
                    SystemRecordOperation.ANY_VERSION));
        }
        removed.forEach(topic -> batch.add(removal(topic)));
        ShardAccessor accessor = access == null ? node.newAccessor() : access;
        access = accessor;
        accessor.refreshClockAndBudget();
        try {
            for (int i = 0; i < batch.count(); i++) {
                accessor.awaitLogSpace(EncodedOperation.length(batch.operation(i)) + (long) OVERHEAD_BYTES);
                ErrorCode rejection = accessor.write(batch.operation(i), ShardAccessor.noSink())
                        .rejection();
                if (rejection != null) {
                    throw new SynapException(rejection);
                }
            }
        } finally {
            accessor.endBatch();
        }
        return version();
    }

    /** The operation that removes a topic's copy. */
    static SystemRecordOperation removal(Bytes topic) {
        return new SystemRecordOperation.Remove(
                SharedTopicTable.recordNameOf(topic), SystemRecordOperation.ANY_VERSION);
    }
}
