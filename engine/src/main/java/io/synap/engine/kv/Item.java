package io.synap.engine.kv;

import io.synap.engine.memory.LargeValues;
import io.synap.protocol.memory.Memory;
import org.jspecify.annotations.Nullable;

/**
 * One item of a collection. Confined to its owner, which reuses it.
 *
 * <pre>
 * u8 18, i64 deadline   only for a field that has one
 * cell                  the member, see {@link Cell}
 * cell                  the value or score; only in a pair, which is an item of a hash or sorted set
 * </pre>
 */
final class Item {
    private static final byte DEADLINE = 18;
    private static final int DEADLINE_BYTES = 1 + Long.BYTES;

    /** The most that an item needs in a tree. */
    static final int TREE_BYTES_MAX = DEADLINE_BYTES + 2 * (Cell.HEAD_BYTES_MAX + Cell.INLINE_BYTES_MAX);

    final Cell member;
    final Cell value = new Cell();
    /** 0 for none. */
    long deadline;

    Item() {
        this.member = new Cell();
    }

    /** An item that has the member of another one. */
    Item(Item other) {
        this.member = other.member;
    }

    /** Returns the address after it. */
    long read(long stored, boolean pair) {
        if (!pair) {
            deadline = 0;
            return member.read(stored);
        }
        boolean timed = Memory.getByte(stored) == DEADLINE;
        deadline = timed ? Memory.getLong(stored + 1) : 0;
        return value.read(member.read(timed ? stored + DEADLINE_BYTES : stored));
    }

    /** The address of the member in a stored item. */
    static long member(long stored) {
        return Memory.getByte(stored) == DEADLINE ? stored + DEADLINE_BYTES : stored;
    }

    /** The address after a stored item. */
    static long skip(long stored, boolean pair) {
        return pair ? Cell.skip(Cell.skip(member(stored))) : Cell.skip(stored);
    }

    /** Returns the address after it; see {@link Cell#put}. */
    long put(long target, boolean pair, @Nullable LargeValues larges) {
        long at = target;
        if (deadline != 0) {
            Memory.putByte(at, DEADLINE);
            Memory.putLong(at + 1, deadline);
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
    int compareByScore(Item other, int tie) {
        double own = value.score();
        double others = other.value.score();
        if (own != others) {
            return own < others ? -1 : 1;
        }
        return tie != 0 ? tie : member.compareText(other.member);
    }
}
