package io.synap.server.node;

import io.synap.engine.Shard;
import io.synap.engine.kv.EntryVisitor;
import io.synap.protocol.Slots;

/** Visits the keys of all shards for one access. Confined to the thread of that access. */
final class KeyScan {
    private final Node node;
    private final LogProgress progress;
    private final ShardReader reader;

    KeyScan(Node node, LogProgress progress, ShardReader reader) {
        this.reader = reader;
        this.node = node;
        this.progress = progress;
    }

    /** See {@link Access#scan}. The lowest bits of the cursor are the shard, the others the cursor within the shard. */
    long scan(long cursor, int countHint, long now, EntryVisitor visitor) {
        int index = (int) (cursor & Slots.SHARDS - 1);
        Shard shard = node.shard(index);
        long inner = 0;
        if (shard.isServed()) {
            reader.acquire(shard);
            try {
                inner = shard.scan(cursor >>> 6, countHint, now, visitor);
                progress.observe(index);
            } finally {
                shard.unlock();
            }
        }
        if (inner != 0) {
            return inner << 6 | index;
        }
        return index + 1 == Slots.SHARDS ? 0 : index + 1;
    }

    /** See {@link Access#randomEntry}. */
    void random(long random, long now, EntryVisitor visitor) {
        int first = (int) (random >>> 58);
        for (int i = 0; i < Slots.SHARDS; i++) {
            int index = first + i & Slots.SHARDS - 1;
            Shard shard = node.shard(index);
            if (!shard.isServed()) {
                continue;
            }
            reader.acquire(shard);
            try {
                long entry = shard.randomEntry(random, now);
                if (entry != 0) {
                    progress.observe(index);
                    visitor.entry(entry);
                    return;
                }
            } finally {
                shard.unlock();
            }
        }
    }
}
