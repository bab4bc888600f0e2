package io.synap.replication.log;

/**
 * The disk space available to the WAL. Segments reserve their space before they are used, so this is known in
 * advance.
 */
public enum LogCapacity {
    /** There is space for all operations. */
    ENOUGH("disk space for the log is available again"),
    /** The rest is reserved for operations that free memory and disk space: deletes, acknowledgements, expiry. */
    REMOVALS_ONLY("no space is left on the disk; the rest of the log is reserved for deletes"),
    /** Nothing can be appended. */
    NONE("no space is left on the disk, not even for deletes");

    private final String description;

    LogCapacity(String description) {
        this.description = description;
    }

    /** A description for users. */
    public String describe() {
        return description;
    }
}
