package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.kv.KeyOperationExecutor;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.ShardKeyScanner;

/** The keys of one database in a shard. Confined to the shard's lock, except the counters of the keys. */
final class ShardDatabase {
    final KeySpace keys;
    final KeyOperationExecutor writer;
    final ShardKeyScanner walk;

    ShardDatabase(KeySpace keys, DataTypeStore.Readiness readiness) {
        this.keys = keys;
        this.writer = new KeyOperationExecutor(keys, readiness);
        this.walk = new ShardKeyScanner(keys);
    }
}
