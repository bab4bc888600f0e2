/** A node's view of its cluster: the leader, the shard groups, and which group serves a shard. */
@NullMarked
package io.synap.server.core.topology;

import org.jspecify.annotations.NullMarked;
