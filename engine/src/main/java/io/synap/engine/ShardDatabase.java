package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.kv.KeyOperationExecutor;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.ShardKeyScanner;

/** The keys of one database in a shard. Confined to the shard's lock, except the counters of the keys. */
final class ShardDatabase {
    final KeySpace keys;
    final KeyOperationExecutor keyExecutor;
    final ShardKeyScanner scanner;

    ShardDatabase(KeySpace keys, DataTypeStore.ReadinessListener readiness) {
        this.keys = keys;
        this.keyExecutor = new KeyOperationExecutor(keys, readiness);
        this.scanner = new ShardKeyScanner(keys);
    }
}
