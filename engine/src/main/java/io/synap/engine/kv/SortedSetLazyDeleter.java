package io.synap.engine.kv;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.ValueType;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Removes the members of long ranges from the first tree of their sorted set, in small steps after the range was cut out of the second.
 * Confined to its shard's lock. That is no change of the state: see {@link BTreeCollection}.
 */
final class SortedSetLazyDeleter {
    /** A shorter range is removed from both trees at once. */
    static final int RANGE_MIN = 256;

    /** Further ranges are removed at once. */
    private static final int RANGES_MAX = 1024;

    /** The members of an earlier version of a tree, to which it holds a reference. Those that are done are cut out, which frees their pages. */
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
    private final BTreeCursor removed = new BTreeCursor(true);
    private final CollectionElement item = new CollectionElement();
    private final NativeBuffer key = new NativeBuffer(0);

    SortedSetLazyDeleter(KeySpace keys, BTreeEditor editor) {
        this.keys = keys;
        this.editor = editor;
        this.set = new BTreeCollection(editor);
    }

    /** Remembers items of a tree whose members may be left over in the sorted set of a key. */
    void add(long name, int nameLength, long root, long from, long count) {
        BTreePageAllocator.retain(root);
        ranges.add(new Range(RawMemory.toArray(name, nameLength), root, from, count));
    }

    /** Handles about this many members; returns false if there were none. No collection may be in the middle of a change. */
    boolean remove(long most) {
        while (ranges.size() > RANGES_MAX) {
            var _ = remove(ranges.removeLast(), Long.MAX_VALUE);
        }
        boolean any = !ranges.isEmpty();
        if (any && remove(ranges.getFirst(), most)) {
            ranges.removeFirst();
        }
        return any;
    }

    /** Returns true if the range is done. */
    private boolean remove(Range range, long most) {
        long name = key.ensure(range.key.length, 0);
        RawMemory.copy(range.key, 0, name, range.key.length);
        long slot = keys.table.slotOf(keys.table.hashOf(name, range.key.length), name, range.key.length);
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        if (entry != 0
                && KeyValueEntry.has(entry, KeyValueEntry.TREES)
                && KeyValueEntry.type(entry) == ValueType.SORTED_SET) {
            set.open(entry);
            removed.root = range.root;
            long done = 0;
            while (done < Math.min(most, range.count) && set.hasLeftovers()) {
                removed.seek(range.from + done++);
                removed.read(item);
                set.removeLeftover(item);
            }
            var _ = set.putRoots(KeyValueEntry.value(entry));
            editor.removeRange(removed, range.from, done);
            range.root = removed.root;
            range.count -= done;
            if (range.count > 0 && set.hasLeftovers()) {
                return false;
            }
        }
        keys.pages.release(range.root);
        return true;
    }
}
