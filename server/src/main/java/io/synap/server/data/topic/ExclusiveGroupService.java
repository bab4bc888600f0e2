package io.synap.server.data.topic;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.data.stream.StreamLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The service for exclusive consumer groups, which work like Kafka's. The members of a group divide the partitions of a
 * topic or a room (a single stream): each partition has one owner, which commits offsets. A shared topic is one that
 * spans several shard groups, each of which has a copy of its metadata. Confined to its accessor's thread. See
 * {@link TopicService} for errors.
 */
public final class ExclusiveGroupService {
    /** The estimated memory of a group for each partition. */
    private static final long PARTITION_BYTES = 16L;

    /** The estimated memory of a group, excluding its names and partitions. */
    private static final int GROUP_BYTES = 256;

    private final ShardAccessor access;
    private final TopicLimits limits;
    private final TopicShardLookup shards;
    private final OperationBatch batch = new OperationBatch();

    ExclusiveGroupService(ShardAccessor access, TopicLimits limits, TopicShardLookup shards) {
        this.access = access;
        this.limits = limits;
        this.shards = shards;
    }

    /**
     * Creates an exclusive group.
     *
     * @param partitions the expected number of partitions; 0 for any; a room has one
     * @throws SynapException GROUP_EXISTS; TOPIC_NOT_FOUND, ROOM_NOT_FOUND;
     *     INVALID_ARGUMENT, LIMIT_REACHED, OUT_OF_MEMORY
     */
    public void create(
            Bytes group,
            Source source,
            Bytes sourceName,
            int partitions,
            Strategy strategy,
            long sessionTimeoutMillis) {
        TopicShardLookup.checkName(group, "a group's name");
        checkSessionTimeout(sessionTimeoutMillis);
        access.requireCanLogWrite();
        boolean isShared = source == Source.TOPIC && shards.authoritativeCopy(sourceName) != null;
        // A shared topic's metadata comes from the local copy, so its shard need not be locked.
        long shardMask = shards.shardBit(group) | (isShared ? 0 : shards.shardBit(sourceName));
        access.requireShardsServed(shardMask);
        // Checked before the limits: applications create their group at each start, and expect GROUP_EXISTS even on a
        // full server.
        if (find(group) != null) {
            throw new SynapException(ErrorCode.GROUP_EXISTS);
        }
        RetainedHeapLimit.check();
        if (shards.count(shard -> shard.topics().groupCount()) >= limits.groupsMax()) {
            throw StreamLimits.tooManyGroups(limits.groupsMax());
        }
        access.admitMessagingGrowth(
                group.length() + sourceName.length() + (long) GROUP_BYTES + PARTITION_BYTES * limits.partitionsMax());
        access.begin(shardMask);
        try {
            if (shards.lockedGroup(group) != null) {
                throw new SynapException(ErrorCode.GROUP_EXISTS);
            }
            int actualPartitions = sourcePartitionCount(source, sourceName, isShared);
            if (partitions != 0 && partitions != actualPartitions) {
                throw TopicShardLookup.invalid("there are " + actualPartitions + " partitions, not " + partitions);
            }
            batch.clear();
            batch.add(new TopicOperation.CreateGroup(
                    group, source, sourceName, actualPartitions, strategy, sessionTimeoutMillis));
            access.batches().applyLocked(batch);
        } finally {
            access.commit();
        }
    }

