package io.synap.replication.fullsync;

import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.tiering.DiskHistoryFileStore;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica from deleting history files until it has caught up. Thread-safe.
 *
 * <p>The history files of a full sync arrive before the snapshot that refers to them, possibly over several connections
 * and restarts, so they look unused. The old data also needs its own files until it is replaced.
 */
public final class FullSyncHold {
    private final DiskHistoryFileStore store;

    /** Guarded by this. */
    private HistoryFileStore.@Nullable Pin pin;

    public FullSyncHold(DiskHistoryFileStore store) {
        this.store = store;
    }

    public synchronized void acquire() {
        if (pin == null) {
            pin = store.preventAllDeletions();
        }
    }

    public synchronized void release() {
        try (HistoryFileStore.Pin _ = pin) {
            pin = null;
        }
    }
}
