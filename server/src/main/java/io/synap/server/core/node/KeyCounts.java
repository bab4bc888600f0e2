package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.protocol.HashSlots;

/**
 * The number of unexpired keys in a database. Immutable.
 *
 * @param expiring the number of keys with a TTL
 */
public record KeyCounts(long keys, long expiring) {
    /**
     * Counts the keys without waiting for scripts. In a shard that a script holds, expired keys count until they are
     * removed.
     */
    public static KeyCounts of(ShardAccessor access, int database) {
        // A transaction already holds locks, so it must not wait for other transactions.
        int skipIfHeld = access.isInTransaction() ? ShardLock.BRIEF : ShardLock.LONG;
        long keys = 0;
        long expiring = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = access.node.shard(index);
            // Only counting the expired keys needs the lock. Skip that if the shard has no TTLs, is not served here, is
            // loading, or is held.
            boolean locked = shard.databases().expiringKeyCount(database) > 0
                    && shard.isServed()
                    && access.node.role() != ReplicationRole.LOADING
                    && shard.shardLock().lockUnless(skipIfHeld);
            try {
                long expired = locked ? shard.databases().expiredKeyCount(database, access.now) : 0;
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
