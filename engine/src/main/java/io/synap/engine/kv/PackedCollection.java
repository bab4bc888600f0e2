package io.synap.engine.kv;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * A small collection: the value of its entry is a u16 count and the {@link CollectionElement}s in their order. A hash with deadlines ends as {@link
 * KeyValueEntry#TIMED} describes. Changes are made in a copy.
 */
final class PackedCollection extends EncodedCollection {
    /** As in Redis: for hashes, lists and sets of integers, and for other sets and sorted sets. */
    static final int ITEMS_MAX = 512;

    private static final int MEMBERS_MAX = 128;
    private static final int COUNT_BYTES = 2;
    private static final int BYTES_MAX = KeyValueEntry.INLINE_VALUE_BYTES_MAX - KeyValueEntry.TIMED_BYTES;

    private long address;
    /** With the count, and without the end of a hash with deadlines. */
    private int length;

    private int count;
    /** Whether it is a set that has only had integers. */
    private boolean integers;
    /** Whether a field may have a deadline. */
    private boolean timed;

    private int rank;
    /** Where the items start, up to the rank {@link #known}. */
    private final char[] offsets = new char[ITEMS_MAX + 1];

    private int known;
    private @Nullable NativeBuffer copy;

    PackedCollection open(long entry) {
        create(KeyValueEntry.type(entry));
        integers = KeyValueEntry.has(entry, KeyValueEntry.INTEGERS);
        timed = KeyValueEntry.has(entry, KeyValueEntry.TIMED);
        address = KeyValueEntry.value(entry);
        length = KeyValueEntry.valueLength(entry) - (timed ? KeyValueEntry.TIMED_BYTES : 0);
        count = RawMemory.getUnsignedShort(address);
        return this;
    }

    PackedCollection create(ValueType newType) {
        type = newType;
        integers = newType == ValueType.SET;
        timed = false;
        length = COUNT_BYTES;
        count = 0;
        offsets[0] = COUNT_BYTES;
        known = 0;
        return this;
    }

    /** Reads a copy of another one. */
    PackedCollection copyOf(PackedCollection other) {
        create(other.type);
        timed = other.timed;
        address = other.address;
        length = other.length;
        count = other.count;
        makeCopy(length);
        return this;
    }

    /** Continues in a copy with capacity for any change. */
    PackedCollection changeable() {
        makeCopy(2 * KeyValueEntry.INLINE_VALUE_BYTES_MAX);
        return this;
    }

    private void makeCopy(int capacity) {
        if (copy == null) {
            copy = new NativeBuffer(capacity);
        }
        if (address != copy.address() && count > 0) {
            RawMemory.copy(address, copy.address(), length);
        }
        address = copy.address();
    }

    /** Describes it as the content of its entry, after a change. */
    ValuePatch into(ValuePatch content) {
        RawMemory.putShort(address, (short) count);
        long first = Long.MAX_VALUE;
        long last = 0;
        boolean any = false;
        for (int at = 0; timed && at < count; at++) {
            seek(at);
            long deadline = item.deadline == 0 ? Long.MAX_VALUE : item.deadline;
            any |= item.deadline != 0;
            first = Math.min(first, deadline);
            last = Math.max(last, deadline);
        }
        int form = KeyValueEntry.form(type) | (integers ? KeyValueEntry.INTEGERS : 0) | (any ? KeyValueEntry.TIMED : 0);
        return content.collection(
                form, address, length + (any ? KeyValueEntry.putTimed(address + length, first, last) : 0), false);
    }

    /** Whether it stays small with this item. */
    boolean canHold(CollectionElement given, boolean replaces) {
        boolean few =
                type == ValueType.SORTED_SET || (type == ValueType.SET && !(integers && given.member.isInteger()));
        return (replaces || count < (few ? MEMBERS_MAX : ITEMS_MAX))
                && length + given.bytesMax(hasPairs()) <= BYTES_MAX;
    }

    @Override
    long count() {
        return count;
    }

    @Override
    void seek(long wanted) {
        rank = (int) wanted;
        int offset = offset(rank);
        offsets[rank + 1] = (char) (item.read(address + offset, hasPairs()) - address);
        known = Math.max(known, rank + 1);
    }

    private int offset(int wanted) {
        if (wanted == count) {
            return length;
        }
        for (boolean pairs = hasPairs(); known < wanted; known++) {
            offsets[known + 1] = (char) (CollectionElement.skip(address + offsets[known], pairs) - address);
        }
        return offsets[wanted];
    }

    @Override
    void step(int direction) {
        seek(rank + (long) direction);
    }

    @Override
    boolean find(CollectionElement wanted) {
        boolean pairs = hasPairs();
        long at = address + COUNT_BYTES;
        for (int i = 0; i < count; i++) {
            long member = timed ? CollectionElement.member(at) : at;
            at = CollectionScalar.skip(member);
            if (wanted.member.mayBeAt(member, at)) {
                known = Math.max(known, i);
                seek(i);
                if (item.member.hasSameText(wanted.member)) {
                    return true;
                }
            }
            at = pairs ? CollectionScalar.skip(at) : at;
            offsets[i + 1] = (char) (at - address);
        }
        known = count;
        return false;
    }

    @Override
    long rankOfFound() {
        return rank;
    }

    @Override
    long countBefore(CollectionElement wanted, int tie) {
        int low = 0;
        for (int high = count; low < high; ) {
            seek((low + high) >>> 1);
            if (integers ? wanted.member.integer() > item.member.integer() : wanted.compareByScore(item, tie) > 0) {
                low = rank + 1;
            } else {
                high = rank;
            }
        }
        return low;
    }

    @Override
    long countExpired(long now) {
        int expired = 0;
        for (int at = 0; timed && at < count; at++) {
            seek(at);
            expired += item.isExpired(now) ? 1 : 0;
        }
        return expired;
    }

    @Override
    void put(CollectionElement given, boolean found) {
        integers &= given.member.isInteger();
        timed |= given.deadline != 0;
        if (type != ValueType.SORTED_SET && !integers) {
            putAt(found ? rank : count, given, found);
            return;
        }
        if (found) {
            removeFound();
        }
        putAt(countBefore(given, 0), given, false);
    }

    @Override
    void removeFound() {
        removeRange(rank, 1);
    }

    @Override
    long removeExpired(long now, long most) {
        int removed = 0;
        for (int at = 0; at < count && removed < most; ) {
            seek(at);
            if (item.isExpired(now)) {
                removeFound();
                removed++;
            } else {
                at++;
            }
        }
        return removed;
    }

    @Override
    void putAt(long at, CollectionElement given, boolean replaces) {
        changeable();
        // The item may refer to the present bytes, so it is written behind the longest result first.
        long stored = address + KeyValueEntry.INLINE_VALUE_BYTES_MAX;
        int bytes = (int) (given.put(stored, hasPairs(), null) - stored);
        RawMemory.copy(stored, splice((int) at, replaces ? 1 : 0, bytes), bytes);
        count++;
    }

    @Override
    void removeRange(long from, long items) {
        changeable();
        var _ = splice((int) from, (int) items, 0);
    }

    /** Replaces items with a gap of this length, and returns its address. */
    private long splice(int from, int items, int bytes) {
        int start = offset(from);
        int end = offset(from + items);
        RawMemory.copy(address + end, address + start + bytes, (long) length - end);
        length += bytes - (end - start);
        count -= items;
        known = Math.min(known, from);
        return address + start;
    }
}
