/**
 * Keys and values: the hash table, entries, expiry and eviction. Reading order: {@code KeySpace}, {@code KeyTable},
 * {@code KeyWriter}. A collection is packed into its entry while it is small, then in trees of shared pages: {@code Items} reads it,
 * and {@code CollectionChanges} changes it.
 */
@NullMarked
package io.synap.engine.kv;

import org.jspecify.annotations.NullMarked;
