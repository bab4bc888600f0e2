package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.RawMemory;
import org.jspecify.annotations.Nullable;

/**
 * One item of a collection. Confined to its owner, which reuses it. Its encoding is:
 *
 * <pre>
 * u8 18, i64 deadline   only for a hash field with a deadline
 * scalar                the member, see {@link CollectionScalar}
 * scalar                the value or score; only in a pair, which is an item of a hash or sorted set
 * </pre>
 */
final class CollectionElement {
    private static final byte DEADLINE_TAG = 18;
    private static final int DEADLINE_BYTES = 1 + Long.BYTES;

    /** The maximum encoded size of an item in a B-tree. */
    static final int TREE_BYTES_MAX =
            DEADLINE_BYTES + 2 * (CollectionScalar.HEAD_BYTES_MAX + CollectionScalar.INLINE_BYTES_MAX);

    final CollectionScalar member;
    final CollectionScalar value = new CollectionScalar();
    /** The field's deadline; 0 for none. */
    long deadline;

    CollectionElement() {
        this.member = new CollectionScalar();
    }

    /** Creates an item that shares the member object of another item. */
    CollectionElement(CollectionElement other) {
        this.member = other.member;
    }

    /** Decodes the item at an address, and returns the address after it. */
    long read(long address, boolean isPair) {
        if (!isPair) {
            deadline = 0;
            return member.read(address);
        }
        boolean hasDeadline = RawMemory.getByte(address) == DEADLINE_TAG;
        deadline = hasDeadline ? RawMemory.getLong(address + 1) : 0;
        return value.read(member.read(hasDeadline ? address + DEADLINE_BYTES : address));
    }

    /** The address of the member in a stored item. */
    static long member(long address) {
        return RawMemory.getByte(address) == DEADLINE_TAG ? address + DEADLINE_BYTES : address;
    }

    /** The address after a stored item. */
    static long skip(long address, boolean isPair) {
        return isPair ? CollectionScalar.skip(CollectionScalar.skip(member(address))) : CollectionScalar.skip(address);
    }

    /** Encodes this item at the target, and returns the address after it; see {@link CollectionScalar#put}. */
    long put(long target, boolean isPair, @Nullable LargeValueAllocator largeValues) {
        long cursor = target;
        if (deadline != 0) {
            RawMemory.putByte(cursor, DEADLINE_TAG);
            RawMemory.putLong(cursor + 1, deadline);
            cursor += DEADLINE_BYTES;
        }
        cursor = member.put(cursor, largeValues);
        return isPair ? value.put(cursor, largeValues) : cursor;
    }

    /** The maximum encoded size of this item in a packed collection. */
    long bytesMax(boolean isPair) {
        return (long) DEADLINE_BYTES + member.encodedBytesMax() + (isPair ? value.encodedBytesMax() : 0);
    }

    boolean isExpired(long now) {
        return deadline != 0 && deadline <= now;
    }

    /**
     * The order of a sorted set: negative if this item is before the other one.
     *
     * @param tie if it is not 0, the result for equal scores
     */
    int compareByScore(CollectionElement other, int tie) {
        double score = value.score();
        double otherScore = other.value.score();
        if (score != otherScore) {
            return score < otherScore ? -1 : 1;
        }
        return tie != 0 ? tie : member.compareText(other.member);
    }
}
