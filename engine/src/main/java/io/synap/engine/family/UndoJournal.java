package io.synap.engine.family;

import java.util.ArrayList;

/**
 * The before-images of everything that one transaction has changed in a shard. Confined to its shard's lock.
 *
 * <p>While the journal {@linkplain #isOpen is open}, a structure adds an {@link Entry} before it changes an item. Work that
 * cannot be undone, such as freeing memory, waits for the commit. A rollback restores the entries in reverse order, so each
 * entry finds the state that followed its own change. The journal is closed during both, so an entry can use the ordinary
 * methods of its structure.
 */
public final class UndoJournal {
    /** The before-image of one item. Exactly one of its two methods is called. */
    @FunctionalInterface
    public interface Entry {
        /** Restores the item, with its indexes and its memory accounting. */
        void rollBack();

        /** Releases what only a rollback would have needed. Entries are committed in the order of their changes. */
        default void commit() {}
    }

    /** The approximate size of an entry on the heap. */
    private static final int ENTRY_BYTES = 48;

    /** The list of a transaction with more entries is not kept for the next one. */
    private static final int REUSED_ENTRIES_MAX = 1024;

    private ArrayList<Entry> entries = new ArrayList<>();
    private boolean isOpen;
    private boolean isRollingBack;
    private long serial;
    private long sequenceAtOpen;
    private long bytes;

    public boolean isOpen() {
        return isOpen;
    }

    /** Whether entries are being undone. State with entries of its own must then not follow the changes of other items. */
    public boolean isRollingBack() {
        return isRollingBack;
    }

    /**
     * The number of the open transaction, which is positive and never repeats. An object that stores it can save its fields
     * once for each transaction.
     */
    public long serial() {
        return serial;
    }

    /** The memory that the entries have allocated. Blocks that merely wait to be freed do not count. */
    public long bytes() {
        return bytes;
    }

    /** The shard's sequence before the first operation of the open transaction. */
    public long sequenceAtOpen() {
        return sequenceAtOpen;
    }

    public void open(long sequence) {
        if (isOpen) {
            throw new IllegalStateException("the undo journal is already open");
        }
        isOpen = true;
        serial++;
        sequenceAtOpen = sequence;
    }

    /** Adds an entry to the open journal. */
    public void add(Entry entry) {
        add(entry, 0);
    }

    /** Adds an entry that holds a copy of this size. */
    public void add(Entry entry, long copiedBytes) {
        entries.add(entry);
        bytes += ENTRY_BYTES + copiedBytes;
    }

    /** Counts a copy of this size that an existing entry has made. */
    public void countCopy(long copiedBytes) {
        bytes += copiedBytes;
    }

    /** Postpones an action until the open journal is committed. A rollback drops it. */
    public void atCommit(Runnable action) {
        add(new Entry() {
            @Override
            public void rollBack() {}

            @Override
            public void commit() {
                action.run();
            }
        });
    }

    /** Keeps the changes, and closes the journal. */
    public void commit() {
        isOpen = false;
        for (int i = 0; i < entries.size(); i++) {
            entries.get(i).commit();
        }
        clear();
    }

    /** Undoes the changes, and closes the journal. */
    public void rollBack() {
        isOpen = false;
        isRollingBack = true;
        try {
            for (int i = entries.size() - 1; i >= 0; i--) {
                entries.get(i).rollBack();
            }
        } finally {
            isRollingBack = false;
        }
        clear();
    }

    private void clear() {
        if (entries.size() > REUSED_ENTRIES_MAX) {
            entries = new ArrayList<>();
        } else {
            entries.clear();
        }
        bytes = 0;
    }
}
