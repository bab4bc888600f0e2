package io.synap.replication.log;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long one thread has been waiting for the disk, because a hung disk reports no error. Any thread can read
 * it.
 */
final class DiskStallTimer {

    private static final Logger LOG = LoggerFactory.getLogger(DiskStallTimer.class);

    private final Path directory;
    private final String operation;

    private volatile long startNanos;
    private volatile boolean waiting;

    /**
     * Creates a timer.
     *
     * @param operation the name of the I/O operation for log messages, such as "a write"
     */
    DiskStallTimer(Path directory, String operation) {
        this.directory = directory;
        this.operation = operation;
    }

    void begin() {
        startNanos = System.nanoTime();
        waiting = true;
    }

    /** Ends the wait, and returns its duration in nanoseconds. */
    long end() {
        long nanos = elapsedNanos();
        long seconds = TimeUnit.NANOSECONDS.toSeconds(nanos);
        waiting = false;
        if (seconds >= OperationLog.STALLED_SECONDS) {
            LOG.warn("{}: {} of the log took {} seconds; check the disk", directory, operation, seconds);
        }
        return nanos;
    }

    /** Returns the duration of the current wait; 0 if the thread is not waiting. */
    long elapsedNanos() {
        if (!waiting) {
            return 0;
        }
        long start = startNanos;
        return System.nanoTime() - start;
    }
}
