package io.synap.server.data.topic;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.SharedTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates, alters, deletes and publishes to Kafka-style topics, for all transports. Each partition is a room (a stream), stored
 * in the shard of its own name. A topic that spans several shard groups is called shared, and is changed by
 * the {@link SharedTopicCoordinator} instead. Confined to its accessor's thread.
 *
 * <p>A command that throws {@link SynapException} has changed nothing. The caller first checks that the log has
 * capacity, see {@link #bytesMax}.
 */
public final class TopicService {
    /** Maximum size of an operation without its names. */
    private static final int OPERATION_BYTES_MAX = 128;

    private static final int OFFSET_BYTES = 12;
    private static final int DELETE_ATTEMPTS_MAX = 8;

    private final ShardAccessor access;
    private final TopicLimits limits;
    private final TopicShardLookup shards;
    private final ExclusiveGroupService groups;
    private final OperationBatch batch = new OperationBatch();
    private final List<Bytes> batchRooms = new ArrayList<>();
    private LongConsumer appendListener = operation -> {};

    public TopicService(ShardAccessor access, TopicLimits limits) {
        this.access = access;
        this.limits = limits;
        this.shards = new TopicShardLookup(access);
        this.groups = new ExclusiveGroupService(access, limits, shards);
    }

    /** Sets a listener that receives each applied append in encoded form, valid during the call. */
    public TopicService onAppended(LongConsumer listener) {
        appendListener = listener;
        return this;
    }

    /**
     * Enables fetching partition statistics from other shard groups. Without this call, such reads fail with
     * CROSS_SLOT.
     */
    public TopicService withSharedTopicClient(SharedTopicClient client) {
        shards.readRemoteWith(client::stats);
        return this;
    }

    /** Like {@link #withSharedTopicClient}, for a thread that does not run a command handler. */
    TopicService withRemoteStats(Function<List<Bytes>, RemotePartitionStats> reader) {
        shards.readRemoteWith(reader);
        return this;
    }

    public ShardAccessor access() {
        return access;
    }

    public TopicLimits limits() {
        return limits;
    }

    public ExclusiveGroupService consumerGroups() {
        return groups;
    }

    /**
     * Returns an upper bound for the log size of a command: a fixed allowance, plus one operation, name and offset for
     * each of {@code count} items.
     */
    public static long bytesMax(int count) {
        return 4L * OPERATION_BYTES_MAX
                + 3L * TopicLimits.NAME_BYTES_MAX
                + (long) count * (OPERATION_BYTES_MAX + TopicLimits.NAME_BYTES_MAX + OFFSET_BYTES);
    }

    /**
     * Creates a topic and the rooms of its partitions atomically, in this shard group.
     *
     * @throws SynapException TOPIC_EXISTS; ROOM_EXISTS when a partition's room exists; LIMIT_REACHED,
     *     INVALID_ARGUMENT, OUT_OF_MEMORY
     */
    public void createTopic(Bytes topic, int partitions, Settings settings) {
        validateNameAndPartitionCount(topic, partitions);
        if (shards.topic(topic) == null) {
            RetainedHeapLimit.check();
            ensureRoomCapacity(partitions);
        }
        access.requireCanLogWrite();
        batch.clear();
        batch.add(new TopicOperation.CreateTopic(topic, partitions));
        long shardMask = shards.shardBit(topic);
        for (int partition = 0; partition < partitions; partition++) {
            Bytes room = partitionRoom(topic, partition);
            batch.add(new StreamOperation.Configure(room, Mode.CREATE, settings));
            shardMask |= shards.shardBit(room);
        }
        access.requireShardsServed(shardMask);
        access.batches().admit(batch);
        access.begin(shardMask);
        try {
            if (shards.lockedTopic(topic) != null) {
                throw new SynapException(ErrorCode.TOPIC_EXISTS);
            }
            for (int partition = 0; partition < partitions; partition++) {
                Bytes room = partitionRoom(topic, partition);
                if (shards.lockedRoom(room) != null) {
                    throw roomExistsError(room);
                }
            }
            ensureNotSharedAndDropStaleCopy(topic);
            access.batches().applyLocked(batch);
        } finally {
            access.commit();
        }
    }

    /**
     * Adds partitions to a topic that is not shared and changes the settings of all partitions, atomically. Its consumer
     * groups rebalance.
     *
     * @throws SynapException TOPIC_NOT_FOUND, ROOM_EXISTS, LIMIT_REACHED, INVALID_ARGUMENT, OUT_OF_MEMORY
     */
    public void alterTopic(TopicState topic, TopicAlteration alteration) {
        Bytes name = topic.name();
        List<Bytes> rooms = partitionRooms(name, alteration.partitionsAfter(topic.partitions()));
        access.requireCanLogWrite();
        admitPartitions(rooms.subList(topic.partitions(), rooms.size()), alteration.changes());
        long shardMask = access.batches().lockServed();
        try {
            batch.clear();
            ensureNotSharedAndDropStaleCopy(name);
            // Another request may have altered the topic before the shards were locked.
            addAlteration(requireTopic(name), alteration, shardMask);
            access.batches().applyLocked(batch);
        } finally {
            access.commit();
        }
    }

    private void addAlteration(TopicState topic, TopicAlteration alteration, long shardMask) {
        List<Bytes> rooms = partitionRooms(topic.name(), alteration.partitionsAfter(topic.partitions()));
        for (Bytes room : rooms.subList(0, topic.partitions())) {
            batch.add(shards.lockedSettingsChange(room, alteration.changes()));
        }
        if (rooms.size() == topic.partitions()) {
            return;
        }
        Settings settings = alteration.initialSettings(allPartitionStats(topic));
        for (Bytes room : rooms.subList(topic.partitions(), rooms.size())) {
            if (shards.lockedRoom(room) != null) {
                throw roomExistsError(room);
            }
            batch.add(new StreamOperation.Configure(room, Mode.CREATE, settings));
        }
        batch.add(new TopicOperation.GrowTopic(topic.name(), rooms.size()));
        lockedConsumerGroupsOf(shardMask, Source.TOPIC, topic.name(), Set.of())
                .forEach(group -> batch.add(new TopicOperation.GrowGroup(group, rooms.size())));
    }

    /** Checks that the names of these partitions are free, and that they pass admission control. */
    void admitPartitions(Collection<Bytes> rooms, Settings settings) {
        if (rooms.isEmpty()) {
            return;
        }
        batch.clear();
        for (Bytes room : rooms) {
            if (shards.roomStats(room) != null) {
                throw roomExistsError(room);
            }
            batch.add(new StreamOperation.Configure(room, Mode.CREATE, settings));
        }
        RetainedHeapLimit.check();
        ensureRoomCapacity(rooms.size());
        access.batches().admit(batch);
    }

    /** Returns the partition count that clients see, without a lock; 0 if this shard group does not know the topic. */
    public int partitionCount(Bytes topic) {
        return shards.partitionCount(topic);
    }

    /**
     * Validates the arguments of a topic creation.
     *
     * @throws SynapException INVALID_ARGUMENT if no topic can have this name or this number of partitions
     */
    public void validateNameAndPartitionCount(Bytes topic, int partitions) {
        TopicShardLookup.checkName(topic, "a topic's name");
        if (partitions < 1 || partitions > limits.partitionsMax()) {
            throw TopicShardLookup.invalid(
                    "a topic has 1 to " + limits.partitionsMax() + " partitions (limits.partitions_max)");
        }
    }

    private void ensureRoomCapacity(int added) {
        if (shards.count(shard -> shard.streams().roomCount()) + added > limits.roomsMax()) {
            throw LimitHitCounter.ROOMS.recordRefusal(new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "there would be more than " + limits.roomsMax() + " rooms (limits.rooms_max)"));
        }
    }

    private static SynapException roomExistsError(Bytes room) {
        return new SynapException(ErrorCode.ROOM_EXISTS, "the room '" + room + "' exists");
    }

    /**
     * Throws if the topic has become shared since the command began; called under the shard locks. A standalone server
     * can have leftover shared-topic metadata from a former cluster, whose removal is added to the batch.
     */
    private void ensureNotSharedAndDropStaleCopy(Bytes topic) {
        if (TopicShardLookup.shared(access.groups(), topic) != null) {
            throw new SynapException(ErrorCode.SHARD_MOVING);
        }
        if (access.groups().sharedTopics().find(topic) != null) {
            batch.add(SharedTopicCopyStore.removal(topic));
        }
    }

    /**
     * Deletes a topic, its partitions with their events, and the groups that read it atomically. It must not be shared.
     *
     * @throws SynapException TOPIC_NOT_FOUND
     */
    public void deleteTopic(Bytes topic) {
        if (!deleteWithConsumerGroups(Source.TOPIC, topic)) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
    }

    /**
     * Deletes a room with its events and the exclusive groups that read it atomically. If it is a partition of a topic, the
     * committed offsets of the topic's groups are reset, so that they read a later room of this name from its first event.
     *
     * @return false when the room does not exist
     * @throws SynapException NO_PERMISSION if only the server writes to the room; CROSS_SLOT for a partition whose topic
     *     can have groups in other shard groups
     */
    public boolean deleteRoom(Bytes room) {
        access.requireUnreservedRoom(room);
        return deleteWithConsumerGroups(Source.ROOM, room);
    }

    /**
     * Deletes a topic or room with its consumer groups, optimistically. A group is stored in the shard of its own name,
     * not of its source. The method therefore collects the groups shard by shard, then locks all shards, and retries if
     * the groups have changed.
     */
    private boolean deleteWithConsumerGroups(Source kind, Bytes source) {
        access.requireCanLogWrite();
        access.requireShardsServed(shards.shardBit(source));
        for (int attempt = 0; attempt < DELETE_ATTEMPTS_MAX; attempt++) {
            Set<Bytes> rooms = kind == Source.ROOM ? Set.of(source) : partitionRoomSet(requireTopic(source));
            List<Bytes> groups = consumerGroupsOf(kind, source, rooms);
            batch.clear();
            if (kind == Source.TOPIC) {
                batch.add(new TopicOperation.DeleteTopic(source));
            }
            // A partition's room may have been deleted before; then this operation has no effect.
            rooms.forEach(room -> batch.add(new StreamOperation.Delete(room)));
            groups.forEach(group -> batch.add(new TopicOperation.DeleteGroup(group)));
            switch (lockAndDeleteIfUnchanged(kind, source, rooms, groups)) {
                case DONE -> {
                    return true;
                }
                case ABSENT -> {
                    return false;
                }
                case CHANGED -> {}
            }
        }
        throw new SynapException(
                ErrorCode.OVERLOADED, "the consumer groups of this topic or room keep changing; retry later");
    }

    private enum DeleteResult {
        DONE,
        ABSENT,
        /** The groups or partitions have changed. */
        CHANGED
    }

    /**
     * Locks all served shards, and applies the prepared batch if the partitions and consumer groups are still those
     * given.
     */
    private DeleteResult lockAndDeleteIfUnchanged(Source kind, Bytes source, Set<Bytes> rooms, List<Bytes> groups) {
        long shardMask = access.batches().lockServed();
        try {
            if (kind == Source.ROOM && shards.lockedRoom(source) == null) {
                return DeleteResult.ABSENT;
            }
            if (kind == Source.TOPIC) {
                ensureNotSharedAndDropStaleCopy(source);
                TopicState topic = shards.lockedTopic(source);
                if (topic == null) {
                    return DeleteResult.ABSENT;
                }
                if (topic.partitions() != rooms.size()) {
                    return DeleteResult.CHANGED;
                }
            }
            if (!lockedConsumerGroupsOf(shardMask, kind, source, rooms).equals(groups)) {
                return DeleteResult.CHANGED;
            }
            if (kind == Source.ROOM) {
                addOffsetResets(source, shardMask);
            }
            access.batches().applyLocked(batch);
            return DeleteResult.DONE;
        } finally {
            access.commit();
        }
    }

    /**
     * Adds operations that reset this partition's committed offset in the topic's consumer groups in the locked shards.
     * A reset also rejects later commits of offsets that members read before it.
     */
    private void addOffsetResets(Bytes room, long shardMask) {
        int partition = TopicPartitioner.partitionOfRoom(room.toArray());
        if (partition < 0) {
            return;
        }
        Bytes topic = Bytes.of(TopicPartitioner.topicOfRoom(room.toArray()));
        SharedTopic shared = access.groups().sharedTopics().find(topic);
        // A mask of -1 is all shards. With fewer, offsets in other shard groups could not be reset atomically.
        if (shared != null && partition < shared.partitions() && shardMask != -1L) {
            throw new SynapException(
                    ErrorCode.CROSS_SLOT,
                    "other shard groups can have committed offsets of this partition; trim it, or delete its topic");
        }
        for (long remaining = shardMask; remaining != 0; remaining &= remaining - 1) {
            for (Bytes name : access.shard(Long.numberOfTrailingZeros(remaining))
                    .topics()
                    .groupsConsuming(Source.TOPIC, Set.of(topic))) {
                ExclusiveGroupState group = shards.lockedGroup(name);
                // A group needs the reset if it has committed progress, or has members that could still commit.
                if (group != null
                        && partition < group.partitions()
                        && (group.committed().get(partition) > 0
                                || !group.members().isEmpty())) {
                    batch.add(new TopicOperation.ResetOffsets(name, List.of(new PartitionOffset(partition, 0))));
                }
            }
        }
    }

    private static Set<Bytes> partitionRoomSet(TopicState topic) {
        return new LinkedHashSet<>(partitionRooms(topic.name(), topic.partitions()));
    }

    static List<Bytes> partitionRooms(Bytes topic, int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> partitionRoom(topic, partition))
                .toList();
    }

    /** The groups that read the topic or any of the rooms. */
    List<Bytes> consumerGroupsOf(Source kind, Bytes source, Set<Bytes> rooms) {
        List<Bytes> groups = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = access.openShardOrPlaceholder(index);
            try {
                addConsumerGroups(shard, kind, source, rooms, groups);
            } finally {
                access.close();
            }
        }
        return groups;
    }

    /** Like {@link #consumerGroupsOf}, for shards that the caller has locked. */
    List<Bytes> lockedConsumerGroupsOf(long shardMask, Source kind, Bytes source, Set<Bytes> rooms) {
        List<Bytes> groups = new ArrayList<>();
        for (long remaining = shardMask; remaining != 0; remaining &= remaining - 1) {
            addConsumerGroups(access.shard(Long.numberOfTrailingZeros(remaining)), kind, source, rooms, groups);
        }
        return groups;
    }

    private static void addConsumerGroups(
            Shard shard, Source kind, Bytes source, Set<Bytes> rooms, List<Bytes> target) {
        if (kind == Source.TOPIC) {
            target.addAll(shard.topics().groupsConsuming(Source.TOPIC, Set.of(source)));
        }
        target.addAll(shard.topics().groupsConsuming(Source.ROOM, rooms));
    }

    /** The number of exclusive groups that read a room or its topic; for {@link #bytesMax}. */
    public int roomConsumerGroupCount(Bytes room) {
        int count = consumerGroupsOf(Source.ROOM, room, Set.of(room)).size();
        return TopicPartitioner.partitionOfRoom(room.toArray()) < 0
                ? count
                : count
                        + consumerGroupsOf(
                                        Source.TOPIC, Bytes.of(TopicPartitioner.topicOfRoom(room.toArray())), Set.of())
                                .size();
    }

    /** The number of rooms and groups in a topic's deletion; for {@link #bytesMax}. */
    public int deletionOperationCount(Bytes topic) {
        TopicState state = requireTopic(topic);
        Set<Bytes> rooms = partitionRoomSet(state);
        return rooms.size() + consumerGroupsOf(Source.TOPIC, topic, rooms).size();
    }

    /**
     * Returns the topic, or null. Every shard group can find a shared topic; only the group that serves its name can
     * find an unshared topic.
     */
    public @Nullable TopicState findTopicByName(Bytes topic) {
        SharedTopic shared = shards.authoritativeCopy(topic);
        return shared == null ? shards.topic(topic) : shared.visible();
    }

    /**
     * Returns an existing topic.
     *
     * @throws SynapException TOPIC_NOT_FOUND
     */
    public TopicState requireTopic(Bytes topic) {
        TopicState state = findTopicByName(topic);
        if (state == null) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        return state;
    }

    /**
     * Returns a page of the topic names that the filter accepts, in unsigned byte order.
     *
     * @param after the last name of the previous page; null for the first page
     */
    public List<Bytes> topicNames(@Nullable Bytes after, int limit, Predicate<byte[]> filter) {
        byte[] last = after == null ? null : after.toArray();
        return shards.names(shard -> shard.topics().topicNames(last, limit, filter), limit);
    }

    /**
     * Returns the statistics of a partition.
     *
     * @throws SynapException TOPIC_NOT_FOUND; PARTITION_NOT_FOUND, also when the partition's room was deleted
     */
    public PartitionStats partitionStats(Bytes topic, int partition) {
        return partitionStats(requireTopic(topic), partition);
    }

    /**
     * Returns the statistics of a partition.
     *
     * @throws SynapException PARTITION_NOT_FOUND, also when the partition's room was deleted
     */
    public PartitionStats partitionStats(TopicState topic, int partition) {
        if (partition < 0 || partition >= topic.partitions()) {
            throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
        }
        return shards.partition(partitionRoom(topic.name(), partition));
    }

    /** Starts a batch of appends for {@link #publish}. */
    public void beginPublish() {
        batch.clear();
        batchRooms.clear();
    }

    /**
     * Adds a copy of an encoded append to the batch. A batch has at most one append per partition.
     *
     * @param appendAddress the native address of the operation
     * @return the append's index in the result of {@link #publish}
     */
    public int addAppend(Bytes room, long appendAddress) {
        batch.add(appendAddress);
        batchRooms.add(room);
        return batchRooms.size() - 1;
    }

    /** Maximum size of the batch in the log. */
    public long batchLogBytesMax() {
        return batch.bytes() + (long) OPERATION_BYTES_MAX * batch.count();
    }

    /**
     * Executes the batch atomically.
     *
     * @return for each append the offset of its first event; the next events have consecutive offsets
     * @throws SynapException PARTITION_NOT_FOUND when a room was deleted; EVENT_ID_ZERO, EVENT_ID_TOO_SMALL,
     *     EVENT_IDS_EXHAUSTED, CROSS_SLOT, OUT_OF_MEMORY
     */
    public long[] publish() {
        admitPublish();
        return applyPublish();
    }

    /** The shards of the batch's partitions; bit i is shard i. */
    long publishShards() {
        long shardMask = 0;
        for (Bytes room : batchRooms) {
            shardMask |= shards.shardBit(room);
        }
        return shardMask;
    }

    boolean spansGroups(long shardMask) {
        return !access.groups().servesAll() && !access.groups().isInOneGroup(shardMask);
    }

    /** The first half of {@link #publish}. It can evict keys, so no shard may be locked. */
    void admitPublish() {
        access.requireCanLogWrite();
        long shardMask = publishShards();
        if (spansGroups(shardMask)) {
            throw new SynapException(
                    ErrorCode.CROSS_SLOT,
                    "a batch is atomic, and these events belong to partitions in different shard groups; send one"
                            + " batch for each key or partition");
        }
        access.requireShardsServed(shardMask);
        access.batches().admit(batch);
    }

    /** The second half of {@link #publish}. */
    long[] applyPublish() {
        long[] offsets = new long[batchRooms.size()];
        access.begin(publishShards());
        try {
            for (int i = 0; i < offsets.length; i++) {
                StreamRoom room = shards.lockedRoom(batchRooms.get(i));
                if (room == null) {
                    throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
                }
                shards.ensureAccepts(batchRooms.get(i), batch.operation(i));
                offsets[i] = room.appendOffset();
            }
            access.batches().applyLocked(batch);
        } finally {
            access.commit();
        }
        for (int i = 0; i < offsets.length; i++) {
            access.onCommitOfOperation(appendListener, batch.operation(i));
        }
        return offsets;
    }

    /**
     * Returns the statistics of all partitions, local or remote. An element is null if the partition's room was
     * deleted.
     */
    public List<@Nullable PartitionStats> allPartitionStats(TopicState topic) {
        return shards.rooms(partitionRooms(topic.name(), topic.partitions()));
    }

    /** Returns the statistics of a local room; null if it does not exist. */
    public @Nullable PartitionStats findLocalRoomStats(Bytes room) {
        return shards.roomStats(room);
    }

    /** The room of a topic's partition. */
    public static Bytes partitionRoom(Bytes topic, int partition) {
        return Bytes.of(TopicPartitioner.roomOf(topic.toArray(), partition));
    }
}
