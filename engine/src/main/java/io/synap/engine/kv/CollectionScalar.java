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
 * A member, value or score of a collection item, taken from an operation or decoded from storage. Confined to its
 * owner, which reuses it.
 *
 * <p>The encoding starts with a varint, and equal content has an equal encoding:
 *
 * <pre>
 * 2n + 1  the non-negative integer n: a text in canonical form, or a score
 * 4n      n bytes follow
 * 2       a negative integer: its complement follows as a varint
 * 6       a long text, only in trees: its address follows, see {@link LargeValueAllocator}
 * 10      a score: its 8 bytes follow
 * 14      a score: the score times 100 follows as a varint
 * 18      not a scalar: the deadline tag of a {@link CollectionElement}
 * </pre>
 */
final class CollectionScalar {
    /** Longer texts are not stored within the pages of trees. */
    static final int INLINE_BYTES_MAX = 448;

    /** The maximum overhead of the encoding, in addition to the bytes of a text. */
    static final int HEAD_BYTES_MAX = 1 + Varint.BYTES_MAX;

    private static final int INLINE_TEXT = 0;
    private static final int INTEGER = 1;
    private static final int NEGATIVE = 2;
    private static final int LARGE_TEXT = 6;
    private static final int DOUBLE = 10;
    private static final int HUNDREDTHS = 14;

    /** The size of the separately allocated pieces of a long text. */
    private static final int PIECE_BYTES = LargeValueAllocator.CHUNK_BYTES;

    /** A double represents every integer up to this magnitude exactly. */
    private static final long EXACT_INTEGER_MAX = 1L << 53;

    /**
     * The representation: INLINE_TEXT, INTEGER, LARGE_TEXT, DOUBLE or HUNDREDTHS. The last three constants are also
     * their tags in the encoding.
     */
    private int kind;
    /** The integer, the address of the large value, the bits of the double, or the hundredths. */
    private long payload;
    /** The address of the text as contiguous bytes; 0 until they are needed. */
    private long address;

    private int length;
    private @Nullable NativeBuffer textBuffer;

    /**
     * Refers to the text at a native address, without copying it. A canonical decimal integer is stored as a number.
     */
    CollectionScalar setText(long text, int textLength) {
        boolean integer = RespText.isLong(text, textLength);
        kind = integer ? INTEGER : INLINE_TEXT;
        payload = integer ? RespText.toLong(text, textLength) : 0;
        address = text;
        length = textLength;
        return this;
    }

    /** Sets a score in the first encoding that is exact: an integer, hundredths, or the 8 bytes of the double. */
    CollectionScalar setScore(double score) {
        long bits = Double.doubleToRawLongBits(score);
        long truncated = (long) score;
        long hundredths = Math.round(score * 100);
        if (Double.doubleToRawLongBits((double) truncated) == bits
                && truncated > -EXACT_INTEGER_MAX
                && truncated < EXACT_INTEGER_MAX) {
            return set(INTEGER, truncated);
        }
        return hundredths > 0 && hundredths < Integer.MAX_VALUE && hundredths / 100.0 == score
                ? set(HUNDREDTHS, hundredths)
                : set(DOUBLE, bits);
    }

    /** Takes the content of a decoded scalar. It stays valid as long as that scalar's encoded bytes do. */
    void setFrom(CollectionScalar other) {
        set(other.kind, other.payload);
        address = kind == INLINE_TEXT ? other.address : 0;
        length = other.length;
    }

    private CollectionScalar set(int newKind, long newPayload) {
        kind = newKind;
        payload = newPayload;
        address = 0;
        return this;
    }

    /** Decodes the scalar at an address, and returns the address after it. */
    long read(long encoded) {
        long cursor = readVarintIntoPayload(encoded);
        long head = payload;
        // The header 4n announces n bytes of text, and an odd header is an integer. Any other header is a tag.
        if ((head & 3) == 0) {
            kind = INLINE_TEXT;
            address = cursor;
            length = (int) (head >>> 2);
            return cursor + length;
        }
        if ((head & 1) != 0) {
            set(INTEGER, head >>> 1);
            return cursor;
        }
        return readTagged((int) head, cursor);
    }

    /** Returns the address after an encoded scalar. */
    static long skip(long encoded) {
        long cursor = encoded;
        int lastByte = RawMemory.getByte(cursor++);
        // The low bits 10 identify the tags NEGATIVE, LARGE_TEXT, DOUBLE and HUNDREDTHS.
        if ((lastByte & 3) == 2) {
            if (lastByte != NEGATIVE && lastByte != HUNDREDTHS) {
                return cursor + Long.BYTES;
            }
            // A varint follows the tag. With -1, the loop below skips it (continuation bit set) and expects no text
            // after it (low bit set).
            lastByte = -1;
        }
        boolean hasBytes = (lastByte & 1) == 0;
        long head = lastByte & 0x7f;
        for (int shift = 7; lastByte < 0; shift += 7) {
            lastByte = RawMemory.getByte(cursor++);
            head |= (long) (lastByte & 0x7f) << shift;
        }
        return hasBytes ? cursor + (head >>> 2) : cursor;
    }

    /**
     * A quick pre-check for equality: false if the text encoded between the two addresses certainly differs. It
     * compares the last byte of a text, or the first encoded byte of an integer. Only for packed collections.
     */
    boolean mayEqualEncoded(long encoded, long end) {
        if (kind == INLINE_TEXT) {
            return length == 0 || RawMemory.getByte(end - 1) == RawMemory.getByte(address + length - 1);
        }
        return (RawMemory.getByte(encoded) & 0x7f) == (payload < 0 ? NEGATIVE : (payload << 1 | 1) & 0x7f);
    }

