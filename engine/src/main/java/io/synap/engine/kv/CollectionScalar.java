package io.synap.engine.kv;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.Varint;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;
import io.synap.protocol.state.ShardDigestRange;
import org.jspecify.annotations.Nullable;

/**
 * A text or a score of an item: what an operation gives, or what was read from its stored form. Confined to its owner, which reuses it.
 *
 * <p>The stored form starts with a varint, and is the same for the same content:
 *
 * <pre>
 * 2n + 1  the integer n, from 0 on: a text in the canonical form, or a score
 * 4n      n bytes follow
 * 2       a negative integer: its complement follows as a varint
 * 6       a long text, only in trees: its address follows, see {@link LargeValueAllocator}
 * 10      a score: its 8 bytes follow
 * 14      a score: its hundredfold follows as a varint
 * 18      no cell, see {@link CollectionElement}
 * </pre>
 */
final class CollectionScalar {
    /** Longer texts are not stored within the pages of trees. */
    static final int INLINE_BYTES_MAX = 448;

    /** The most that the stored form needs in addition to the bytes of a text. */
    static final int HEAD_BYTES_MAX = 1 + Varint.BYTES_MAX;

    private static final int BYTES = 0;
    private static final int INTEGER = 1;
    private static final int NEGATIVE = 2;
    private static final int LARGE = 6;
    private static final int DOUBLE = 10;
    private static final int HUNDREDTHS = 14;

    private static final int PIECE_BYTES = LargeValueAllocator.PIECE_BYTES;
    private static final long EXACT_MAX = 1L << 53;

    /** BYTES, INTEGER, LARGE, DOUBLE or HUNDREDTHS. */
    private int kind;
    /** The integer, the address of the large value, the bits of the double, or the hundredths. */
    private long number;
    /** The bytes of the text in one place; 0 until they are needed. */
    private long address;

    private int length;
    private @Nullable NativeBuffer copy;

    CollectionScalar ofText(long text, int textLength) {
        boolean integer = RespText.isLong(text, textLength);
        kind = integer ? INTEGER : BYTES;
        number = integer ? RespText.toLong(text, textLength) : 0;
        address = text;
        length = textLength;
        return this;
    }

    CollectionScalar ofScore(double score) {
        long bits = Double.doubleToRawLongBits(score);
        long whole = (long) score;
        long hundredths = Math.round(score * 100);
        if (Double.doubleToRawLongBits((double) whole) == bits && whole > -EXACT_MAX && whole < EXACT_MAX) {
            return of(INTEGER, whole);
        }
        return hundredths > 0 && hundredths < Integer.MAX_VALUE && hundredths / 100.0 == score
                ? of(HUNDREDTHS, hundredths)
                : of(DOUBLE, bits);
    }

    /** Takes the content of a cell that was read; it stays valid as long as that stored form. */
    void ofStored(CollectionScalar other) {
        of(other.kind, other.number);
        address = kind == BYTES ? other.address : 0;
        length = other.length;
    }

    private CollectionScalar of(int newKind, long newNumber) {
        kind = newKind;
        number = newNumber;
        address = 0;
        return this;
    }

    /** Reads a stored form; returns the address after it. */
    long read(long stored) {
        long at = readVarint(stored);
        long head = number;
        if ((head & 3) == 0) {
            kind = BYTES;
            address = at;
            length = (int) (head >>> 2);
            return at + length;
        }
        if ((head & 1) != 0) {
            of(INTEGER, head >>> 1);
            return at;
        }
        return readRare((int) head, at);
    }

    /** The address after a stored form. */
    static long skip(long stored) {
        long at = stored;
        int last = RawMemory.getByte(at++);
        if ((last & 3) == 2) {
            if (last != NEGATIVE && last != HUNDREDTHS) {
                return at + Long.BYTES;
            }
            // A varint follows, as if it were the rest of an integer.
            last = -1;
        }
        boolean hasBytes = (last & 1) == 0;
        long head = last & 0x7f;
        for (int shift = 7; last < 0; shift += 7) {
            last = RawMemory.getByte(at++);
            head |= (long) (last & 0x7f) << shift;
        }
        return hasBytes ? at + (head >>> 2) : at;
    }

    /** False if the stored text between two addresses is certainly another one. Only for packed collections. */
    boolean mayBeAt(long stored, long end) {
        if (kind == BYTES) {
            return length == 0 || RawMemory.getByte(end - 1) == RawMemory.getByte(address + length - 1);
        }
        return (RawMemory.getByte(stored) & 0x7f) == (number < 0 ? NEGATIVE : (number << 1 | 1) & 0x7f);
    }

