/**
 * The node: all reads and writes of all transports go through {@link io.synap.server.core.node.ShardAccessor}, which also checks
 * limits and durability.
 */
@NullMarked
package io.synap.server.core.node;

import org.jspecify.annotations.NullMarked;
