package io.synap.protocol.rdb;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/** Writes the numbers and strings of RDB to memory. Confined to its owner. */
final class RdbOutput extends ByteArrayOutputStream {

    private static final Pattern INTEGER = Pattern.compile("0|-?[1-9][0-9]{0,9}");
    private static final int INTEGER_CHARS_MAX = 11;

    /** The space for the end of a payload, so that the buffer of a large string is not doubled for it. */
    private static final int SPARE_BYTES = 64;

    /** A count of four bytes, with the highest byte first. */
    static final class Counter {
        final long position;
        int value;

        private Counter(long position) {
            this.position = position;
        }
    }

    private final List<Counter> counters = new ArrayList<>();
    private long drained;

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

    /** Reserves the space for a count that is not known yet. */
    Counter counter() {
        write(0x80);
        counters.add(new Counter(drained + count));
        bigEndian(0, 4);
        return counters.getLast();
    }

    List<Counter> counters() {
        return counters;
    }

    /** Removes the bytes that were written so far. The caller must fill in the {@link #counters}. */
    byte[] drain() {
        byte[] bytes = toByteArray();
        drained += count;
        reset();
        return bytes;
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
        counters.forEach(each -> ByteBuffer.wrap(buf).putInt((int) each.position, each.value));
        littleEndian(version, 2);
        littleEndian(Crc64.update(0, ByteBuffer.wrap(buf, 0, count)), 8);
        return toByteArray();
    }
}
