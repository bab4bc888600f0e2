package io.synap.extension.columns;

import java.nio.charset.StandardCharsets;

/**
 * Reads a column written by {@link ColumnWriter}. Reading past its end throws IllegalArgumentException. Confined to one
 * thread.
 */
public final class ColumnReader {
    static final String DAMAGED = "a batch is damaged";

    private final byte[] bytes;
    private final int end;
    private int position;

    public ColumnReader(byte[] bytes, int from, int to) {
        this.bytes = bytes;
        this.position = from;
        this.end = to;
    }

    /** @throws IllegalArgumentException unless the batch is valid */
    public static void require(boolean isValid) {
        if (!isValid) {
            throw new IllegalArgumentException(DAMAGED);
        }
    }

    public boolean hasMore() {
        return position < end;
    }

    /** Reads an unsigned byte. */
    public int nextByte() {
        require(position < end);
        return bytes[position++] & 0xff;
    }

    public long readVarint() {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            int next = nextByte();
            number |= (next & 0x7fL) << shift;
            if (next < 0x80) {
                return number;
            }
        }
    }

    /** Reads a varint and verifies that it is in [0, limit). */
    public int readVarintBelow(int limit) {
        long number = readVarint();
        require(number >= 0 && number < limit);
        return (int) number;
    }

    public long readZigZag() {
        long zigzag = readVarint();
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    public String readString() {
        int start = skipText();
        return start == position ? "" : new String(bytes, start, position - start, StandardCharsets.UTF_8);
    }

    /** Skips a length-prefixed byte string and returns the position of its first byte. */
    public int skipText() {
        int length = readVarintBelow(Integer.MAX_VALUE);
        require(length <= end - position);
        position += length;
        return position - length;
    }

    /**
     * Copies bytes up to the next delimiter, which is any byte of at least {@code limit}. Consumes and returns the
     * delimiter.
     */
    public int copyBelow(int limit, ColumnWriter target) {
        int start = position;
        int delimiter = skipBelow(limit);
        target.put(bytes, start, position - 1);
        return delimiter;
    }

    /** Like {@link #copyBelow}, but discards the bytes. */
    public int skipBelow(int limit) {
        int next = position;
        while (next < end && (bytes[next] & 0xff) < limit) {
            next++;
        }
        position = next;
        return nextByte();
    }

    int position() {
        return position;
    }
}
