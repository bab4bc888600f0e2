/** The interface between a shard and its data type stores, and the results of operations. */
@NullMarked
package io.synap.engine.family;

import org.jspecify.annotations.NullMarked;
