package io.synap.engine.topic;

import io.synap.engine.family.SingleWriterCounter;
import io.synap.protocol.HashSlots;
import java.util.Arrays;

/** Counts the exclusive groups of a shard. Changed under that shard's lock; any thread may read it. */
final class ExclusiveGroupCounts {
    private final SingleWriterCounter total = new SingleWriterCounter();

    /** For each shard, the number of groups that read a room of it. */
    private final int[] roomReaders = new int[HashSlots.SHARDS];

    private volatile long roomShards;

    long total() {
        return total.get();
    }

    /** See {@link ShardTopicStore#consumedRoomShardMask}. */
    long roomShards() {
        return roomShards;
    }

    /** @param change 1 if the group is added, -1 if it is removed */
    void add(ExclusiveConsumerGroup group, int change) {
        total.add(change);
        if (group.readsRoom()) {
            int shard = HashSlots.shardOf(group.sourceName().toArray());
            roomReaders[shard] += change;
            roomShards = roomReaders[shard] > 0 ? roomShards | 1L << shard : roomShards & ~(1L << shard);
        }
    }

    void reset() {
        total.reset();
        Arrays.fill(roomReaders, 0);
        roomShards = 0;
    }
}