    private long readTagged(int head, long cursor) {
        if (head == NEGATIVE || head == HUNDREDTHS) {
            long end = readVarintIntoPayload(cursor);
            set(head == NEGATIVE ? INTEGER : HUNDREDTHS, head == NEGATIVE ? ~payload : payload);
            return end;
        }
        set(head, RawMemory.getLong(cursor));
        length = head == LARGE_TEXT ? LargeValueAllocator.length(payload) : 0;
        return cursor + Long.BYTES;
    }

    /** Reads a varint into {@link #payload}, and returns the address after it. */
    private long readVarintIntoPayload(long encoded) {
        long cursor = encoded;
        int lastByte = RawMemory.getByte(cursor++);
        long sum = lastByte & 0x7f;
        for (int shift = 7; lastByte < 0; shift += 7) {
            lastByte = RawMemory.getByte(cursor++);
            sum |= (long) (lastByte & 0x7f) << shift;
        }
        payload = sum;
        return cursor;
    }

    /**
     * Encodes this scalar at the target, and returns the address after it.
     *
     * @param largeValues the allocator for long texts in a tree; null for a packed collection
     */
    long put(long target, @Nullable LargeValueAllocator largeValues) {
        if (largeValues != null && kind == LARGE_TEXT) {
            largeValues.retain(payload);
        } else if (largeValues != null && kind == INLINE_TEXT && length > INLINE_BYTES_MAX) {
            // Remember the large value, so that the collection's second tree shares it.
            kind = LARGE_TEXT;
            payload = largeValues.create(length);
            LargeValueAllocator.write(payload, 0, length, address);
        }
        if (kind == INLINE_TEXT) {
            long cursor = Varint.put(target, (long) length << 2);
            RawMemory.copy(address, cursor, length);
            return cursor + length;
        }
        if (kind == INTEGER) {
            return payload >= 0
                    ? Varint.put(target, payload << 1 | 1)
                    : Varint.put(Varint.put(target, NEGATIVE), ~payload);
        }
        long cursor = Varint.put(target, kind);
        if (kind == HUNDREDTHS) {
            return Varint.put(cursor, payload);
        }
        RawMemory.putLong(cursor, payload);
        return cursor + Long.BYTES;
    }

    /** The maximum number of bytes that {@link #put} writes for a packed collection. */
    int encodedBytesMax() {
        return HEAD_BYTES_MAX + (kind == INLINE_TEXT ? length : 0);
    }

    boolean isInteger() {
        return kind == INTEGER;
    }

    long integer() {
        return payload;
    }

    double score() {
        return kind == INTEGER ? (double) payload : kind == DOUBLE ? Double.longBitsToDouble(payload) : payload / 100.0;
    }

    /** The address of the large value that holds the text; 0 if the text is inline. */
    long largeValueAddress() {
        return kind == LARGE_TEXT ? payload : 0;
    }

    /** The length of the text. */
    int length() {
        return kind == INTEGER ? RespText.decimalLength(payload) : length;
    }

    /** The address of the text. It is valid until this scalar is set or decoded again. */
    long address() {
        return address != 0 || kind == INLINE_TEXT ? address : materializeText();
    }

    /**
     * Returns the address of the text as contiguous bytes, formatting an integer or joining the pieces of a long text
     * if necessary.
     */
    private long materializeText() {
        if (kind == LARGE_TEXT && length <= PIECE_BYTES) {
            return LargeValueAllocator.address(payload, 0);
        }
        if (textBuffer == null) {
            textBuffer = new NativeBuffer(RespText.LONG_DIGITS_MAX);
        }
        if (kind == INTEGER) {
            address = textBuffer.address();
            var _ = RespText.putLong(address, payload);
        } else {
            address = textBuffer.ensureCapacity(length, 0);
            LargeValueAllocator.copy(payload, 0, length, address);
        }
        return address;
    }

    /** Frees the copy of a long text. */
    void releaseOversizedBuffer() {
        if (textBuffer != null && textBuffer.capacity() > 4 * PIECE_BYTES) {
            textBuffer = null;
        }
    }

    /** The address of the piece of the text that starts at this offset, which must be a multiple of the piece size. */
    private long pieceAddress(int from) {
        return kind == LARGE_TEXT ? LargeValueAllocator.address(payload, from) : address() + from;
    }

    boolean hasSameText(CollectionScalar other) {
        if (kind == INTEGER || other.kind == INTEGER) {
            return kind == other.kind && payload == other.payload;
        }
        if (length != other.length) {
            return false;
        }
        return (kind == INLINE_TEXT && other.kind == INLINE_TEXT)
                ? RawMemory.contentEquals(address, other.address, length)
                : compareText(other) == 0;
    }

    /** Compares two texts lexicographically, as unsigned bytes. */
    int compareText(CollectionScalar other) {
        if (kind == INTEGER && other.kind == INTEGER && payload == other.payload) {
            return 0;
        }
        int common = Math.min(length(), other.length());
        for (int from = 0; from < common; from += PIECE_BYTES) {
            int order = RawMemory.compare(
                    pieceAddress(from), other.pieceAddress(from), Math.min(PIECE_BYTES, common - from));
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(length(), other.length());
    }

    /** A hash of the text that is the same on every replica. */
    long hash() {
        int total = length();
        long hash = 0;
        for (int from = 0; from < total; from += PIECE_BYTES) {
            hash = SipHash.hash(pieceAddress(from), Math.min(PIECE_BYTES, total - from), hash);
        }
        return hash;
    }

    /** Mixes a decoded scalar into a digest. */
    long digest(long state, ShardDigestRange range) {
        return kind == LARGE_TEXT
                ? LargeValueAllocator.digest(payload, state, range)
                : KeyHash.mix(state + kind, kind == INLINE_TEXT ? KeyHash.hash(address, length, 0) : payload);
    }
}
