package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.protocol.HashSlots;

/**
 * The keys of a database, without those whose deadline has passed. Immutable.
 *
 * @param expiring those with a deadline
 */
public record KeyCounts(long keys, long expiring) {
    /** Never waits for a script: in a shard that one holds, expired keys count until they are removed. */
    public static KeyCounts of(ShardAccessor reader, int database) {
        // A transaction holds locks, so it may not wait for others.
        int unless = reader.isInTransaction() ? ShardLock.BRIEF : ShardLock.LONG;
        long keys = 0;
        long expiring = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = reader.node.shard(index);
            boolean locked = shard.databases().expiringKeyCount(database) > 0
                    && shard.isServed()
                    && reader.node.role() != ReplicationRole.LOADING
                    && shard.locking().lockUnless(unless);
            try {
                long expired = locked ? shard.databases().expiredKeyCount(database, reader.now) : 0;
                keys += shard.databases().keyCount(database) - expired;
                expiring += shard.databases().expiringKeyCount(database) - expired;
            } finally {
                if (locked) {
                    shard.unlock();
                }
            }
        }
        return new KeyCounts(keys, expiring);
    }
}
