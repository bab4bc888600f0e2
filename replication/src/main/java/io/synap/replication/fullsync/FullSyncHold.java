package io.synap.replication.fullsync;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the history files that a full sync needs until the replica has caught up. Thread-safe.
 *
 * <p>The history files of a full sync arrive before the snapshot that refers to them, possibly over several connections
 * and restarts, so they look unused. The old data also needs its own files until it is replaced. So the hold covers the
 * files that existed at its start, and those that the primary has listed last. It does not cover the files that a replay
 * creates, which merges can release without bound.
 */
public final class FullSyncHold {
    private final DiskHistoryFileStore store;

    // Guarded by this.
    private HistoryFileStore.@Nullable Pin presentFiles;
    private HistoryFileStore.@Nullable Pin listedFiles;

    public FullSyncHold(DiskHistoryFileStore store) {
        this.store = store;
    }

    public synchronized void acquire() {
        if (presentFiles == null) {
            presentFiles = store.preventDeletionOfPresentFiles();
        }
    }

    /** Keeps the files that the primary has listed, instead of those of its previous list. */
    public synchronized void keepListed(List<HistoryFileId> fileIds) {
        try (HistoryFileStore.Pin _ = listedFiles) {
            listedFiles = store.preventDeletion(fileIds);
        }
    }

    public synchronized void release() {
        try (HistoryFileStore.Pin _ = presentFiles;
                HistoryFileStore.Pin _ = listedFiles) {
            presentFiles = null;
            listedFiles = null;
        }
    }
}
