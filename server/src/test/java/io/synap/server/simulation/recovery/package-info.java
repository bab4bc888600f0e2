/** The stage that loses a shard group and recovers it: its operator, its crashes, and the clients that remember numbers. */
@NullMarked
package io.synap.server.simulation.recovery;

import org.jspecify.annotations.NullMarked;
