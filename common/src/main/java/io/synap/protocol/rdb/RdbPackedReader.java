package io.synap.protocol.rdb;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Reads the entries of a Redis listpack, ziplist or intset. Confined to its owner. Every method throws
 * {@link RdbException} for invalid input.
 */
final class RdbPackedReader {

    enum Format {
        /** u32 size, u16 count, entries that end with their own size, 255. */
        LISTPACK,
        /** u32 size, u32 offset of the last entry, u16 count, entries that start with the size of the one before, 255. */
        ZIPLIST,
        /** u32 size of an integer, u32 count, the integers. */
        INTSET
    }

    static final int END = 0xff;

    private static final int COUNT_UNKNOWN = 0xffff;

    private final Format format;
    private final byte[] bytes;
    private final int end;
    /** The first header field, in bytes: the integer width of an intset, or the total size of the other formats. */
    private final int width;

    /** The number of unread entries; negative if the header has no count. */
    private long remainingEntries;

    private int position;

    RdbPackedReader(Format format, byte[] bytes) {
        this.format = format;
        this.bytes = bytes;
        boolean isIntset = format == Format.INTSET;
        end = isIntset ? bytes.length : bytes.length - 1;
        width = (int) readSigned(4);
        if (isIntset) {
            remainingEntries = readSigned(4);
            check((width == 2 || width == 4 || width == 8) && remainingEntries * width == end - position);
        } else {
            var _ = advance(format == Format.ZIPLIST ? 4 : 0);
            long count = readSigned(2) & 0xffff;
            remainingEntries = count == COUNT_UNKNOWN ? -1 : count;
            check(width == bytes.length && (bytes[end] & 0xff) == END);
        }
    }

    boolean hasNext() {
        check(remainingEntries < 0 || (remainingEntries == 0) == (position == end));
        return position < end;
    }

    /** Returns the next entry. An integer is returned as decimal text. */
    byte[] next() {
        check(hasNext());
        remainingEntries--;
        return switch (format) {
            case INTSET -> RdbInput.toDecimalBytes(readSigned(width));
            case ZIPLIST -> readZiplistEntry();
            case LISTPACK -> {
                int start = position;
                byte[] entry = readListpackEntry();
                // Skip the backlen field, which repeats the entry's size. Redis 7.0 pads it with a leading zero byte
                // for some sizes.
                var _ = advance(backlenBytes(position - start) + (bytes[position] == 0 ? 1 : 0));
                yield entry;
            }
        };
    }

    long nextInteger() {
        try {
            return Long.parseLong(new String(next(), StandardCharsets.ISO_8859_1));
        } catch (NumberFormatException e) {
            throw RdbException.damaged("a packed entry is not an integer");
        }
    }

    /**
     * Returns the length of the "backlen" field that follows a listpack entry of this size. The field has seven bits in
     * each byte.
     */
    static int backlenBytes(int size) {
        return Math.ceilDiv(Integer.SIZE - Integer.numberOfLeadingZeros(size), 7);
    }

    /** Decodes an entry by the number of leading 1 bits in its first byte, as in Redis' listpack.c. */
    private byte[] readListpackEntry() {
        int first = readUnsignedByte();
        return switch (Integer.numberOfLeadingZeros(~first << 24)) {
            // 0xxxxxxx: a 7-bit unsigned integer.
            case 0 -> RdbInput.toDecimalBytes(first);
            // 10xxxxxx: a string with a 6-bit length.
            case 1 -> readString(first & 0x3f);
            // 110xxxxx: a 13-bit integer, which the shifts sign-extend.
            case 2 -> RdbInput.toDecimalBytes((first << 8 | readUnsignedByte()) << 19 >> 19);
            // 1110xxxx: a string with a 12-bit length.
            case 3 -> readString((first & 0xf) << 8 | readUnsignedByte());
            default -> {
                // 0xf0: a string with a 32-bit length. 0xf1 to 0xf4: an integer of 2, 3, 4 or 8 bytes.
                check(first <= 0xf4);
                yield first == 0xf0
                        ? readString(readSigned(4))
                        : RdbInput.toDecimalBytes(readSigned(first == 0xf4 ? 8 : first - 0xef));
            }
        };
    }

    private byte[] readZiplistEntry() {
        // Skip the previous entry's size: one byte, or 0xfe and four more.
        var _ = advance(readUnsignedByte() == 0xfe ? 4 : 0);
        int first = readUnsignedByte();
        // As in Redis' ziplist.c, a string has a length of 6 bits (00xxxxxx), 14 bits (01xxxxxx) or 32 big-endian bits
        // (0x80). All other encodings are integers.
        if (first < 0x80) {
            return readString(first < 0x40 ? first : (first & 0x3f) << 8 | readUnsignedByte());
        }
        return switch (first) {
            case 0x80 -> readString(Integer.reverseBytes((int) readSigned(4)));
            case 0xfe -> RdbInput.toDecimalBytes(readSigned(1));
            case 0xc0 -> RdbInput.toDecimalBytes(readSigned(2));
            case 0xf0 -> RdbInput.toDecimalBytes(readSigned(3));
            case 0xd0 -> RdbInput.toDecimalBytes(readSigned(4));
            case 0xe0 -> RdbInput.toDecimalBytes(readSigned(8));
            default -> {
                // 0xf1 to 0xfd stand for the integers 0 to 12.
                check(first > 0xf0 && first != END);
                yield RdbInput.toDecimalBytes(first - 0xf1);
            }
        };
    }

    private int readUnsignedByte() {
        return bytes[advance(1)] & 0xff;
    }

    private long readSigned(int length) {
        int start = advance(length);
        long number = bytes[start + length - 1];
        for (int i = length - 2; i >= 0; i--) {
            number = number << 8 | (bytes[start + i] & 0xff);
        }
        return number;
    }

    private byte[] readString(long length) {
        int start = advance(length);
        return Arrays.copyOfRange(bytes, start, position);
    }

    /** Advances by {@code length} bytes, and returns the previous position. */
    private int advance(long length) {
        check(length >= 0 && length <= end - position);
        position += (int) length;
        return position - (int) length;
    }

    private static void check(boolean isValid) {
        if (!isValid) {
            throw RdbException.damaged("packed entries do not match their header");
        }
    }
}
