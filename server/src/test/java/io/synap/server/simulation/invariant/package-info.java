/** The checks of server state during and after a run. The workloads check what clients can observe. */
@NullMarked
package io.synap.server.simulation.invariant;

import org.jspecify.annotations.NullMarked;
