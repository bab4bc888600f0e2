package io.synap.extension.columns;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Appends varints and bytes to one column. Confined to one thread. */
public final class ColumnWriter {
    private byte[] bytes;
    private int length;

    public ColumnWriter(int capacity) {
        bytes = new byte[capacity];
    }

    public int length() {
        return length;
    }

    public void put(int oneByte) {
        reserve(1);
        bytes[length++] = (byte) oneByte;
    }

    public void put(byte[] source, int from, int to) {
        reserve(to - from);
        System.arraycopy(source, from, bytes, length, to - from);
        length += to - from;
    }

    /** Writes an unsigned varint in protobuf encoding. */
    public void writeVarint(long number) {
        reserve(10);
        long rest = number;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            bytes[length++] = (byte) (rest | 0x80);
        }
        bytes[length++] = (byte) rest;
    }

    /** Writes a signed number as a zigzag varint. */
    public void writeZigZag(long number) {
        writeVarint((number << 1) ^ (number >> 63));
    }

    /** Writes a length-prefixed UTF-8 string. */
    public void writeString(String text) {
        writeString(text, 0);
    }

    /** Writes the suffix starting at {@code from} as length-prefixed UTF-8. Does not allocate for ASCII. */
    public void writeString(String text, int from) {
        int start = length;
        writeVarint((long) text.length() - from);
        reserve(text.length() - from);
        int combinedBits = 0;
        for (int i = from; i < text.length(); i++) {
            combinedBits |= text.charAt(i);
            bytes[length++] = (byte) text.charAt(i);
        }
        if (combinedBits >= 0x80) {
            byte[] utf8 = text.substring(from).getBytes(StandardCharsets.UTF_8);
            length = start;
            writeVarint(utf8.length);
            put(utf8, 0, utf8.length);
        }
    }

    /** Overwrites a byte that was appended earlier. */
    public void set(int position, int oneByte) {
        bytes[position] = (byte) oneByte;
    }

    public void clear() {
        length = 0;
    }

    public byte[] toArray() {
        return Arrays.copyOf(bytes, length);
    }

    /** Decodes a range of the written bytes as UTF-8. */
    public String toText(int from, int to) {
        return new String(bytes, from, to - from, StandardCharsets.UTF_8);
    }

    void appendTo(ColumnWriter target) {
        target.put(bytes, 0, length);
    }

    byte[] compressed() {
        return Zstd.compress(bytes, length);
    }

    private void reserve(int extraBytes) {
        if (length + extraBytes > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * (length + extraBytes));
        }
    }
}
