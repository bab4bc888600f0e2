package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.RawMemory;
import org.jspecify.annotations.Nullable;

/**
 * One item of a collection. Confined to its owner, which reuses it.
 *
 * <pre>
 * u8 18, i64 deadline   only for a field that has one
 * cell                  the member, see {@link CollectionScalar}
 * cell                  the value or score; only in a pair, which is an item of a hash or sorted set
 * </pre>
 */
final class CollectionElement {
    private static final byte DEADLINE = 18;
    private static final int DEADLINE_BYTES = 1 + Long.BYTES;

    /** The most that an item needs in a tree. */
    static final int TREE_BYTES_MAX =
            DEADLINE_BYTES + 2 * (CollectionScalar.HEAD_BYTES_MAX + CollectionScalar.INLINE_BYTES_MAX);

    final CollectionScalar member;
    final CollectionScalar value = new CollectionScalar();
    /** 0 for none. */
    long deadline;

    CollectionElement() {
        this.member = new CollectionScalar();
    }

    /** An item that has the member of another one. */
    CollectionElement(CollectionElement other) {
        this.member = other.member;
    }

    /** Returns the address after it. */
    long read(long stored, boolean pair) {
        if (!pair) {
            deadline = 0;
            return member.read(stored);
        }
        boolean timed = RawMemory.getByte(stored) == DEADLINE;
        deadline = timed ? RawMemory.getLong(stored + 1) : 0;
        return value.read(member.read(timed ? stored + DEADLINE_BYTES : stored));
    }

    /** The address of the member in a stored item. */
    static long member(long stored) {
        return RawMemory.getByte(stored) == DEADLINE ? stored + DEADLINE_BYTES : stored;
    }

    /** The address after a stored item. */
    static long skip(long stored, boolean pair) {
        return pair ? CollectionScalar.skip(CollectionScalar.skip(member(stored))) : CollectionScalar.skip(stored);
    }

    /** Returns the address after it; see {@link CollectionScalar#put}. */
    long put(long target, boolean pair, @Nullable LargeValueAllocator larges) {
        long at = target;
        if (deadline != 0) {
            RawMemory.putByte(at, DEADLINE);
            RawMemory.putLong(at + 1, deadline);
            at += DEADLINE_BYTES;
        }
        at = member.put(at, larges);
        return pair ? value.put(at, larges) : at;
    }

    /** The most bytes that it needs in a packed collection. */
    long bytesMax(boolean pair) {
        return (long) DEADLINE_BYTES + member.bytesMax() + (pair ? value.bytesMax() : 0);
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
        double own = value.score();
        double others = other.value.score();
        if (own != others) {
            return own < others ? -1 : 1;
        }
        return tie != 0 ? tie : member.compareText(other.member);
    }
}