    private long readRare(int head, long at) {
        if (head == NEGATIVE || head == HUNDREDTHS) {
            long end = readVarint(at);
            of(head == NEGATIVE ? INTEGER : HUNDREDTHS, head == NEGATIVE ? ~number : number);
            return end;
        }
        of(head, RawMemory.getLong(at));
        length = head == LARGE ? LargeValueAllocator.length(number) : 0;
        return at + Long.BYTES;
    }

    private long readVarint(long stored) {
        long at = stored;
        int last = RawMemory.getByte(at++);
        long sum = last & 0x7f;
        for (int shift = 7; last < 0; shift += 7) {
            last = RawMemory.getByte(at++);
            sum |= (long) (last & 0x7f) << shift;
        }
        number = sum;
        return at;
    }

    /**
     * Writes the stored form; returns the address after it.
     *
     * @param larges for a tree: where a long text gets a reference
     */
    long put(long target, @Nullable LargeValueAllocator larges) {
        if (larges != null && kind == LARGE) {
            larges.retain(number);
        } else if (larges != null && kind == BYTES && length > INLINE_BYTES_MAX) {
            // A second tree shares it.
            kind = LARGE;
            number = larges.create(length);
            LargeValueAllocator.write(number, 0, length, address);
        }
        if (kind == BYTES) {
            long at = Varint.put(target, (long) length << 2);
            RawMemory.copy(address, at, length);
            return at + length;
        }
        if (kind == INTEGER) {
            return number >= 0
                    ? Varint.put(target, number << 1 | 1)
                    : Varint.put(Varint.put(target, NEGATIVE), ~number);
        }
        long at = Varint.put(target, kind);
        if (kind == HUNDREDTHS) {
            return Varint.put(at, number);
        }
        RawMemory.putLong(at, number);
        return at + Long.BYTES;
    }

    /** The most bytes that {@link #put} writes for a packed collection. */
    int bytesMax() {
        return HEAD_BYTES_MAX + (kind == BYTES ? length : 0);
    }

    boolean isInteger() {
        return kind == INTEGER;
    }

    long integer() {
        return number;
    }

    double score() {
        return kind == INTEGER ? (double) number : kind == DOUBLE ? Double.longBitsToDouble(number) : number / 100.0;
    }

    /** The large value that has the text; 0 if there is none. */
    long large() {
        return kind == LARGE ? number : 0;
    }

    /** The length of the text. */
    int length() {
        return kind == INTEGER ? RespText.length(number) : length;
    }

    /** The address of the text, until the cell gets another content. */
    long address() {
        return address != 0 || kind == BYTES ? address : assemble();
    }

    private long assemble() {
        if (kind == LARGE && length <= PIECE_BYTES) {
            return LargeValueAllocator.address(number, 0);
        }
        if (copy == null) {
            copy = new NativeBuffer(RespText.LONG_DIGITS_MAX);
        }
        if (kind == INTEGER) {
            address = copy.address();
            var _ = RespText.putLong(address, number);
        } else {
            address = copy.ensure(length, 0);
            LargeValueAllocator.copy(number, 0, length, address);
        }
        return address;
    }

    /** Frees the copy of a long text. */
    void shrink() {
        if (copy != null && copy.capacity() > 4 * PIECE_BYTES) {
            copy = null;
        }
    }

    /** The text from a multiple of the size of pieces on, to the next one. */
    private long piece(int from) {
        return kind == LARGE ? LargeValueAllocator.address(number, from) : address() + from;
    }

    boolean hasSameText(CollectionScalar other) {
        if (kind == INTEGER || other.kind == INTEGER) {
            return kind == other.kind && number == other.number;
        }
        if (length != other.length) {
            return false;
        }
        return (kind == BYTES && other.kind == BYTES)
                ? RawMemory.same(address, other.address, length)
                : compareText(other) == 0;
    }

    /** Compares unsigned bytes. */
    int compareText(CollectionScalar other) {
        if (kind == INTEGER && other.kind == INTEGER && number == other.number) {
            return 0;
        }
        int common = Math.min(length(), other.length());
        for (int from = 0; from < common; from += PIECE_BYTES) {
            int order = RawMemory.compare(piece(from), other.piece(from), Math.min(PIECE_BYTES, common - from));
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(length(), other.length());
    }

    /** A hash of the text that is the same on every copy. */
    long hash() {
        int total = length();
        long hash = 0;
        for (int from = 0; from < total; from += PIECE_BYTES) {
            hash = SipHash.hash(piece(from), Math.min(PIECE_BYTES, total - from), hash);
        }
        return hash;
    }

    /** Adds a cell that was read to a digest. */
    long digest(long state, ShardDigestRange sample) {
        return kind == LARGE
                ? LargeValueAllocator.digest(number, state, sample)
                : KeyHash.mix(state + kind, kind == BYTES ? KeyHash.hash(address, length, 0) : number);
    }
}
