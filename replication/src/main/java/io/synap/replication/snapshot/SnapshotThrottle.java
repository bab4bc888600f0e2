package io.synap.replication.snapshot;

import java.io.IOException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Throttles a thread to a maximum number of bytes per second. Confined to one thread. It reads no clock, so the pauses
 * add to the time of the work itself.
 */
final class SnapshotThrottle {
    private static final long SLICE_BYTES = 256 << 10;
    private static final long PAUSE_NANOS_MAX = 50_000_000;

    private final long bytesPerSecond;
    private final BooleanSupplier stopped;
    private long bytesSincePause;

    /** Creates a throttle; a rate of 0 means no limit. */
    SnapshotThrottle(long bytesPerSecond, BooleanSupplier stopped) {
        this.bytesPerSecond = bytesPerSecond;
        this.stopped = stopped;
    }

    /** Counts written bytes, and stops the work with an exception if the server is closing. */
    void recordWritten(long bytes) throws IOException {
        failIfStopped();
        if (bytesPerSecond == 0) {
            return;
        }
        bytesSincePause += bytes;
        if (bytesSincePause >= SLICE_BYTES) {
            long nanos = (long) (bytesSincePause * 1e9 / bytesPerSecond);
            bytesSincePause = 0;
            pause(nanos);
        }
    }

    /** Waits in short steps, so that closing does not take long if the limit is low. */
    private void pause(long nanos) throws IOException {
        for (long remainingNanos = nanos; remainingNanos > 0; remainingNanos -= PAUSE_NANOS_MAX) {
            failIfStopped();
            LockSupport.parkNanos(Math.min(remainingNanos, PAUSE_NANOS_MAX));
        }
    }

    private void failIfStopped() throws IOException {
        if (stopped.getAsBoolean()) {
            throw new IOException("the server is closing");
        }
    }
}
