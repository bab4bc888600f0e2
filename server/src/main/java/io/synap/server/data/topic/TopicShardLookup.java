package io.synap.server.data.topic;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.OperationWriter;
import io.synap.protocol.operation.TopicOperation;
import io.synap.protocol.operation.TopicOperationCodec;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.value.NativeByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds topics, groups and rooms in their shards. Confined to its accessor's thread.
 *
 * <p>For methods that start with "locked" the caller has locked the shard. All others lock one shard at a time.
 */
final class TopicShardLookup {
    private static final Comparator<Bytes> BY_NAME =
            (left, right) -> Arrays.compareUnsigned(left.toArray(), right.toArray());

    private final ShardAccessor access;
    private final OperationWriter writer = new OperationWriter();
    private final NativeByteString name = new NativeByteString();

    private Function<List<Bytes>, RemotePartitionStats> remote = rooms -> {
        throw new SynapException(ErrorCode.CROSS_SLOT);
    };

    TopicShardLookup(ShardAccessor access) {
        this.access = access;
    }

    /** Sets how {@link #rooms} gets the rooms that other shard groups serve. */
    void readRemoteWith(Function<List<Bytes>, RemotePartitionStats> reader) {
        remote = reader;
    }

    /** The copy of a shared topic; null if it is not shared, or if this server has all shards and is no member. */
    static @Nullable SharedTopic shared(ShardGroupTopology groups, Bytes topic) {
        SharedTopic shared = groups.sharedTopics().find(topic);
        return shared == null || (groups.servesAll() && groups.scatterGather().equals(ScatterGather.NONE))
                ? null
                : shared;
    }

    /** The copy of a shared topic, if it takes the place of the metadata in the shard of its name. */
    @Nullable
    SharedTopic replicated(Bytes topic) {
        SharedTopic shared = shared(access.groups(), topic);
        return shared == null || shared.state() == SharedTopic.State.SHARING ? null : shared;
    }

    /** The state of these rooms, wherever they are served; null for one that does not exist. */
    List<@Nullable PartitionStats> rooms(List<Bytes> rooms) {
        List<@Nullable PartitionStats> all = new ArrayList<>(rooms.size());
        List<Integer> away = new ArrayList<>();
        for (Bytes room : rooms) {
            Shard shard = access.openIfServed(HashSlots.shardOf(set(room), name.length()));
            try {
                if (shard == null) {
                    away.add(all.size());
                }
                all.add(shard == null ? null : stats(shard));
            } finally {
                access.close();
            }
        }
        if (!away.isEmpty()) {
            RemotePartitionStats reported =
                    remote.apply(away.stream().map(rooms::get).toList());
            away.forEach(index -> all.set(index, reported.find(rooms.get(index))));
        }
        return all;
    }

    private @Nullable PartitionStats stats(Shard shard) {
        StreamRoom found = shard.streams().find(name.address(), name.length());
        return found == null ? null : PartitionStats.of(found);
    }

    @Nullable
    TopicState topic(Bytes topic) {
        Shard shard = access.open(set(topic), name.length());
        try {
            return shard.topics().topic(name.address(), name.length());
        } finally {
            access.close();
        }
    }

    @Nullable
    ExclusiveGroupState group(Bytes group) {
        Shard shard = access.open(set(group), name.length());
        try {
            return shard.topics().group(name.address(), name.length());
        } finally {
            access.close();
        }
    }

    @Nullable
    PartitionStats room(Bytes room) {
        Shard shard = access.open(set(room), name.length());
        try {
            return stats(shard);
        } finally {
            access.close();
        }
    }

    /** @throws SynapException PARTITION_NOT_FOUND */
    PartitionStats partition(Bytes room) {
        PartitionStats state = room(room);
        if (state == null) {
            throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
        }
        return state;
    }

    /** A count that can be read without the shard's lock. */
    interface Count {
        long of(Shard shard);
    }

    long count(Count count) {
        long sum = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            sum += count.of(access.shard(index));
        }
        return sum;
    }

    interface Names {
        List<Bytes> of(Shard shard);
    }

    /** The first names of all shards in unsigned byte order. */
    List<Bytes> names(Names names, int most) {
        List<Bytes> all = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = access.openAt(index);
            try {
                all.addAll(names.of(shard));
            } finally {
                access.close();
            }
        }
        all.sort(BY_NAME);
        return List.copyOf(all.subList(0, Math.min(most, all.size())));
    }

    /**
     * Executes an operation and returns the number of its outcome.
     *
     * @throws SynapException when the operation is rejected
     */
    long execute(TopicOperation operation) {
        OperationOutcome outcome = access.write(TopicOperationCodec.encode(operation, writer), ShardAccessor.noSink());
        OperationOutcomes.checked(outcome);
        return outcome.number();
    }

    private long set(Bytes text) {
        return name.set(text.toArray()).address();
    }

    private Shard locked(Bytes of) {
        int index = HashSlots.shardOf(set(of), name.length());
        access.ensureServed(1L << index);
        return access.shard(index);
    }

    @Nullable
    TopicState lockedTopic(Bytes topic) {
        return locked(topic).topics().topic(name.address(), name.length());
    }

    @Nullable
    ExclusiveGroupState lockedGroup(Bytes group) {
        return locked(group).topics().group(name.address(), name.length());
    }

    @Nullable
    StreamRoom lockedRoom(Bytes room) {
        return locked(room).streams().find(name.address(), name.length());
    }

    /** @throws SynapException if the room, whose shard is locked, would reject the events of this append */
    void ensureAccepts(Bytes room, long append) {
        Shard shard = locked(room);
        // The time of a shard never goes back, and automatic ids depend on it.
        ErrorCode rejection = shard.streams().rejection(append, Math.max(access.now(), shard.time()));
        if (rejection != null) {
            throw new SynapException(rejection);
        }
    }

    /** The bit of a name's shard in a set of shards to lock. */
    long shardOf(Bytes of) {
        return 1L << HashSlots.shardOf(set(of), name.length());
    }

    static void checkName(Bytes name, String what) {
        if (name.length() == 0 || name.length() > TopicLimits.NAME_BYTES_MAX) {
            throw invalid(what + " has 1 to " + TopicLimits.NAME_BYTES_MAX + " bytes");
        }
    }

    static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
