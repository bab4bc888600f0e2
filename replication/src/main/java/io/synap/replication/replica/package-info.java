/**
 * Sends the operation log to replicas, and receives it from a primary. The protocol runs in steps over a
 * {@code ReplicationLink}, which another module provides, so that a test can run it in one thread.
 */
@NullMarked
package io.synap.replication.replica;

import org.jspecify.annotations.NullMarked;
