package io.synap.server.core.metrics;

/** The metrics that the log and the snapshots provide. Called outside of the event loops. */
public interface PersistenceGauges {
    /** The number of bytes written to the log since the start. */
    long logBytesWritten();

    /** The size of the log on disk in bytes. */
    long logBytesOnDisk();

    /** Whether writes are refused because the disk has no space for the log. */
    default boolean diskFull() {
        return false;
    }

    /** For how long the present write or fsync of the log has been waiting, in nanoseconds; 0 if there is none. */
    long diskWaitNanos();

    /** The time of the last complete snapshot, in milliseconds since 1970; 0 if there is none. */
    long snapshotLastSuccessMillis();

    /** The size of the last complete snapshot in bytes; 0 if there is none. */
    long snapshotLastBytes();

    /** How long the last snapshot since the start took, in nanoseconds; 0 if there is none. */
    long snapshotLastNanos();

    /** The number of complete snapshots since the start. */
    long snapshots();

    /** The number of failed snapshots since the start. */
    long snapshotFailures();

    /** Whether snapshots fail repeatedly, so that the log grows. */
    default boolean snapshotsFailing() {
        return false;
    }
}
