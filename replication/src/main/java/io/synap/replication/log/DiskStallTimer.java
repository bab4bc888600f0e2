package io.synap.replication.log;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Times one thread's current wait for the disk. A disk that hangs reports no error. Any thread can read it. */
final class DiskStallTimer {

    private static final Logger LOG = LoggerFactory.getLogger(DiskStallTimer.class);

    private final Path directory;
    private final String call;

    private volatile long beganNanos;
    private volatile boolean waiting;

    /** @param call what the thread waits for, such as "a write" */
    DiskStallTimer(Path directory, String call) {
        this.directory = directory;
        this.call = call;
    }

    void begin() {
        beganNanos = System.nanoTime();
        waiting = true;
    }

    void end() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(nanos());
        waiting = false;
        if (seconds >= OperationLog.STALLED_SECONDS) {
            LOG.warn("{}: {} of the log took {} seconds; check the disk", directory, call, seconds);
        }
    }

    /** 0 if the thread does not wait. */
    long nanos() {
        if (!waiting) {
            return 0;
        }
        long began = beganNanos;
        return System.nanoTime() - began;
    }
}
