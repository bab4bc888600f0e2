package io.synap.server.data.topic;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperationCodec;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.RoomCompactionRules;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds topics, consumer groups and rooms (streams) in their shards. A shared topic spans several shard groups, each of
 * which has a copy of its metadata. Confined to its accessor's thread.
 *
 * <p>For methods that start with "locked" the caller has locked the shard. All others lock one shard at a time.
 */
final class TopicShardLookup {
    private static final Comparator<Bytes> BY_NAME =
            (left, right) -> Arrays.compareUnsigned(left.toArray(), right.toArray());

    private final ShardAccessor access;
    private final OperationWriter writer = new OperationWriter();
    private final NativeByteString name = new NativeByteString();

    private Function<List<Bytes>, RemotePartitionStats> remoteStatsReader = rooms -> {
        throw new SynapException(ErrorCode.CROSS_SLOT);
    };

    TopicShardLookup(ShardAccessor access) {
        this.access = access;
    }

    /** Sets how {@link #rooms} gets the rooms that other shard groups serve. */
    void readRemoteWith(Function<List<Bytes>, RemotePartitionStats> reader) {
        remoteStatsReader = reader;
    }

    /** Returns the local copy of a shared topic; null if the topic is not shared, or if this server is standalone. */
    static @Nullable SharedTopic shared(ShardGroupTopology groups, Bytes topic) {
        SharedTopic shared = groups.sharedTopics().find(topic);
        return shared == null || (groups.servesAll() && groups.scatterGather().equals(ScatterGather.NONE))
                ? null
                : shared;
    }

    /**
     * Like {@link #shared}, but returns null while the topic is still being converted to a shared one. Until then, the
     * metadata in the shard of the topic's name is authoritative.
     */
    @Nullable
    SharedTopic authoritativeCopy(Bytes topic) {
        SharedTopic shared = shared(access.groups(), topic);
        return shared == null || shared.state() == SharedTopic.State.SHARING ? null : shared;
    }

    /** See {@link TopicService#partitionCount}. */
    int partitionCount(Bytes topic) {
        SharedTopic shared = authoritativeCopy(topic);
        if (shared == null) {
            return access.shard(HashSlots.shardOf(topic.toArray())).topics().partitionCount(topic);
        }
        TopicState visible = shared.visible();
        return visible == null ? 0 : visible.partitions();
    }

    /** Returns the statistics of these rooms, local or remote. An element is null if the room does not exist. */
    List<@Nullable PartitionStats> rooms(List<Bytes> rooms) {
        List<@Nullable PartitionStats> result = new ArrayList<>(rooms.size());
        List<Integer> remoteIndexes = new ArrayList<>();
        for (Bytes room : rooms) {
            Shard shard = access.openIfServed(HashSlots.shardOf(loadName(room), name.length()));
            try {
                if (shard == null) {
                    remoteIndexes.add(result.size());
                }
                result.add(shard == null ? null : stats(shard));
            } finally {
                access.close();
            }
        }
        if (!remoteIndexes.isEmpty()) {
            RemotePartitionStats reported = remoteStatsReader.apply(
                    remoteIndexes.stream().map(rooms::get).toList());
            remoteIndexes.forEach(index -> result.set(index, reported.find(rooms.get(index))));
        }
        return result;
    }

    /** Returns the statistics of the room whose name {@link #loadName} has loaded last; null if it does not exist. */
    private @Nullable PartitionStats stats(Shard shard) {
        StreamRoom found = shard.streams().find(name.address(), name.length());
        return found == null ? null : PartitionStats.of(found);
    }

    @Nullable
    TopicState topic(Bytes topic) {
        Shard shard = access.open(loadName(topic), name.length());
        try {
            return shard.topics().topic(name.address(), name.length());
        } finally {
            access.close();
        }
    }

    @Nullable
    ExclusiveGroupState group(Bytes group) {
        Shard shard = access.open(loadName(group), name.length());
        try {
            return shard.topics().group(name.address(), name.length());
        } finally {
            access.close();
        }
    }

