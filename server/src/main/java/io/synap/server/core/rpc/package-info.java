/**
 * The types with which RPCs between shard groups are declared. Start at {@code ShardGroupRpc}. Each feature keeps its
 * declarations in a class whose name ends in {@code Rpcs}.
 */
@NullMarked
package io.synap.server.core.rpc;

import org.jspecify.annotations.NullMarked;
