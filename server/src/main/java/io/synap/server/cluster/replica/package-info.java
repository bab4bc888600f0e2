/**
 * Primary-replica replication over the network: the replication port, the link to the primary, and the admin commands.
 */
@NullMarked
package io.synap.server.cluster.replica;

import org.jspecify.annotations.NullMarked;
