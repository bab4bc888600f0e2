/** A model of Apache Ratis on the simulated network and disks. Start at {@code RaftModel}. */
@NullMarked
package io.synap.server.simulation.raft;

import org.jspecify.annotations.NullMarked;
