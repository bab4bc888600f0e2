/** Hashes, lists, sets and sorted sets, and scripts and transactions on them. */
@NullMarked
package io.synap.client.collection;

import org.jspecify.annotations.NullMarked;
