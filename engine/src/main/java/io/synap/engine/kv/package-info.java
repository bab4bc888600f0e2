/**
 * Keys and values: the hash table, entries, expiry and eviction. Reading order: {@code KeySpace}, {@code KeyHashTable},
 * {@code KeyOperationExecutor}. A collection is packed into its entry while it is small, then in trees of shared pages:
 * {@code CollectionCursor} reads it, and {@code CollectionOperationExecutor} changes it.
 */
@NullMarked
package io.synap.engine.kv;

import org.jspecify.annotations.NullMarked;
