package io.synap.server.data.topic;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.data.topic.TopicRpcs.PartitionStatsEntry;
import io.synap.server.data.topic.TopicRpcs.PartitionStatsRequest;
import java.io.IOException;
import java.util.ArrayList;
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

    static void registerRpcHandlers(ShardGroupRpcClient rpcClient) {
        rpcClient.registerShardHandler(TopicRpcs.PARTITION_STATS, RemotePartitionStats::handleRequest);
    }

    /** Requests the statistics in parallel from the shard groups that serve these rooms. Does not block. */
    static CompletableFuture<RemotePartitionStats> request(ShardGroupTopology groups, List<Bytes> rooms) {
        Map<Integer, List<Bytes>> byGroup =
                rooms.stream().collect(Collectors.groupingBy(room -> groups.owner(HashSlots.shardOf(room.toArray()))));
        CompletableFuture<RemotePartitionStats> combined = CompletableFuture.completedFuture(NONE);
        for (Map.Entry<Integer, List<Bytes>> entry : byGroup.entrySet()) {
            combined = combined.thenCombine(
                    groups.scatterGather()
                            .start(entry.getKey(), RequestEffects.NONE, shards -> fetch(shards, entry.getValue())),
                    RemotePartitionStats::merge);
        }
        return combined;
    }

    /** Fetches the statistics of rooms in any groups, and blocks. An element is null if the room does not exist. */
    static List<@Nullable PartitionStats> fetchAll(ScatterGather groups, List<Bytes> rooms)
            throws IOException, InterruptedException {
        List<@Nullable PartitionStats> stats = new ArrayList<>();
        rooms.forEach(_ -> stats.add(null));
        PartitionStatsRequest request = new PartitionStatsRequest(rooms, /* withHistory= */ true);
        // The mask -1 selects all shards.
        for (List<PartitionStatsEntry> entries : groups.gather(TopicRpcs.PARTITION_STATS, -1L, () -> request)) {
            entries.forEach(entry -> stats.set(entry.index(), entry.stats().orElse(null)));
        }
        return stats;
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

    /** Fetches the statistics with a blocking RPC. */
    private static RemotePartitionStats fetch(ScatterGather.Shards groups, List<Bytes> rooms)
            throws IOException, InterruptedException {
        long shards = 0;
        for (Bytes room : rooms) {
            shards |= 1L << HashSlots.shardOf(room.toArray());
        }
        PartitionStatsRequest request = new PartitionStatsRequest(rooms, /* withHistory= */ true);
        Map<Bytes, Optional<PartitionStats>> byRoom = new HashMap<>();
        for (List<PartitionStatsEntry> entries : groups.query(TopicRpcs.PARTITION_STATS, shards, request)) {
            entries.forEach(entry -> byRoom.put(rooms.get(entry.index()), entry.stats()));
        }
        return new RemotePartitionStats(byRoom);
    }

    private static List<PartitionStatsEntry> handleRequest(
            ShardAccessor access, long shards, PartitionStatsRequest request) {
        TopicShardLookup lookup = new TopicShardLookup(access);
        List<Bytes> rooms = request.rooms();
        List<PartitionStatsEntry> entries = new ArrayList<>();
        for (int index = 0; index < rooms.size(); index++) {
            if ((shards & lookup.shardBit(rooms.get(index))) != 0) {
                entries.add(new PartitionStatsEntry(index, Optional.ofNullable(lookup.roomStats(rooms.get(index)))));
            }
        }
        return entries;
    }
}
