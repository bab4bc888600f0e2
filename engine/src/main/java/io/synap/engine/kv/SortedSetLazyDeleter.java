package io.synap.engine.kv;

import io.synap.engine.family.UndoJournal;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Completes the removal of long ranges from sorted sets. A range is cut out of the score tree at once; this class then
 * deletes its members from the member tree in small steps. The steps do not change the logical state: see
 * {@link BTreeCollection}. Confined to its shard's lock.
 */
final class SortedSetLazyDeleter {
    /** A shorter range is removed from both trees at once. */
    static final int RANGE_MIN = 256;

    /** The maximum number of pending ranges. Ranges beyond this limit are deleted in one step. */
    private static final int RANGES_MAX = 1024;

    /**
     * A pending range in a retained earlier version of the score tree. Processed members are cut out of that version,
     * which frees their pages.
     */
    private static final class Range {
        private final byte[] key;
        private final long from;
        private long root;
        private long count;

        Range(byte[] key, long root, long from, long count) {
            this.key = key;
            this.root = root;
            this.from = from;
            this.count = count;
        }
    }

    private final KeySpace keys;
    private final Deque<Range> ranges = new ArrayDeque<>();
    private final BTreeEditor editor;
    private final BTreeCollection set;
    private final BTreeCursor rangeCursor = new BTreeCursor(true);
    private final CollectionElement item = new CollectionElement();
    private final NativeBuffer key = new NativeBuffer(0);

    SortedSetLazyDeleter(KeySpace keys, BTreeEditor editor) {
        this.keys = keys;
        this.editor = editor;
        this.set = new BTreeCollection(editor);
    }

    /** Schedules a range of a tree for deletion from the member tree of the named sorted set. Retains the root. */
    void add(long name, int nameLength, long root, long from, long count) {
        BTreePageAllocator.retain(root);
        ranges.add(new Range(RawMemory.toArray(name, nameLength), root, from, count));
        if (keys.journal.isOpen()) {
            keys.journal.add(() -> keys.pages.release(ranges.removeLast().root));
        }
    }

    /**
     * Like {@link #remove}, but waits for the commit if the undo journal is open. A rollback can restore trees that
     * still have the leftovers of the pending ranges.
     */
    void removeAfterWrite(long limit) {
        if (!keys.journal.isOpen()) {
            var _ = remove(limit);
        } else if (!ranges.isEmpty()) {
            keys.journal.add(new UndoJournal.Entry() {
                @Override
                public void rollBack() {
                    // Nothing was deleted yet.
                }

                @Override
                public void commit() {
                    var _ = remove(limit);
                }
            });
        }
    }

    /**
     * Processes about {@code limit} members, and returns false if none was pending. Must not be called while a
     * collection is being modified.
     */
    boolean remove(long limit) {
        while (ranges.size() > RANGES_MAX) {
            var _ = remove(ranges.removeLast(), Long.MAX_VALUE);
        }
        boolean hadPending = !ranges.isEmpty();
        if (hadPending && remove(ranges.getFirst(), limit)) {
            ranges.removeFirst();
        }
        return hadPending;
    }

    /** Returns true if the range is done. */
    private boolean remove(Range range, long limit) {
        long name = key.ensureCapacity(range.key.length, 0);
        RawMemory.copy(range.key, 0, name, range.key.length);
        long slot = keys.table.slotOf(keys.table.hashOf(name, range.key.length), name, range.key.length);
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        if (entry != 0
                && KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES)
                && KeyValueEntry.type(entry) == ValueType.SORTED_SET) {
            set.open(entry);
            rangeCursor.root = range.root;
            long processed = 0;
            while (processed < Math.min(limit, range.count) && set.hasLeftovers()) {
                rangeCursor.seek(range.from + processed++);
                rangeCursor.read(item);
                set.removeLeftover(item);
            }
            var _ = set.putSizeAndRoots(KeyValueEntry.value(entry));
            editor.removeRange(rangeCursor, range.from, processed);
            range.root = rangeCursor.root;
            range.count -= processed;
            if (range.count > 0 && set.hasLeftovers()) {
                return false;
            }
        }
        keys.pages.release(range.root);
        return true;
    }
}
