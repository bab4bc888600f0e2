/**
 * The stage that aims at the narrow windows of the safety rules. {@code WindowSimulation} is the entry point.
 *
 * <p>A <em>window</em> is a state that lasts for a moment, and in which one rule prevents a wrong outcome. Its script starts from a
 * healthy cluster, produces that state with faults and requests, and checks an outcome that shows the rule. It counts the rule only if it
 * has observed the state. The seed chooses the members, the transports and the timing.
 */
@NullMarked
package io.synap.server.simulation.window;

import org.jspecify.annotations.NullMarked;
