package io.synap.replication;

import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.replication.tiering.RunStoreOptions;

/**
 * Options for storing a node's data.
 *
 * @param loadThreads the number of threads that read a snapshot at the start
 * @param follows whether the directory is a copy that continues with what another server sends. Such a copy never starts a
 *     history of its own: what a crash took from it, it receives again
 */
public record PersistenceOptions(
        WalOptions log, SnapshotOptions snapshots, int loadThreads, boolean follows, RunStoreOptions runs) {
    public PersistenceOptions {
        if (loadThreads < 1) {
            throw new IllegalArgumentException("loadThreads must be positive");
        }
    }

    public PersistenceOptions(WalOptions log, SnapshotOptions snapshots, int loadThreads, boolean follows) {
        this(log, snapshots, loadThreads, follows, RunStoreOptions.defaults());
    }

    public PersistenceOptions(WalOptions log, SnapshotOptions snapshots, int loadThreads) {
        this(log, snapshots, loadThreads, false);
    }

    public PersistenceOptions withRuns(RunStoreOptions changed) {
        return new PersistenceOptions(log, snapshots, loadThreads, follows, changed);
    }

    public static PersistenceOptions defaults() {
        return new PersistenceOptions(WalOptions.defaults(), SnapshotOptions.defaults(), 4);
    }
}
