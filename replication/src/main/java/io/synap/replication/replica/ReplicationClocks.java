package io.synap.replication.replica;

import java.util.function.LongSupplier;

/**
 * The clocks of a server.
 *
 * @param nanos a monotonic clock for measuring durations
 * @param stateMillis the state time: the monotonic time that operations carry (see the server's NodeTime)
 * @param offsetMillis how far the clock that clients see is ahead of the state time
 */
public record ReplicationClocks(LongSupplier nanos, LongSupplier stateMillis, LongSupplier offsetMillis) {
    /** Creates clocks without an offset, so that clients see the state time. */
    public ReplicationClocks(LongSupplier nanos, LongSupplier stateMillis) {
        this(nanos, stateMillis, () -> 0);
    }
}
