package io.synap.server.data.topic;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.SharedTopic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the requests of the {@link SharedTopicCoordinator} in one shard group. A shared topic spans several shard
 * groups. Its parts are its metadata, its partitions (one room, or stream, each) and its consumer groups. An instance
 * creates, alters or deletes the parts in a given set of shards. Confined to the thread of its accessor, which can block.
 *
 * <p>It acts only on a request that equals this group's copy of the topic's state, so a delayed request changes
 * nothing.
 */
final class TopicPartExecutor {

    private static final Logger LOG = LoggerFactory.getLogger(TopicPartExecutor.class);

    private final ShardAccessor access;
    private final TopicService topics;
    private final TopicShardLookup lookup;
    private final OperationBatch batch = new OperationBatch();

    /** Bit i is shard i. */
    private final long shardMask;

    private TopicPartExecutor(ShardAccessor access, TopicLimits limits, long shardMask) {
        this.access = access;
        this.topics = new TopicService(access, limits);
        this.lookup = new TopicShardLookup(access);
        this.shardMask = shardMask;
    }

    static void registerRpcHandlers(ShardGroupRpcClient rpcClient, TopicLimits limits, SharedTopicCopyStore copies) {
        rpcClient.registerShardHandler(
                TopicRpcs.FIND, (access, _, name) -> new TopicShardLookup(access).topic(name) != null);
        rpcClient.registerShardHandler(TopicRpcs.CHECK, (access, shardMask, topic) -> {
            TopicPartExecutor executor = new TopicPartExecutor(access, limits, shardMask);
            if (topic.state() == SharedTopic.State.ALTERING) {
                executor.checkAlteration(topic);
            } else {
                executor.checkCreation(topic);
            }
            return NoBody.INSTANCE;
        });
        rpcClient.registerShardHandler(
                TopicRpcs.CHANGE_PARTS,
                (access, shardMask, pending) ->
                        new TopicPartExecutor(access, limits, shardMask).handleExecute(pending, copies.tombstones()));
    }

    /** Returns whether the topic exists, according to the shard group that serves its name. */
    static boolean exists(ScatterGather.Shards groups, Bytes topic) throws IOException, InterruptedException {
        return groups.query(TopicRpcs.FIND, 1L << HashSlots.shardOf(topic.toArray()), topic)
                .getFirst();
    }

    /**
     * Completes the changes of these topics in all shards, and creates the missing parts of active ones. Returns the
     * metadata of those that exist afterwards.
     */
    static Map<Bytes, TopicState> execute(ScatterGather groups, List<SharedTopic> pending)
            throws IOException, InterruptedException {
        Map<Bytes, TopicState> stored = new HashMap<>();
        // The mask -1 selects all shards.
        for (List<TopicState> response : groups.gather(TopicRpcs.CHANGE_PARTS, -1L, () -> pending)) {
            response.forEach(topic -> stored.put(topic.name(), topic));
        }
        return stored;
    }

    private List<TopicState> handleExecute(List<SharedTopic> pending, Set<Long> tombstones)
            throws InterruptedException {
        List<TopicState> existing = new ArrayList<>();
        for (SharedTopic topic : pending) {
            switch (topic.state()) {
                case CREATING -> create(topic);
                case ALTERING -> alter(topic);
                case DELETING -> {
                    // The coordinator repeats a deletion after a shard group was restored from a backup. A group with
                    // the tombstone has already deleted its parts and skips it, because the room names may have been
                    // reused.
                    if (!tombstones.contains(topic.tombstone())) {
                        delete(topic);
                    }
                }
                // A local topic that is being converted to a shared one already has all its parts.
                case SHARING -> ensureCurrent(topic);
                case ACTIVE -> repair(topic);
            }
            TopicState stored = isInShards(topic.name()) ? lookup.topic(topic.name()) : null;
            if (stored != null) {
                existing.add(stored);
            }
        }
        return existing;
    }

    /**
     * Validates a creation: the names must be free, and the partitions must pass admission control.
     */
    private void checkCreation(SharedTopic topic) {
        if (isInShards(topic.name()) && lookup.topic(topic.name()) != null) {
            throw new SynapException(ErrorCode.TOPIC_EXISTS);
        }
        RetainedHeapLimit.check();
        access.requireCanLogWrite();
        topics.admitPartitions(localPartitionRooms(topic), topic.settings());
    }

    /** Validates an alteration: the added partitions as in a creation, and the settings of the others. */
    private void checkAlteration(SharedTopic topic) {
        Set<Bytes> existing = localPartitionRooms(topic.name(), topic.revision().previousPartitions());
        Set<Bytes> added = localPartitionRooms(topic);
        added.removeAll(existing);
        access.requireCanLogWrite();
        topics.admitPartitions(added, topic.settings());
        access.begin(shardMask);
        try {
            for (Bytes room : existing) {
                var _ = lookup.lockedSettingsChange(room, topic.revision().changes());
            }
        } finally {
            access.commit();
        }
    }

    /** Creates the added partitions, and changes the settings of the others. */
    private void alter(SharedTopic topic) throws InterruptedException {
        create(topic);
        Set<Bytes> rooms = localPartitionRooms(topic.name(), topic.revision().previousPartitions());
        applyChange(
                topic,
                rooms.size(),
                () -> rooms.forEach(
                        room -> addSettingsChange(room, topic.revision().changes())));
    }

    private void addSettingsChange(Bytes room, Settings changes) {
        try {
            batch.add(lookup.lockedSettingsChange(room, changes));
        } catch (SynapException e) {
            if (e.code().retryIsSafe()) {
                throw e;
            }
            // The room was configured or sealed after the check. The alteration cannot be rolled back, and must end.
            LOG.warn("the partition '{}' keeps its settings: {}", room, e.getMessage());
        }
    }

