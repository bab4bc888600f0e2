/**
 * Sharding. Each shard group is a Raft group that serves some of the shards. This package has the topology, the RPCs
 * between groups, and shard migration.
 */
@NullMarked
package io.synap.server.cluster.sharding;

import org.jspecify.annotations.NullMarked;
