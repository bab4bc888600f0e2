package io.synap.replication.fullsync;

import io.synap.protocol.tiering.RunStore;
import io.synap.replication.tiering.FileRunStore;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica from deleting history files until it has caught up. Thread-safe. The files of a full sync arrive before the snapshot
 * that refers to them, over any number of connections and restarts, and the data that it replaces needs its own until then.
 */
public final class FullSyncHold {
    private final FileRunStore store;

    /** Guarded by this. */
    private RunStore.@Nullable Pin pin;

    public FullSyncHold(FileRunStore store) {
        this.store = store;
    }

    public synchronized void acquire() {
        if (pin == null) {
            pin = store.holdAll();
        }
    }

    public synchronized void release() {
        try (RunStore.Pin _ = pin) {
            pin = null;
        }
    }
}
