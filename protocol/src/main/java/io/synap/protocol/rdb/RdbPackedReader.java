package io.synap.protocol.rdb;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Reads the entries that Redis packs into one string. Confined to its owner. Every method throws {@link RdbException} for
 * wrong input.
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
    private final int width;

    /** Negative if the header does not have the number. */
    private long left;

    private int at;

    RdbPackedReader(Format format, byte[] bytes) {
        this.format = format;
        this.bytes = bytes;
        boolean isIntset = format == Format.INTSET;
        end = isIntset ? bytes.length : bytes.length - 1;
        width = (int) signed(4);
        if (isIntset) {
            left = signed(4);
            check((width == 2 || width == 4 || width == 8) && left * width == end - at);
        } else {
            var _ = take(format == Format.ZIPLIST ? 4 : 0);
            long count = signed(2) & 0xffff;
            left = count == COUNT_UNKNOWN ? -1 : count;
            check(width == bytes.length && (bytes[end] & 0xff) == END);
        }
    }

    boolean hasNext() {
        check(left < 0 || (left == 0) == (at == end));
        return at < end;
    }

    /** The next entry; an integer as its text. */
    byte[] next() {
        check(hasNext());
        left--;
        return switch (format) {
            case INTSET -> RdbInput.text(signed(width));
            case ZIPLIST -> ofZiplist();
            case LISTPACK -> {
                int start = at;
                byte[] entry = ofListpack();
                // Redis 7.0 writes a leading 0 for some sizes, and later servers do not.
                var _ = take(sizeBytes(at - start) + (bytes[at] == 0 ? 1 : 0));
                yield entry;
            }
        };
    }

    long nextInteger() {
        try {
            return Long.parseLong(new String(next(), StandardCharsets.ISO_8859_1));
        } catch (NumberFormatException other) {
            throw RdbException.damaged("a packed entry is not an integer");
        }
    }

    /** The length of the size after an entry of a listpack. It has seven bits in each byte. */
    static int sizeBytes(int size) {
        return Math.ceilDiv(Integer.SIZE - Integer.numberOfLeadingZeros(size), 7);
    }

    private byte[] ofListpack() {
        int first = unsignedByte();
        return switch (Integer.numberOfLeadingZeros(~first << 24)) {
            case 0 -> RdbInput.text(first);
            case 1 -> string(first & 0x3f);
            case 2 -> RdbInput.text((first << 8 | unsignedByte()) << 19 >> 19);
            case 3 -> string((first & 0xf) << 8 | unsignedByte());
            default -> {
                check(first <= 0xf4);
                yield first == 0xf0 ? string(signed(4)) : RdbInput.text(signed(first == 0xf4 ? 8 : first - 0xef));
            }
        };
    }

    private byte[] ofZiplist() {
        var _ = take(unsignedByte() == 0xfe ? 4 : 0);
        int first = unsignedByte();
        if (first < 0x80) {
            return string(first < 0x40 ? first : (first & 0x3f) << 8 | unsignedByte());
        }
        return switch (first) {
            case 0x80 -> string(Integer.reverseBytes((int) signed(4)));
            case 0xfe -> RdbInput.text(signed(1));
            case 0xc0 -> RdbInput.text(signed(2));
            case 0xf0 -> RdbInput.text(signed(3));
            case 0xd0 -> RdbInput.text(signed(4));
            case 0xe0 -> RdbInput.text(signed(8));
            default -> {
                check(first > 0xf0 && first != END);
                yield RdbInput.text(first - 0xf1);
            }
        };
    }

    private int unsignedByte() {
        return bytes[take(1)] & 0xff;
    }

    private long signed(int length) {
        int start = take(length);
        long number = bytes[start + length - 1];
        for (int i = length - 2; i >= 0; i--) {
            number = number << 8 | (bytes[start + i] & 0xff);
        }
        return number;
    }

    private byte[] string(long length) {
        int start = take(length);
        return Arrays.copyOfRange(bytes, start, at);
    }

    /** Passes some bytes, and returns where they start. */
    private int take(long length) {
        check(length >= 0 && length <= end - at);
        at += (int) length;
        return at - (int) length;
    }

    private static void check(boolean isValid) {
        if (!isValid) {
            throw RdbException.damaged("packed entries do not match their header");
        }
    }
}