    /** Extends the consumer groups. It runs once every shard group shows the partitions that their members will read. */
    private void growConsumerGroups(SharedTopic topic) throws InterruptedException {
        Predicate<Bytes> lacksPartitions = name -> {
            ExclusiveGroupState group = isInShards(name) ? lookup.group(name) : null;
            return group != null && group.partitions() < topic.partitions();
        };
        List<Bytes> groups = topics.consumerGroupsOf(Source.TOPIC, topic.name(), Set.of());
        if (groups.stream().anyMatch(lacksPartitions)) {
            applyChange(
                    topic,
                    groups.size(),
                    () -> topics.lockedConsumerGroupsOf(shardMask, Source.TOPIC, topic.name(), Set.of()).stream()
                            .filter(lacksPartitions)
                            .forEach(group -> batch.add(new TopicOperation.GrowGroup(group, topic.partitions()))));
        }
    }

    /**
     * Creates the missing parts. If a client has created a room with a partition's name since the check, that room
     * becomes the partition.
     */
    private void create(SharedTopic topic) throws InterruptedException {
        Set<Bytes> rooms = localPartitionRooms(topic);
        applyChange(topic, rooms.size(), () -> {
            if (isInShards(topic.name()) && lookup.lockedTopic(topic.name()) == null) {
                batch.add(new TopicOperation.CreateTopic(topic.name(), topic.partitions()));
            } else if (hasOutdatedMetadata(topic)) {
                batch.add(new TopicOperation.GrowTopic(topic.name(), topic.partitions()));
            }
            rooms.stream()
                    .filter(room -> lookup.lockedRoom(room) == null)
                    .forEach(room -> batch.add(new StreamOperation.Configure(room, Mode.CREATE, topic.settings())));
        });
    }

    /** Recreates the missing parts of an active topic. Locks all shards only if a part is missing. */
    private void repair(SharedTopic topic) throws InterruptedException {
        ensureCurrent(topic);
        if (hasOutdatedMetadata(topic)
                || localPartitionRooms(topic).stream().anyMatch(room -> lookup.roomStats(room) == null)) {
            create(topic);
        }
        if (topic.wasAltered()) {
            growConsumerGroups(topic);
        }
    }

    /** Whether the topic's metadata belongs to these shards, and is missing or lacks added partitions. */
    private boolean hasOutdatedMetadata(SharedTopic topic) {
        if (!isInShards(topic.name())) {
            return false;
        }
        TopicState stored = lookup.topic(topic.name());
        return stored == null || (topic.wasAltered() && stored.partitions() < topic.partitions());
    }

    /**
     * Whether a newer topic has the same name. After the coordinator's group was restored from a backup, it can repeat
     * an old deletion, which must not remove the newer topic.
     */
    private boolean isReplaced(SharedTopic topic) {
        TopicState stored = isInShards(topic.name()) ? lookup.lockedTopic(topic.name()) : null;
        return stored != null && topic.createdMillis() != 0 && stored.createdMillis() > topic.createdMillis();
    }

    private void delete(SharedTopic topic) throws InterruptedException {
        Set<Bytes> rooms = localPartitionRooms(topic);
        applyChange(
                topic,
                rooms.size()
                        + topics.consumerGroupsOf(Source.TOPIC, topic.name(), rooms)
                                .size(),
                () -> {
                    if (isReplaced(topic)) {
                        return;
                    }
                    if (isInShards(topic.name()) && lookup.lockedTopic(topic.name()) != null) {
                        batch.add(new TopicOperation.DeleteTopic(topic.name()));
                    }
                    rooms.stream()
                            .filter(room -> lookup.lockedRoom(room) != null)
                            .forEach(room -> batch.add(new StreamOperation.Delete(room)));
                    topics.lockedConsumerGroupsOf(shardMask, Source.TOPIC, topic.name(), rooms)
                            .forEach(group -> batch.add(new TopicOperation.DeleteGroup(group)));
                });
    }

    /**
     * Locks the shards, and builds and applies one batch.
     *
     * @param operations adds up to about {@code count} operations to the batch, while the shards are locked
     */
    private void applyChange(SharedTopic topic, int count, Runnable operations) throws InterruptedException {
        access.awaitLogSpace(TopicService.bytesMax(count));
        access.requireCanLogWrite();
        access.begin(shardMask);
        try {
            ensureCurrent(topic);
            batch.clear();
            operations.run();
            if (batch.count() > 0) {
                access.batches().applyLocked(batch);
            }
        } finally {
            access.commit();
        }
    }

    private void ensureCurrent(SharedTopic topic) {
        if (!topic.equals(access.groups().sharedTopics().find(topic.name()))) {
            throw new SynapException(
                    ErrorCode.LEADER_LOST,
                    "group " + access.groups().ownGroup() + " has another state of the topic '" + topic.name() + "'");
        }
    }

    private Set<Bytes> localPartitionRooms(SharedTopic topic) {
        return localPartitionRooms(topic.name(), topic.partitions());
    }

    private Set<Bytes> localPartitionRooms(Bytes topic, int partitions) {
        Set<Bytes> rooms = new LinkedHashSet<>(TopicService.partitionRooms(topic, partitions));
        rooms.removeIf(room -> !isInShards(room));
        return rooms;
    }

    private boolean isInShards(Bytes name) {
        return (shardMask & lookup.shardBit(name)) != 0;
    }
}