    @Nullable
    PartitionStats roomStats(Bytes room) {
        Shard shard = access.open(loadName(room), name.length());
        try {
            return stats(shard);
        } finally {
            access.close();
        }
    }

    /**
     * Returns the statistics of a partition's room.
     *
     * @throws SynapException PARTITION_NOT_FOUND
     */
    PartitionStats partition(Bytes room) {
        PartitionStats state = roomStats(room);
        if (state == null) {
            throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
        }
        return state;
    }

    /** A count that can be read without the shard's lock. */
    interface ShardCounter {
        long of(Shard shard);
    }

    long count(ShardCounter count) {
        long sum = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            sum += count.of(access.shard(index));
        }
        return sum;
    }

    interface ShardNameLister {
        List<Bytes> of(Shard shard);
    }

    /** Merges the names that each shard lists, and returns the first {@code limit} in unsigned byte order. */
    List<Bytes> names(ShardNameLister names, int limit) {
        List<Bytes> result = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = access.openShardOrPlaceholder(index);
            try {
                result.addAll(names.of(shard));
            } finally {
                access.close();
            }
        }
        result.sort(BY_NAME);
        return List.copyOf(result.subList(0, Math.min(limit, result.size())));
    }

    /**
     * Executes an operation and returns its numeric result.
     *
     * @throws SynapException when the operation is rejected
     */
    long execute(TopicOperation operation) {
        OperationOutcome outcome = access.write(TopicOperationCodec.encode(operation, writer), ShardAccessor.noSink());
        OperationOutcomes.checked(outcome);
        return outcome.number();
    }

    /** Copies a name into the reusable native buffer, and returns the buffer's address. */
    private long loadName(Bytes text) {
        return name.set(text.toArray()).address();
    }

    /** Returns the key's shard, and leaves the key in the name buffer. */
    private Shard lockedShard(Bytes key) {
        int index = HashSlots.shardOf(loadName(key), name.length());
        access.requireShardsServed(1L << index);
        return access.shard(index);
    }

    @Nullable
    TopicState lockedTopic(Bytes topic) {
        return lockedShard(topic).topics().topic(name.address(), name.length());
    }

    @Nullable
    ExclusiveGroupState lockedGroup(Bytes group) {
        return lockedShard(group).topics().group(name.address(), name.length());
    }

    @Nullable
    StreamRoom lockedRoom(Bytes room) {
        return lockedShard(room).streams().find(name.address(), name.length());
    }

    /**
     * Checks an append without applying it; the room's shard must be locked.
     *
     * @param append the native address of the encoded operation
     * @throws SynapException if the room would reject the events
     */
    void ensureAccepts(Bytes room, long append) {
        Shard shard = lockedShard(room);
        // The time of a shard never goes back, and automatic ids depend on it.
        ErrorCode rejection = shard.streams().validateAppend(append, Math.max(access.now(), shard.time()));
        if (rejection != null) {
            throw new SynapException(rejection);
        }
    }

    /**
     * Returns the operation that changes the settings of a partition whose shard is locked.
     *
     * @throws SynapException if the partition cannot have these settings
     */
    StreamOperation.Configure lockedSettingsChange(Bytes partition, Settings changes) {
        StreamRoom room = lockedRoom(partition);
        Settings settings = access.history()
                .validateAndNormalizeSettings(changes, room == null ? StreamRoom.Config.UNBOUNDED : room.config());
        return new StreamOperation.Configure(
                partition, Mode.UPDATE, settings, RoomCompactionRules.mustCompactExisting(room, settings));
    }

    /** Returns a shard mask that has only the bit of this name's shard. */
    long shardBit(Bytes key) {
        return 1L << HashSlots.shardOf(loadName(key), name.length());
    }

    static void checkName(Bytes name, String description) {
        if (name.length() == 0 || name.length() > TopicLimits.NAME_BYTES_MAX) {
            throw invalid(description + " has 1 to " + TopicLimits.NAME_BYTES_MAX + " bytes");
        }
    }

    static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
