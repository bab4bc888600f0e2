/**
 * The clients of a simulated cluster, and the checks of what they observe. {@code Workloads} is the entry point.
 *
 * <p>Each check demands only what the manual promises. A request with a definite error must never take effect. One with
 * an unknown outcome can take effect at any later time, unless the end of a member session fences it.
 *
 * <p>Simulated threads switch only where they block, so they share these objects without locks.
 */
@NullMarked
package io.synap.server.simulation.workload;

import org.jspecify.annotations.NullMarked;
