package io.synap.replication.replica;

import java.util.function.LongSupplier;

/**
 * The clocks of a server.
 *
 * @param nanos measures durations
 * @param stateMillis the time of the state, see the server's NodeTime
 * @param offsetMillis how far the clock that clients see is ahead of the time of the state
 */
public record ReplicationClocks(LongSupplier nanos, LongSupplier stateMillis, LongSupplier offsetMillis) {
    /** For a server whose clients see the time of the state. */
    public ReplicationClocks(LongSupplier nanos, LongSupplier stateMillis) {
        this(nanos, stateMillis, () -> 0);
    }
}
