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

    /** Spare capacity for the payload footer, so that the footer does not double the buffer after a large string. */
    private static final int SPARE_BYTES = 64;

    /** A four-byte big-endian count that is patched in after its items are written. */
    static final class Counter {
        final long position;
        int value;

        private Counter(long position) {
            this.position = position;
        }
    }

    private final List<Counter> counters = new ArrayList<>();
    private long drainedBytes;

    void writeLittleEndian(long number, int bytes) {
        for (int i = 0; i < bytes; i++) {
            write((int) (number >>> (8 * i)));
        }
    }

    void writeBigEndian(long number, int bytes) {
        writeLittleEndian(Long.reverseBytes(number) >>> (64 - 8 * bytes), bytes);
    }

    /**
     * Writes an unsigned number in the RDB length encoding: the top bits 00 and 6 bits, 01 and 14 bits, the byte 0x80
     * and 32 bits, or 0x81 and 64 bits.
     */
    void writeNumber(long number) {
        if (number >>> 6 == 0) {
            write((int) number);
        } else if (number >>> 14 == 0) {
            writeBigEndian(number | 0x4000, 2);
        } else {
            boolean isLong = number >>> 32 != 0;
            write(isLong ? 0x81 : 0x80);
            writeBigEndian(number, isLong ? 8 : 4);
        }
    }

    /** Reserves the space for a count that is not known yet. */
    Counter reserveCounter() {
        write(0x80);
        counters.add(new Counter(drainedBytes + count));
        writeBigEndian(0, 4);
        return counters.getLast();
    }

    List<Counter> counters() {
        return counters;
    }

    /** Removes the bytes that were written so far. The caller must fill in the {@link #counters}. */
    byte[] drain() {
        byte[] bytes = toByteArray();
        drainedBytes += count;
        reset();
        return bytes;
    }

    void writeString(byte[] string) {
        if (string.length > buf.length) {
            buf = Arrays.copyOf(buf, count + string.length + SPARE_BYTES);
        }
        writeNumber(string.length);
        writeBytes(string);
    }

    /** Writes a string. The decimal text of a 32-bit integer is stored as an integer, as Redis does. */
    void writeStringOrInteger(byte[] string) {
        String text = string.length > INTEGER_CHARS_MAX ? "" : new String(string, StandardCharsets.ISO_8859_1);
        long number = INTEGER.matcher(text).matches() ? Long.parseLong(text) : Long.MAX_VALUE;
        if (number == (int) number) {
            int log2Bytes = number == (byte) number ? 0 : number == (short) number ? 1 : 2;
            // 0xc0, 0xc1 and 0xc2 precede an integer of 1, 2 and 4 bytes.
            write(0xc0 + log2Bytes);
            writeLittleEndian(number, 1 << log2Bytes);
        } else {
            writeString(string);
        }
    }

    /** Patches in the counts, appends the version and the checksum, and returns the payload. */
    byte[] finishPayload(int version) {
        counters.forEach(counter -> ByteBuffer.wrap(buf).putInt((int) counter.position, counter.value));
        writeLittleEndian(version, 2);
        writeLittleEndian(Crc64.update(0, ByteBuffer.wrap(buf, 0, count)), 8);
        return toByteArray();
    }
}
