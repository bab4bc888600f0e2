package io.synap.protocol.oplog;

/** The final status of a keyed queue message. Thread-safe. Codes are part of the on-disk format. */
public enum QueueOutcomeStatus {
    COMPLETED(0),
    CANCELLED(1),
    /** Only {@link QueueOperation.StoreOutcome} gives this status. */
    UNKNOWN(2),
    /** The dead letter no longer exists. Only {@link QueueOperation.StoreOutcome} gives this status. */
    DEAD(3);

    private static final QueueOutcomeStatus[] ALL = values();

    private final int code;

    QueueOutcomeStatus(int code) {
        this.code = code;
    }

    /** The code on disk. */
    public int code() {
        return code;
    }

    /** The status with a code, which must exist. */
    public static QueueOutcomeStatus ofCode(int code) {
        return ALL[code];
    }
}
