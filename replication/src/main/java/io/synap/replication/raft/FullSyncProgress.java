package io.synap.replication.raft;

/**
 * How far the full sync of a member or spare has come, as the server reports it to the leader. Immutable.
 *
 * @param copiedBytes the bytes of history files and snapshot that have arrived; 0 unless it is copying
 * @param copyBytes the total size, estimated while files arrive; 0 if it is not known
 * @param replicaName the name under which its source retains the log for it
 */
public record FullSyncProgress(Stage stage, long copiedBytes, long copyBytes, String replicaName) {
    /** The stage of a full sync. */
    public enum Stage {
        /** It receives history files and the snapshot. */
        COPYING,
        /** It restarts within its process, and reads its data from disk. */
        LOADING,
        /** It applies the log that was written meanwhile. */
        CATCHING_UP
    }
}
