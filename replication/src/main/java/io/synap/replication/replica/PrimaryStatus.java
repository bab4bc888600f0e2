package io.synap.replication.replica;

/**
 * The primary as its replica sees it.
 *
 * @param address the address of its replication port
 * @param problem why the replica is not connected or not applying operations; empty if no problem has occurred
 * @param copiedBytes the bytes of history files and snapshot that have arrived
 * @param copyBytes the total size of the full sync, estimated while files arrive; 0 without a full sync
 * @param silentMillis the time since the primary's last message; negative if there was none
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
