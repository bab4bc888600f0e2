package io.synap.replication.replica;

/**
 * The primary as its replica sees it.
 *
 * @param address the address of its replication port
 * @param problem why the replica is not connected, or applies nothing; empty if there is no problem, or was none yet
 * @param copiedBytes how much of the history files and the snapshot has arrived
 * @param copyBytes their size, which is an estimate while files arrive; 0 without a full sync
 * @param silentMillis the time since it was last heard; negative if it never was
 */
public record PrimaryStatus(
        String address, Stage stage, String problem, long copiedBytes, long copyBytes, long silentMillis) {
    /** The replica's sync stage. */
    public enum Stage {
        CONNECTING,
        COPYING,
        STREAMING
    }
}
