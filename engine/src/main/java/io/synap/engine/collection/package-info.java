/** Hashes, lists, sets and sorted sets: packed into the entry of their key while they are small, then in trees of shared pages. */
@NullMarked
package io.synap.engine.collection;

import org.jspecify.annotations.NullMarked;
