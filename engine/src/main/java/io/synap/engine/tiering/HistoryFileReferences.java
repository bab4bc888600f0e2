package io.synap.engine.tiering;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the references from a shard's rooms and dead letters to history files. Confined to its shard's lock. The shard
 * holds one reference to each file in the store. It releases that reference when the count is zero and the shard images
 * that were open at that time are closed.
 */
public final class HistoryFileReferences {
    private static final int RELEASED_PER_SLICE = 64;

    private record Count(int contentLength, int references) {}

    private record Unused(HistoryFileId fileId, int contentLength, long lastImage) {}

    private final CopyOnWriteUnitRegistry units;
    private final UndoJournal journal;
    private final Map<HistoryFileId, Count> counts = new HashMap<>();
    private final ArrayDeque<Unused> unused = new ArrayDeque<>();
    private @Nullable HistoryFileStore store;

    public HistoryFileReferences(CopyOnWriteUnitRegistry units, UndoJournal journal) {
        this.units = units;
        this.journal = journal;
    }

    /** Switches to another store, and retains all referenced files in it. */
    public void useStore(HistoryFileStore newStore) {
        if (!newStore.equals(store)) {
            store = newStore;
            files().forEach(newStore::retain);
            unused.forEach(file -> newStore.retain(file.fileId(), file.contentLength()));
        }
    }

    public HistoryFileStore store() {
        if (store == null) {
            throw new IllegalStateException("sealed events need a data directory");
        }
        return store;
    }

    public void retain(HistoryFileId fileId, int contentLength) {
        Count count = counts.get(fileId);
        if (count == null) {
            store().retain(fileId, contentLength);
        }
        counts.put(fileId, new Count(contentLength, count == null ? 1 : count.references() + 1));
        if (journal.isOpen()) {
            journal.add(() -> release(fileId));
        }
    }

    /** Removes a reference. In a transaction, it still counts until the commit, so that the store keeps the file. */
    public void release(HistoryFileId fileId) {
        if (journal.isOpen()) {
            journal.add(new UndoJournal.Entry() {
                @Override
                public void rollBack() {}

                @Override
                public void commit() {
                    release(fileId);
                }
            });
            return;
        }
        Count count = counts.remove(fileId);
        if (count == null) {
            throw new IllegalStateException("nothing refers to history file " + fileId);
        } else if (count.references() > 1) {
            counts.put(fileId, new Count(count.contentLength(), count.references() - 1));
        } else if (units.hasOpenImage(units.lastImage())) {
            unused.add(new Unused(fileId, count.contentLength(), units.lastImage()));
        } else {
            store().release(fileId);
        }
    }

    public boolean isEmpty() {
        return counts.isEmpty();
    }

    public boolean has(HistoryFileId fileId) {
        return counts.containsKey(fileId);
    }

    /** Returns the number of the shard's references to a file. */
    public int count(HistoryFileId fileId) {
        Count count = counts.get(fileId);
        return count == null ? 0 : count.references();
    }

    /** Returns the files that the state refers to, with their content lengths. */
    public Map<HistoryFileId, Integer> files() {
        Map<HistoryFileId, Integer> files = new HashMap<>();
        counts.forEach((fileId, count) -> files.put(fileId, count.contentLength()));
        return files;
    }

    /** Releases a few files that only shard images referred to. Returns true if there may be more. */
    public boolean releaseUnused() {
        for (int i = 0; i < RELEASED_PER_SLICE; i++) {
            Unused first = unused.peek();
            if (first == null || units.hasOpenImage(first.lastImage())) {
                return false;
            }
            store().release(unused.remove().fileId());
        }
        return true;
    }

    /** Releases everything, because the state is removed and open images fail. */
    public void clear() {
        counts.keySet().forEach(fileId -> store().release(fileId));
        unused.forEach(file -> store().release(file.fileId()));
        counts.clear();
        unused.clear();
    }
}
