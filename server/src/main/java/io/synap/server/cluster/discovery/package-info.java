/**
 * Finds the shard group of a node that {@code cluster.nodes} does not list. The grid only supplies candidates; RPCs on
 * their Raft ports confirm them.
 */
@NullMarked
package io.synap.server.cluster.discovery;

import org.jspecify.annotations.NullMarked;
