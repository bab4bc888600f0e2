/** The promotion of one replica of each shard group to another cluster, after the loss of a region. */
@NullMarked
package io.synap.server.cluster.promotion;

import org.jspecify.annotations.NullMarked;
