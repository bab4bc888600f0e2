/** The disk of a simulated host: fsync latency, a full disk, and the loss of unsynced data in a power cut. */
@NullMarked
package io.synap.server.simulation.disk;

import org.jspecify.annotations.NullMarked;
