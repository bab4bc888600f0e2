package io.synap.engine.kv;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * A small collection, stored contiguously like a Redis listpack. Its entry's value is a u16 count, followed by the
 * {@link CollectionElement}s in order. For a hash with field TTLs ({@link KeyValueEntry#HAS_FIELD_TTLS}), the earliest and
 * latest field deadlines follow. Changes are made in a scratch copy.
 *
 * <p>This object is also a cursor: {@code seek} and {@code find} load the inherited field {@code item}, and {@code put}
 * and {@code removeFound} act on the position of the preceding {@code find}.
 */
final class PackedCollection extends EncodedCollection {
    /** The maximum item count of a hash, a list or a set of integers. */
    static final int ITEMS_MAX = 512;

    /** The maximum item count of any other set or a sorted set, as in Redis. */
    private static final int MEMBERS_MAX = 128;

    private static final int COUNT_BYTES = 2;
    private static final int BYTES_MAX = KeyValueEntry.INLINE_VALUE_BYTES_MAX - KeyValueEntry.TTL_TRAILER_BYTES;

    private long address;
    /** The encoded length, including the count but not the deadline trailer. */
    private int length;

    private int count;
    /** Whether this is a set that has only ever contained integers. */
    private boolean isIntegerSet;
    /** Whether a field may have a deadline. */
    private boolean mayHaveDeadlines;

    private int currentRank;
    /** The cached start offsets of the items as unsigned 16-bit numbers, valid up to {@link #lastIndexedRank}. */
    private final char[] offsets = new char[ITEMS_MAX + 1];

    private int lastIndexedRank;
    private @Nullable NativeBuffer scratchCopy;

    PackedCollection open(long entry) {
        create(KeyValueEntry.type(entry));
        isIntegerSet = KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.INTEGERS);
        mayHaveDeadlines = KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.HAS_FIELD_TTLS);
        address = KeyValueEntry.value(entry);
        length = KeyValueEntry.valueLength(entry) - (mayHaveDeadlines ? KeyValueEntry.TTL_TRAILER_BYTES : 0);
        count = RawMemory.getUnsignedShort(address);
        return this;
    }

    PackedCollection create(ValueType newType) {
        type = newType;
        isIntegerSet = newType == ValueType.SET;
        mayHaveDeadlines = false;
        length = COUNT_BYTES;
        count = 0;
        offsets[0] = COUNT_BYTES;
        lastIndexedRank = 0;
        return this;
    }

    /** Opens a private copy of another collection. */
    PackedCollection copyOf(PackedCollection other) {
        create(other.type);
        mayHaveDeadlines = other.mayHaveDeadlines;
        address = other.address;
        length = other.length;
        count = other.count;
        makeCopy(length);
        return this;
    }

    /** Moves the content to a scratch copy that has capacity for any change. */
    PackedCollection makeWritable() {
        makeCopy(2 * KeyValueEntry.INLINE_VALUE_BYTES_MAX);
        return this;
    }

    private void makeCopy(int capacity) {
        if (scratchCopy == null) {
            scratchCopy = new NativeBuffer(capacity);
        }
        if (address != scratchCopy.address() && count > 0) {
            RawMemory.copy(address, scratchCopy.address(), length);
        }
        address = scratchCopy.address();
    }

    /** Finishes the encoding after a change, and returns the patch that stores it in the entry. */
    ValuePatch toValuePatch(ValuePatch patch) {
        RawMemory.putShort(address, (short) count);
        long firstDeadline = Long.MAX_VALUE;
        long lastDeadline = 0;
        boolean hasDeadlines = false;
        for (int index = 0; mayHaveDeadlines && index < count; index++) {
            seek(index);
            long deadline = item.deadline == 0 ? Long.MAX_VALUE : item.deadline;
            hasDeadlines |= item.deadline != 0;
            firstDeadline = Math.min(firstDeadline, deadline);
            lastDeadline = Math.max(lastDeadline, deadline);
        }
        int encodingFlags = KeyValueEntry.encodingFlags(type)
                | (isIntegerSet ? KeyValueEntry.INTEGERS : 0)
                | (hasDeadlines ? KeyValueEntry.HAS_FIELD_TTLS : 0);
        return patch.collection(
                encodingFlags,
                address,
                length
                        + (hasDeadlines
                                ? KeyValueEntry.putDeadlineTrailer(address + length, firstDeadline, lastDeadline)
                                : 0),
                /* inPlace= */ false);
    }

    /** Whether the collection stays within the packed limits with this element. */
    boolean canHold(CollectionElement element, boolean replaces) {
        boolean hasLowerLimit = type == ValueType.SORTED_SET
                || (type == ValueType.SET && !(isIntegerSet && element.member.isInteger()));
        return (replaces || count < (hasLowerLimit ? MEMBERS_MAX : ITEMS_MAX))
                && length + element.bytesMax(hasPairs()) <= BYTES_MAX;
    }

    @Override
    long count() {
        return count;
    }

    @Override
    void seek(long targetRank) {
        currentRank = (int) targetRank;
        int offset = offset(currentRank);
        offsets[currentRank + 1] = (char) (item.read(address + offset, hasPairs()) - address);
        lastIndexedRank = Math.max(lastIndexedRank, currentRank + 1);
    }

    private int offset(int targetRank) {
        if (targetRank == count) {
            return length;
        }
        for (boolean pairs = hasPairs(); lastIndexedRank < targetRank; lastIndexedRank++) {
            offsets[lastIndexedRank + 1] =
                    (char) (CollectionElement.skip(address + offsets[lastIndexedRank], pairs) - address);
        }
        return offsets[targetRank];
    }

    @Override
    void step(int direction) {
        seek(currentRank + (long) direction);
    }

    @Override
    boolean find(CollectionElement probe) {
        boolean pairs = hasPairs();
        long cursor = address + COUNT_BYTES;
        for (int i = 0; i < count; i++) {
            long member = mayHaveDeadlines ? CollectionElement.member(cursor) : cursor;
            cursor = CollectionScalar.skip(member);
            if (probe.member.mayEqualEncoded(member, cursor)) {
                lastIndexedRank = Math.max(lastIndexedRank, i);
                seek(i);
                if (item.member.hasSameText(probe.member)) {
                    return true;
                }
            }
            cursor = pairs ? CollectionScalar.skip(cursor) : cursor;
            offsets[i + 1] = (char) (cursor - address);
        }
        lastIndexedRank = count;
        return false;
    }

    @Override
    long rankOfFound() {
        return currentRank;
    }

    /**
     * Counts the items of a sorted set or integer set that sort before the probe.
     *
     * @param tieBreak for equal scores: 0 compares the members, -1 sorts the probe first, and 1 sorts it last
     */
    @Override
    long countBefore(CollectionElement probe, int tieBreak) {
        int low = 0;
        for (int high = count; low < high; ) {
            seek((low + high) >>> 1);
            if (isIntegerSet
                    ? probe.member.integer() > item.member.integer()
                    : probe.compareByScore(item, tieBreak) > 0) {
                low = currentRank + 1;
            } else {
                high = currentRank;
            }
        }
        return low;
    }

    @Override
    long countExpired(long now) {
        int expired = 0;
        for (int index = 0; mayHaveDeadlines && index < count; index++) {
            seek(index);
            expired += item.isExpired(now) ? 1 : 0;
        }
        return expired;
    }

    @Override
    void put(CollectionElement element, boolean memberExists) {
        isIntegerSet &= element.member.isInteger();
        mayHaveDeadlines |= element.deadline != 0;
        // Only sorted sets and integer sets are kept sorted. The other types keep their insertion order.
        if (type != ValueType.SORTED_SET && !isIntegerSet) {
            putAt(memberExists ? currentRank : count, element, memberExists);
            return;
        }
        if (memberExists) {
            removeFound();
        }
        putAt(countBefore(element, 0), element, /* replaces= */ false);
    }

    @Override
    void removeFound() {
        removeRange(currentRank, 1);
    }

    @Override
    long removeExpired(long now, long countMax) {
        int removed = 0;
        for (int index = 0; index < count && removed < countMax; ) {
            seek(index);
            if (item.isExpired(now)) {
                removeFound();
                removed++;
            } else {
                index++;
            }
        }
        return removed;
    }

    @Override
    void putAt(long index, CollectionElement element, boolean replaces) {
        makeWritable();
        // The element may point into the current bytes, so encode it first in the scratch space after the largest
        // possible result.
        long scratch = address + KeyValueEntry.INLINE_VALUE_BYTES_MAX;
        int bytes = (int) (element.put(scratch, hasPairs(), null) - scratch);
        RawMemory.copy(scratch, splice((int) index, replaces ? 1 : 0, bytes), bytes);
        count++;
    }

    @Override
    void removeRange(long from, long itemCount) {
        makeWritable();
        var _ = splice((int) from, (int) itemCount, 0);
    }

    /** Replaces items with a gap of this length, and returns its address. */
    private long splice(int from, int itemCount, int bytes) {
        int start = offset(from);
        int end = offset(from + itemCount);
        RawMemory.copy(address + end, address + start + bytes, (long) length - end);
        length += bytes - (end - start);
        count -= itemCount;
        lastIndexedRank = Math.min(lastIndexedRank, from);
        return address + start;
    }
}
