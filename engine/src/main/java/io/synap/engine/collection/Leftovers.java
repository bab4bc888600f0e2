package io.synap.engine.collection;

import io.synap.engine.kv.Entry;
import io.synap.engine.kv.KeySpace;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.ValueType;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Removes the members of long ranges from the first tree of their sorted set, in small steps after the range was cut out of the second.
 * Confined to its shard's lock. That is no change of the state: see {@link Trees}.
 */
final class Leftovers {
    /** A shorter range is removed from both trees at once. */
    static final int RANGE_MIN = 256;

    /** Further ranges are removed at once. */
    private static final int RANGES_MAX = 1024;

    /** The members of an earlier version of a tree, to which it holds a reference. */
    private static final class Range {
        private final byte[] key;
        private final long root;
        private final long end;
        private long next;

        Range(byte[] key, long root, long from, long count) {
            this.key = key;
            this.root = root;
            this.next = from;
            this.end = from + count;
        }
    }

    private final KeySpace keys;
    private final Deque<Range> ranges = new ArrayDeque<>();
    private final Trees set;
    private final Path removed = new Path(true);
    private final Item item = new Item();
    private final NativeBuffer key = new NativeBuffer(0);

    Leftovers(KeySpace keys, TreeEditor editor) {
        this.keys = keys;
        this.set = new Trees(editor);
    }

    /** Remembers items of a tree whose members may be left over in the sorted set of a key. */
    void add(long name, int nameLength, long root, long from, long count) {
        Pages.retain(root);
        ranges.add(new Range(Memory.toArray(name, nameLength), root, from, count));
    }

    /** Handles about this many members; returns true if more are left. No collection may be in the middle of a change. */
    boolean remove(long most) {
        while (ranges.size() > RANGES_MAX) {
            var _ = remove(ranges.removeLast(), Long.MAX_VALUE);
        }
        if (!ranges.isEmpty() && remove(ranges.getFirst(), most)) {
            ranges.removeFirst();
        }
        return !ranges.isEmpty();
    }

    /** Returns true if the range is done. */
    private boolean remove(Range range, long most) {
        long name = key.ensure(range.key.length, 0);
        Memory.copy(range.key, 0, name, range.key.length);
        long slot = keys.table.slotOf(keys.table.hashOf(name, range.key.length), name, range.key.length);
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        if (entry != 0 && Entry.has(entry, Entry.TREES) && Entry.type(entry) == ValueType.SORTED_SET) {
            set.open(entry);
            for (long done = 0; done < most && range.next < range.end && set.hasLeftovers(); done++) {
                removed.root = range.root;
                removed.seek(range.next++);
                removed.read(item);
                set.removeLeftover(item);
            }
            var _ = set.putRoots(Entry.value(entry));
            if (range.next < range.end && set.hasLeftovers()) {
                return false;
            }
        }
        keys.pages.release(range.root);
        return true;
    }
}
