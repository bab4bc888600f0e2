package io.synap.protocol.rdb;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;

/** Writes the numbers and strings of RDB to memory. Confined to its owner. */
final class RdbOutput extends ByteArrayOutputStream {

    private static final Pattern INTEGER = Pattern.compile("0|-?[1-9][0-9]{0,9}");
    private static final int INTEGER_CHARS_MAX = 11;

    /** The space for the end of a payload, so that the buffer of a large string is not doubled for it. */
    private static final int SPARE_BYTES = 64;

    void littleEndian(long number, int bytes) {
        for (int i = 0; i < bytes; i++) {
            write((int) (number >>> (8 * i)));
        }
    }

    void bigEndian(long number, int bytes) {
        littleEndian(Long.reverseBytes(number) >>> (64 - 8 * bytes), bytes);
    }

    /** An unsigned number, in the encoding of lengths. */
    void number(long number) {
        if (number >>> 6 == 0) {
            write((int) number);
        } else if (number >>> 14 == 0) {
            bigEndian(number | 0x4000, 2);
        } else {
            boolean isLong = number >>> 32 != 0;
            write(isLong ? 0x81 : 0x80);
            bigEndian(number, isLong ? 8 : 4);
        }
    }

    /** Writes a count of 0, and returns its place for {@link #increment}. */
    int counter() {
        write(0x80);
        bigEndian(0, 4);
        return count - 4;
    }

    void increment(int counter) {
        ByteBuffer bytes = ByteBuffer.wrap(buf);
        bytes.putInt(counter, bytes.getInt(counter) + 1);
    }

    void string(byte[] string) {
        if (string.length > buf.length) {
            buf = Arrays.copyOf(buf, count + string.length + SPARE_BYTES);
        }
        number(string.length);
        writeBytes(string);
    }

    /** As {@link #string}, but the text of an integer of 32 bits is stored as a number, as Redis does. */
    void stringOrInteger(byte[] string) {
        String text = string.length > INTEGER_CHARS_MAX ? "" : new String(string, StandardCharsets.ISO_8859_1);
        long number = INTEGER.matcher(text).matches() ? Long.parseLong(text) : Long.MAX_VALUE;
        if (number == (int) number) {
            int size = number == (byte) number ? 0 : number == (short) number ? 1 : 2;
            write(0xc0 + size);
            littleEndian(number, 1 << size);
        } else {
            string(string);
        }
    }

    /** Ends a payload. */
    byte[] sealed(int version) {
        littleEndian(version, 2);
        littleEndian(Crc64.update(0, ByteBuffer.wrap(buf, 0, count)), 8);
        return toByteArray();
    }
}
