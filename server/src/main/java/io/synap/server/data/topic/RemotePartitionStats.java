package io.synap.server.data.topic;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of partitions in other shard groups, as reported by their leaders. Immutable.
 *
 * @param byRoom the statistics by room name; the value is empty if the room does not exist
 */
record RemotePartitionStats(Map<Bytes, Optional<PartitionStats>> byRoom) {
    static final RemotePartitionStats NONE = new RemotePartitionStats(Map.of());

    private static final String READ = "read partition stats";

    static void registerRpcHandlers(ShardGroupRpcClient rpcClient) {
        rpcClient.registerShardHandler(READ, RemotePartitionStats::handleRequest);
    }

    /** Requests the statistics in parallel from the shard groups that serve these rooms. Does not block. */
    static CompletableFuture<RemotePartitionStats> request(ShardGroupTopology groups, List<Bytes> rooms) {
        Map<Integer, List<Bytes>> byGroup =
                rooms.stream().collect(Collectors.groupingBy(room -> groups.owner(HashSlots.shardOf(room.toArray()))));
        boolean withHistory = groups.otherGroupsSupportLevel(FeatureLevel.HISTORY);
        CompletableFuture<RemotePartitionStats> combined = CompletableFuture.completedFuture(NONE);
        for (Map.Entry<Integer, List<Bytes>> entry : byGroup.entrySet()) {
            combined = combined.thenCombine(
                    groups.scatterGather()
                            .start(entry.getKey(), shards -> fetch(shards, entry.getValue(), withHistory)),
                    RemotePartitionStats::merge);
        }
        return combined;
    }

    /** Returns the union of both statistics; the argument's entries take precedence. */
    RemotePartitionStats merge(RemotePartitionStats newer) {
        Map<Bytes, Optional<PartitionStats>> merged = new HashMap<>(byRoom);
        merged.putAll(newer.byRoom);
        return new RemotePartitionStats(merged);
    }

    boolean hasAll(List<Bytes> rooms) {
        return byRoom.keySet().containsAll(rooms);
    }

    @Nullable
    PartitionStats find(Bytes room) {
        return byRoom.getOrDefault(room, Optional.empty()).orElse(null);
    }

    /**
     * Fetches the statistics with a blocking RPC.
     *
     * @param withHistory whether to request {@code memoryBytes} and {@code sealedBytes} too, which shard groups of
     *     an older release do not support
     */
    private static RemotePartitionStats fetch(ScatterGather.Shards groups, List<Bytes> rooms, boolean withHistory)
            throws IOException, InterruptedException {
        long shards = 0;
        for (Bytes room : rooms) {
            shards |= 1L << HashSlots.shardOf(room.toArray());
        }
        byte[] request = ShardGroupRpcCodec.encode(out -> {
            ShardGroupRpcCodec.writeNames(out, rooms);
            if (withHistory) {
                out.writeBoolean(true);
            }
        });
        Map<Bytes, Optional<PartitionStats>> byRoom = new HashMap<>();
        for (DataInputStream in : groups.query(READ, shards, request)) {
            while (in.available() > 0) {
                byRoom.put(
                        rooms.get(in.readInt()),
                        in.readBoolean() ? Optional.of(read(in, withHistory)) : Optional.empty());
            }
        }
        return new RemotePartitionStats(byRoom);
    }

    private static void handleRequest(ShardAccessor access, long shards, DataInputStream in, DataOutputStream out)
            throws IOException {
        TopicShardLookup lookup = new TopicShardLookup(access);
        List<Bytes> rooms = ShardGroupRpcCodec.readNames(in);
        boolean withHistory = in.read() == 1;
        for (int index = 0; index < rooms.size(); index++) {
            if ((shards & lookup.shardBit(rooms.get(index))) != 0) {
                PartitionStats stats = lookup.roomStats(rooms.get(index));
                out.writeInt(index);
                out.writeBoolean(stats != null);
                if (stats != null) {
                    write(out, stats, withHistory);
                }
            }
        }
    }

    private static void write(DataOutputStream out, PartitionStats stats, boolean withHistory) throws IOException {
        out.writeLong(stats.epoch());
        out.writeLong(stats.firstOffset());
        out.writeLong(stats.nextOffset());
        out.writeLong(stats.events());
        out.writeLong(stats.bytes());
        out.writeLong(stats.config().eventsMax());
        out.writeLong(stats.config().bytesMax());
        out.writeLong(stats.config().ageMillisMax());
        out.writeBoolean(stats.config().compacted());
        if (withHistory) {
            out.writeLong(stats.config().memoryBytes());
            out.writeLong(stats.sealedBytes());
        }
    }

    private static PartitionStats read(DataInputStream in, boolean withHistory) throws IOException {
        return new PartitionStats(
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                new StreamRoom.Config(
                        in.readLong(), in.readLong(), in.readLong(), in.readBoolean(), withHistory ? in.readLong() : 0),
                withHistory ? in.readLong() : 0);
    }
}
