package io.synap.replication.snapshot;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Lets a snapshot wait until the log is durable as far as the snapshot shows. Thread-safe; one thread waits. */
final class SnapshotLogBarrier {
    private static final long POLL_MILLIS = 1000;

    private final OperationLog log;
    private final BooleanSupplier stopped;
    private final Object logSynced = new Object();
    private volatile boolean awaitingLog;
    private volatile Predicate<ShardSequenceVector> logged = sequences -> true;

    SnapshotLogBarrier(OperationLog log, BooleanSupplier stopped) {
        this.log = log;
        this.stopped = stopped;
    }

    /** See {@link Snapshotter#setCommitCheck}. */
    void setCommitCheck(Predicate<ShardSequenceVector> contained) {
        logged = contained;
    }

    void await(ShardSequenceVector sequences) throws IOException {
        awaitOperations(sequences);
        awaitLog(log.appended());
    }

    /** Waits until the log contains everything that a snapshot shows. */
    private void awaitOperations(ShardSequenceVector sequences) throws IOException {
        try {
            synchronized (logSynced) {
                while (!logged.test(sequences)) {
                    failIfStopped();
                    logSynced.wait(POLL_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for operations", e);
        }
    }

    /** Waits until the log is durable up to a position, whatever the policy. */
    private void awaitLog(long position) throws IOException {
        if (log.isStepped()) {
            log.awaitSynced(position);
            return;
        }
        synchronized (logSynced) {
            awaitingLog = true;
            log.requestSync();
            try {
                while (log.synced() < position) {
                    if (log.failed()) {
                        throw new IOException("the log failed", log.failure());
                    }
                    failIfStopped();
                    logSynced.wait(POLL_MILLIS);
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
            synchronized (logSynced) {
                logSynced.notifyAll();
            }
        }
    }

    private void failIfStopped() throws IOException {
        if (stopped.getAsBoolean()) {
            throw new IOException("the server is closing");
        }
    }
}
