package io.synap.replication.snapshot;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Blocks a snapshot until all operations that it contains are durable in the log. Thread-safe; only one thread waits.
 */
final class SnapshotLogBarrier {
    private static final long POLL_MILLIS = 1000;

    private final OperationLog log;
    private final BooleanSupplier stopped;
    private final Object monitor = new Object();
    private volatile boolean awaitingLog;
    private volatile Predicate<ShardSequenceVector> commitCheck = sequences -> true;

    SnapshotLogBarrier(OperationLog log, BooleanSupplier stopped) {
        this.log = log;
        this.stopped = stopped;
    }

    /** See {@link Snapshotter#setCommitCheck}. */
    void setCommitCheck(Predicate<ShardSequenceVector> check) {
        commitCheck = check;
    }

    void await(ShardSequenceVector sequences) throws IOException {
        awaitCommitted(sequences);
        awaitSynced(log.appended());
    }

    /** Waits until the log contains all operations up to the snapshot's sequences. */
    private void awaitCommitted(ShardSequenceVector sequences) throws IOException {
        try {
            synchronized (monitor) {
                while (!commitCheck.test(sequences)) {
                    failIfStopped();
                    monitor.wait(POLL_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for operations", e);
        }
    }

    /** Waits until the log is durable up to a position, regardless of the fsync policy. */
    private void awaitSynced(long position) throws IOException {
        // A stepped log, as used in simulations, has no threads, so the caller has to drive the fsync.
        if (log.isStepped()) {
            log.awaitSynced(position);
            return;
        }
        synchronized (monitor) {
            awaitingLog = true;
            log.requestSync();
            try {
                while (log.synced() < position) {
                    if (log.failed()) {
                        throw new IOException("the log failed", log.failure());
                    }
                    failIfStopped();
                    monitor.wait(POLL_MILLIS);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while waiting for the log", e);
            } finally {
                awaitingLog = false;
            }
        }
    }

    void wake() {
        if (awaitingLog) {
            synchronized (monitor) {
                monitor.notifyAll();
            }
        }
    }

    private void failIfStopped() throws IOException {
        if (stopped.getAsBoolean()) {
            throw new IOException("the server is closing");
        }
    }
}
