package io.synap.server.data.topic;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.TopicOperation;
import io.synap.protocol.operation.TopicOperation.PartitionOffset;
import io.synap.protocol.operation.TopicOperation.Source;
import io.synap.protocol.operation.TopicOperation.Strategy;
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
 * The service for exclusive consumer groups. The members of a group divide the partitions of a topic or a room: each
 * partition has one owner, which commits offsets. Confined to its accessor's thread. See {@link TopicService} for
 * errors.
 */
public final class ExclusiveGroupService {
    /** The memory of a group without its names and partitions. */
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
        checkSession(sessionTimeoutMillis);
        access.ensureServing();
        boolean isShared = source == Source.TOPIC && shards.replicated(sourceName) != null;
        long locked = shards.shardOf(group) | (isShared ? 0 : shards.shardOf(sourceName));
        access.ensureServed(locked);
        // Before all limits, because a worker creates its group at each start.
        if (find(group) != null) {
            throw new SynapException(ErrorCode.GROUP_EXISTS);
        }
        RetainedHeapLimit.check();
        if (shards.count(shard -> shard.topics().groupCount()) >= limits.groupsMax()) {
            throw StreamLimits.tooManyGroups(limits.groupsMax());
        }
        access.admit(group.length() + sourceName.length() + (long) GROUP_BYTES + 16L * limits.partitionsMax());
        access.begin(locked);
        try {
            if (shards.lockedGroup(group) != null) {
                throw new SynapException(ErrorCode.GROUP_EXISTS);
            }
            int present = partitionsOf(source, sourceName, isShared);
            if (partitions != 0 && partitions != present) {
                throw TopicShardLookup.invalid("there are " + present + " partitions, not " + partitions);
            }
            batch.clear();
            batch.add(
                    new TopicOperation.CreateGroup(group, source, sourceName, present, strategy, sessionTimeoutMillis));
            access.batches().applyLocked(batch);
        } finally {
            access.commit();
        }
    }

    /** The deletion of a shared topic changes the copy before it locks the shards, so it finds every group. */
    private int partitionsOf(Source source, Bytes sourceName, boolean wasShared) {
        if (source == Source.ROOM) {
            if (shards.lockedRoom(sourceName) == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            return 1;
        }
        SharedTopic shared = shards.replicated(sourceName);
        TopicState topic = null;
        if (shared != null) {
            topic = shared.visible();
        } else if (!wasShared) {
            topic = shards.lockedTopic(sourceName);
        }
        if (topic == null) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        return topic.partitions();
    }

    /** @throws SynapException GROUP_NOT_FOUND */
    public void delete(Bytes group) {
        shards.execute(new TopicOperation.DeleteGroup(group));
    }

    /**
     * Adds a member, or renews the session of an existing one.
     *
     * @param sessionTimeoutMillis 0 for the group's
     * @param generation see {@link TopicOperation.Join}
     * @return the group's generation
     * @throws SynapException GROUP_NOT_FOUND, LIMIT_REACHED, INVALID_ARGUMENT, OUT_OF_MEMORY
     */
    public long join(Bytes group, Bytes member, long sessionTimeoutMillis, long generation) {
        if (member.length() == 0 || member.length() > TopicLimits.MEMBER_BYTES_MAX) {
            throw TopicShardLookup.invalid("a member's id has 1 to " + TopicLimits.MEMBER_BYTES_MAX + " bytes");
        }
        if (sessionTimeoutMillis != 0) {
            checkSession(sessionTimeoutMillis);
        }
        ExclusiveGroupState state = get(group);
        if (state.members().size() >= limits.membersMax() && state.member(member) == null) {
            throw LimitHitCounter.GROUP_MEMBERS.refuses(new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the group has " + limits.membersMax() + " members (limits.group_members_max)"));
        }
        if (state.members().size() >= RetainedHeapLimit.CONSUMERS_MIN && state.member(member) == null) {
            RetainedHeapLimit.check();
        }
        return shards.execute(new TopicOperation.Join(group, member, sessionTimeoutMillis, generation));
    }

    /** @throws SynapException GROUP_NOT_FOUND, MEMBER_NOT_FOUND */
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
    public long commit(Bytes group, Bytes member, long generation, List<PartitionOffset> offsets) {
        ExclusiveGroupState state = get(group);
        checkOffsets(state, offsets);
        if (member.length() == 0 && !state.members().isEmpty()) {
            throw new SynapException(
                    ErrorCode.MEMBER_NOT_FOUND, "the group has members, who commit as such, in their generation");
        }
        return shards.execute(new TopicOperation.Commit(group, member, generation, offsets));
    }

    /**
     * Sets offsets, whichever members own the partitions, and starts a generation, which rejects later commits of them.
     *
     * @return the generation
     * @throws SynapException GROUP_NOT_FOUND, PARTITION_NOT_FOUND, OFFSET_OUT_OF_RANGE
     */
    public long reset(Bytes group, List<PartitionOffset> offsets) {
        checkOffsets(get(group), offsets);
        return shards.execute(new TopicOperation.ResetOffsets(group, offsets));
    }

    private void checkOffsets(ExclusiveGroupState group, List<PartitionOffset> offsets) {
        if (offsets.isEmpty()) {
            throw TopicShardLookup.invalid("there are no offsets");
        }
        List<PartitionStats> partitions = partitions(
                group, offsets.stream().map(PartitionOffset::partition).toList());
        for (int i = 0; i < offsets.size(); i++) {
            PartitionOffset each = offsets.get(i);
            PartitionStats partition = partitions.get(i);
            if (each.offset() < 0 || each.offset() > partition.nextOffset()) {
                throw new SynapException(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        "offset " + each.offset() + " of partition " + each.partition() + " is not in 0 to "
                                + partition.nextOffset());
            }
        }
    }

    /** @throws SynapException GROUP_NOT_FOUND */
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

    /** The next names of groups after a name, or the first ones for null, in unsigned byte order. */
    public List<Bytes> names(@Nullable Bytes after, int most) {
        return names(after, most, name -> true);
    }

    /** As {@link #names(Bytes, int)}, of those whose name is accepted, and that of their topic or room too. */
    public List<Bytes> names(@Nullable Bytes after, int most, Predicate<byte[]> accepted) {
        byte[] last = after == null ? null : after.toArray();
        return shards.names(shard -> shard.topics().groupNames(last, most, accepted), most);
    }

    /**
     * Some partitions of the group's source, wherever they are served.
     *
     * @throws SynapException PARTITION_NOT_FOUND, also when a partition's room was deleted
     */
    public List<PartitionStats> partitions(ExclusiveGroupState group, List<Integer> numbers) {
        List<PartitionStats> partitions = new ArrayList<>(numbers.size());
        for (PartitionStats each : findPartitions(group, numbers)) {
            if (each == null) {
                throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
            }
            partitions.add(each);
        }
        return partitions;
    }

    /** As {@link #partitions}, but null for a partition whose room was deleted. */
    public List<@Nullable PartitionStats> findPartitions(ExclusiveGroupState group, List<Integer> numbers) {
        List<Bytes> rooms = new ArrayList<>(numbers.size());
        for (int partition : numbers) {
            if (partition < 0 || partition >= group.partitions()) {
                throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
            }
            rooms.add(roomOf(group, partition));
        }
        return shards.rooms(rooms);
    }

    /** As {@link #findPartitions}, for all of them. */
    public List<@Nullable PartitionStats> allPartitions(ExclusiveGroupState group) {
        return findPartitions(
                group, IntStream.range(0, group.partitions()).boxed().toList());
    }

    private static Bytes roomOf(ExclusiveGroupState group, int partition) {
        return group.source() == Source.ROOM ? group.sourceName() : TopicService.room(group.sourceName(), partition);
    }

    private static void checkSession(long millis) {
        if (millis < TopicLimits.SESSION_MILLIS_MIN || millis > TopicLimits.SESSION_MILLIS_MAX) {
            throw TopicShardLookup.invalid("a session lasts " + TopicLimits.SESSION_MILLIS_MIN + " to "
                    + TopicLimits.SESSION_MILLIS_MAX + " milliseconds");
        }
    }
}