    /**
     * Returns the source's partition count; the shards are locked. The deletion of a shared topic updates the topic's
     * local copy before it locks the shards, so it cannot miss a group that is being created.
     */
    private int sourcePartitionCount(Source source, Bytes sourceName, boolean wasShared) {
        if (source == Source.ROOM) {
            if (shards.lockedRoom(sourceName) == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            return 1;
        }
        SharedTopic shared = shards.authoritativeCopy(sourceName);
        TopicState topic = null;
        if (shared != null) {
            // The result is null unless the shared topic is active.
            topic = shared.visible();
        } else if (!wasShared) {
            topic = shards.lockedTopic(sourceName);
        }
        if (topic == null) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        return topic.partitions();
    }

    /**
     * Deletes a group with its committed offsets.
     *
     * @throws SynapException GROUP_NOT_FOUND
     */
    public void delete(Bytes group) {
        shards.execute(new TopicOperation.DeleteGroup(group));
    }

    /**
     * Adds a member, or renews the session of an existing member. A cooperative member keeps revoked partitions until
     * it rejoins.
     *
     * @param sessionTimeoutMillis 0 to use the group's timeout
     * @param generation 0 for a cooperative member's first join, afterwards the generation that it follows;
     *     NO_RELEASE of {@link TopicOperation.Join} for a non-cooperative member
     * @return the group's generation
     * @throws SynapException GROUP_NOT_FOUND, LIMIT_REACHED, INVALID_ARGUMENT, OUT_OF_MEMORY
     */
    public long join(Bytes group, Bytes member, long sessionTimeoutMillis, long generation) {
        if (member.length() == 0 || member.length() > TopicLimits.MEMBER_BYTES_MAX) {
            throw TopicShardLookup.invalid("a member's id has 1 to " + TopicLimits.MEMBER_BYTES_MAX + " bytes");
        }
        if (sessionTimeoutMillis != 0) {
            checkSessionTimeout(sessionTimeoutMillis);
        }
        ExclusiveGroupState state = get(group);
        if (state.members().size() >= limits.membersMax() && state.member(member) == null) {
            throw LimitHitCounter.GROUP_MEMBERS.recordRefusal(new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the group has " + limits.membersMax() + " members (limits.group_members_max)"));
        }
        // The first few members of a group are admitted without a check of the heap limit.
        if (state.members().size() >= RetainedHeapLimit.CONSUMERS_MIN && state.member(member) == null) {
            RetainedHeapLimit.check();
        }
        return shards.execute(new TopicOperation.Join(group, member, sessionTimeoutMillis, generation));
    }

    /**
     * Removes a member from a group.
     *
     * @throws SynapException GROUP_NOT_FOUND, MEMBER_NOT_FOUND
     */
    public void leave(Bytes group, Bytes member) {
        shards.execute(new TopicOperation.Leave(group, member));
    }

    /**
     * Renews a member's session.
     *
     * @return the group's generation; when it has changed, the member must request its assignment again
     * @throws SynapException GROUP_NOT_FOUND, MEMBER_NOT_FOUND
     */
    public long heartbeat(Bytes group, Bytes member) {
        return shards.execute(new TopicOperation.Heartbeat(group, member));
    }

    /**
     * Commits the offsets of the next events to read, all or none.
     *
     * @param member the owner of the partitions; empty for a client outside of the group, which can commit while the group has
     *     no members
     * @param generation the generation of the member's assignment
     *
     * @return the generation
     * @throws SynapException GROUP_NOT_FOUND, MEMBER_NOT_FOUND, STALE_GENERATION, PARTITION_NOT_FOUND,
     *     PARTITION_NOT_ASSIGNED; OFFSET_OUT_OF_RANGE for an offset after the partition's end
     */
    public long commitOffsets(Bytes group, Bytes member, long generation, List<PartitionOffset> offsets) {
        ExclusiveGroupState state = get(group);
        List<PartitionOffset> checked = checkOffsets(state, offsets);
        if (member.length() == 0 && !state.members().isEmpty()) {
            throw new SynapException(
                    ErrorCode.MEMBER_NOT_FOUND,
                    "the group has members, so a commit needs a member id and its generation");
        }
        return shards.execute(new TopicOperation.Commit(group, member, generation, checked));
    }

    /**
     * Sets offsets regardless of partition ownership, and starts the next generation, so that commits from earlier
     * generations are rejected.
     *
     * @return the generation
     * @throws SynapException GROUP_NOT_FOUND, PARTITION_NOT_FOUND, OFFSET_OUT_OF_RANGE
     */
    public long resetOffsets(Bytes group, List<PartitionOffset> offsets) {
        return shards.execute(new TopicOperation.ResetOffsets(group, checkOffsets(get(group), offsets)));
    }

    /**
     * Returns the offsets to store. One that a recovery may have lost becomes the partition's end, because a refusal would
     * also block the consumer's commits for its other partitions.
     */
    private List<PartitionOffset> checkOffsets(ExclusiveGroupState group, List<PartitionOffset> offsets) {
        if (offsets.isEmpty()) {
            throw TopicShardLookup.invalid("there are no offsets");
        }
        List<PartitionStats> partitions = requirePartitionStats(
                group, offsets.stream().map(PartitionOffset::partition).toList());
        List<PartitionOffset> checked = new ArrayList<>(offsets);
        for (int i = 0; i < offsets.size(); i++) {
            PartitionOffset requested = offsets.get(i);
            PartitionStats partition = partitions.get(i);
            boolean isBeyondEnd = requested.offset() > partition.nextOffset();
            if (isBeyondEnd && requested.offset() < access.groups().highestIncarnation()) {
                checked.set(i, new PartitionOffset(requested.partition(), partition.nextOffset()));
            } else if (isBeyondEnd || requested.offset() < 0) {
                throw new SynapException(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        "offset " + requested.offset() + " of partition " + requested.partition() + " is not in 0 to "
                                + partition.nextOffset());
            }
        }
        return checked;
    }

    /**
     * Returns a group's current state.
     *
     * @throws SynapException GROUP_NOT_FOUND
     */
    public ExclusiveGroupState get(Bytes group) {
        ExclusiveGroupState state = find(group);
        if (state == null) {
            throw new SynapException(ErrorCode.GROUP_NOT_FOUND);
        }
        return state;
    }

    public @Nullable ExclusiveGroupState find(Bytes group) {
        return shards.group(group);
    }

    /**
     * Returns a page of group names in unsigned byte order.
     *
     * @param after the last name of the previous page; null for the first page
     */
    public List<Bytes> names(@Nullable Bytes after, int limit) {
        return names(after, limit, name -> true);
    }

    /**
     * Like {@link #names(Bytes, int)}, but lists a group only if the filter accepts both its name and the name of its
     * topic or room.
     */
    public List<Bytes> names(@Nullable Bytes after, int limit, Predicate<byte[]> filter) {
        byte[] last = after == null ? null : after.toArray();
        return shards.names(shard -> shard.topics().groupNames(last, limit, filter), limit);
    }

    /**
     * Returns the statistics of the given partitions of the group's source, whether local or remote.
     *
     * @throws SynapException PARTITION_NOT_FOUND, also when a partition's room was deleted
     */
    public List<PartitionStats> requirePartitionStats(ExclusiveGroupState group, List<Integer> partitionIds) {
        List<PartitionStats> partitions = new ArrayList<>(partitionIds.size());
        for (PartitionStats stats : findPartitionStats(group, partitionIds)) {
            if (stats == null) {
                throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
            }
            partitions.add(stats);
        }
        return partitions;
    }

    /** Like {@link #requirePartitionStats}, but the list has null for a partition whose room was deleted. */
    public List<@Nullable PartitionStats> findPartitionStats(ExclusiveGroupState group, List<Integer> partitionIds) {
        List<Bytes> rooms = new ArrayList<>(partitionIds.size());
        for (int partition : partitionIds) {
            if (partition < 0 || partition >= group.partitions()) {
                throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
            }
            rooms.add(roomOf(group, partition));
        }
        return shards.rooms(rooms);
    }

    /** Like {@link #findPartitionStats}, for all partitions. */
    public List<@Nullable PartitionStats> findAllPartitionStats(ExclusiveGroupState group) {
        return findPartitionStats(
                group, IntStream.range(0, group.partitions()).boxed().toList());
    }

    private static Bytes roomOf(ExclusiveGroupState group, int partition) {
        return group.source() == Source.ROOM
                ? group.sourceName()
                : TopicService.partitionRoom(group.sourceName(), partition);
    }

    private static void checkSessionTimeout(long millis) {
        if (millis < TopicLimits.SESSION_MILLIS_MIN || millis > TopicLimits.SESSION_MILLIS_MAX) {
            throw TopicShardLookup.invalid("the session timeout must be " + TopicLimits.SESSION_MILLIS_MIN + " to "
                    + TopicLimits.SESSION_MILLIS_MAX + " milliseconds");
        }
    }
}
