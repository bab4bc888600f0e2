package io.synap.replication.snapshot;

import java.io.IOException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Slows a thread down to a maximum number of bytes per second. Confined to one thread. It reads no clock, so the time
 * for the work itself is added.
 */
final class SnapshotThrottle {
    private static final long SLICE_BYTES = 256 << 10;
    private static final long PAUSE_NANOS_MAX = 50_000_000;

    private final long bytesPerSecond;
    private final BooleanSupplier stopped;
    private long owed;

    /** 0 bytes a second means no limit. */
    SnapshotThrottle(long bytesPerSecond, BooleanSupplier stopped) {
        this.bytesPerSecond = bytesPerSecond;
        this.stopped = stopped;
    }

    /** Counts written bytes, and stops the work with an exception if the server is closing. */
    void spent(long bytes) throws IOException {
        failIfStopped();
        if (bytesPerSecond == 0) {
            return;
        }
        owed += bytes;
        if (owed >= SLICE_BYTES) {
            long nanos = (long) (owed * 1e9 / bytesPerSecond);
            owed = 0;
            pause(nanos);
        }
    }

    /** Waits in short steps, so that closing does not take long if the limit is low. */
    private void pause(long nanos) throws IOException {
        for (long left = nanos; left > 0; left -= PAUSE_NANOS_MAX) {
            failIfStopped();
            LockSupport.parkNanos(Math.min(left, PAUSE_NANOS_MAX));
        }
    }

    private void failIfStopped() throws IOException {
        if (stopped.getAsBoolean()) {
            throw new IOException("the server is closing");
        }
    }
}
