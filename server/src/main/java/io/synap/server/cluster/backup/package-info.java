/** The backup of all shard groups at one assignment of the shards, its schedule, and its restore as another cluster. */
@NullMarked
package io.synap.server.cluster.backup;

import org.jspecify.annotations.NullMarked;
