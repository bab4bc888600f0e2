/**
 * The storage engine: the deterministic state of 64 shards, outside the heap. Start with
 * {@link io.synap.engine.StorageEngine}; {@link io.synap.engine.Shard} is the unit of order and locking. Time and
 * random numbers are parameters.
 *
 * <p>A shard contains keys (see {@link io.synap.engine.kv}), and a {@link io.synap.engine.family.DataTypeStore} for
 * each other data type. {@code CopyOnWriteShardImage} reads a shard while it changes.
 */
@NullMarked
package io.synap.engine;

import org.jspecify.annotations.NullMarked;
