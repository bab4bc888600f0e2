package io.synap.engine;

import io.synap.engine.family.Family;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.KeyWalk;
import io.synap.engine.kv.KeyWriter;

/** The keys of one database in a shard. Confined to the shard's lock, except the counters of the keys. */
final class Database {
    final KeySpace keys;
    final KeyWriter writer;
    final KeyWalk walk;

    Database(KeySpace keys, Family.Readiness readiness) {
        this.keys = keys;
        this.writer = new KeyWriter(keys, readiness);
        this.walk = new KeyWalk(keys);
    }
}
