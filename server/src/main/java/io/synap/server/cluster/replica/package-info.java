/** Replication over the network: the port for replicas, the link to the primary, and the commands of an administrator. */
@NullMarked
package io.synap.server.cluster.replica;

import org.jspecify.annotations.NullMarked;
