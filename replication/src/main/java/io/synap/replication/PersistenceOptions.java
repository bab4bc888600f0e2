package io.synap.replication;

import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.replication.undo.UndoOptions;

/**
 * Options for storing a node's data.
 *
 * @param loadThreads the number of threads that read a snapshot at startup
 * @param isReplica whether the directory belongs to a replica. A replica never starts a replication history of its own,
 *     because it receives again what a crash has lost
 */
public record PersistenceOptions(
        WalOptions log,
        SnapshotOptions snapshots,
        int loadThreads,
        boolean isReplica,
        HistoryFileStoreOptions historyFiles,
        UndoOptions undo) {
    public PersistenceOptions {
        if (loadThreads < 1) {
            throw new IllegalArgumentException("loadThreads must be positive");
        }
    }

    public PersistenceOptions(WalOptions log, SnapshotOptions snapshots, int loadThreads, boolean isReplica) {
        this(log, snapshots, loadThreads, isReplica, HistoryFileStoreOptions.defaults(), UndoOptions.OFF);
    }

    public PersistenceOptions(WalOptions log, SnapshotOptions snapshots, int loadThreads) {
        this(log, snapshots, loadThreads, /* isReplica= */ false);
    }

    public PersistenceOptions withHistoryFiles(HistoryFileStoreOptions changed) {
        return new PersistenceOptions(log, snapshots, loadThreads, isReplica, changed, undo);
    }

    public PersistenceOptions withUndo(UndoOptions changed) {
        return new PersistenceOptions(log, snapshots, loadThreads, isReplica, historyFiles, changed);
    }

    public static PersistenceOptions defaults() {
        return new PersistenceOptions(WalOptions.defaults(), SnapshotOptions.defaults(), 4);
    }
}
