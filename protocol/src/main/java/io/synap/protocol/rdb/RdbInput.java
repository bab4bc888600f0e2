package io.synap.protocol.rdb;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Reads the numbers and strings of RDB, and calculates the checksum of what it has read. Confined to its owner. Every method
 * throws {@link RdbException} for wrong input, and {@link UncheckedIOException} if the stream fails.
 */
final class RdbInput {

    private static final int BUFFER_BYTES = 64 * 1024;

    /** Three bytes of LZF stand for at most 264. */
    private static final int EXPANSION_MAX = 88;

    private final InputStream in;
    private final long size;
    private final int stringBytesMax;
    private final byte[] buffer;
    private int at;
    private int end;

    /** The bytes of the buffer that the checksum contains. */
    private int summed;

    private long checksum;

    /** The bytes before those in the buffer. */
    private long passed;

    private long expandedBytes;
    private long expandedBytesMax = Long.MAX_VALUE;

    /**
     * @param size no more than this is taken from the stream
     * @param stringBytesMax no larger string is held in memory
     */
    RdbInput(InputStream in, long size, int stringBytesMax) {
        this.in = in;
        this.size = size;
        this.stringBytesMax = stringBytesMax;
        this.buffer = new byte[Math.clamp(size, 1, BUFFER_BYTES)];
    }

    /** Limits the total size of the compressed strings after decompression. Above it, a read throws LIMIT_REACHED. */
    RdbInput expandingAtMost(long bytes) {
        expandedBytesMax = bytes;
        return this;
    }

    int stringBytesMax() {
        return stringBytesMax;
    }

    long position() {
        return passed + at;
    }

    long checksum() {
        checksum = Crc64.update(checksum, ByteBuffer.wrap(buffer, summed, at - summed));
        summed = at;
        return checksum;
    }

    boolean hasMore() {
        if (at == end) {
            var _ = checksum();
            passed += end;
            at = 0;
            summed = 0;
            try {
                end = passed == size
                        ? 0
                        : Math.max(0, in.read(buffer, 0, (int) Math.min(buffer.length, size - passed)));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
        return at < end;
    }

    private void fill() {
        if (!hasMore()) {
            throw incomplete();
        }
    }

    private static RdbException incomplete() {
        return new RdbException("the data ends too early: it is incomplete or damaged");
    }

    int unsignedByte() {
        fill();
        return buffer[at++] & 0xff;
    }

    /** A signed number, with the lowest byte first. */
    long littleEndian(int bytes) {
        return Long.reverseBytes(bigEndian(bytes)) >> (64 - 8 * bytes);
    }

    long bigEndian(int bytes) {
        long number = 0;
        for (int i = 0; i < bytes; i++) {
            number = number << 8 | unsignedByte();
        }
        return number;
    }

    /** A number of up to 64 bits, in the encoding of lengths. */
    long number() {
        return number(unsignedByte());
    }

    private long number(int first) {
        if (first < 0x80) {
            return first < 0x40 ? first : (first & 0x3f) << 8 | unsignedByte();
        }
        if (first > 0x81) {
            throw RdbException.damaged("a length has an unknown encoding");
        }
        return bigEndian(first == 0x80 ? 4 : 8);
    }

    /** A count of items that follow, each of which has at least one byte. */
    long count() {
        return available(number());
    }

    private long available(long bytes) {
        if (bytes < 0 || bytes > size - position()) {
            throw incomplete();
        }
        return bytes;
    }

    /** A string; null if it is too large, and then it has been skipped. */
    byte @Nullable [] stringUnlessLarge() {
        int first = unsignedByte();
        if (first >= 0xc0 && first <= 0xc2) {
            return text(littleEndian(1 << (first - 0xc0)));
        }
        boolean isCompressed = first == 0xc3;
        long stored = isCompressed ? count() : available(number(first));
        long length = isCompressed ? number() : stored;
        if (length < 0 || length / EXPANSION_MAX > stored) {
            throw RdbException.damaged("a compressed string has an impossible length");
        }
        if (length > stringBytesMax) {
            skip(stored);
            return null;
        }
        return isCompressed ? expanded(stored, (int) length) : bytes((int) length);
    }

    /** A string that is never large in valid input, such as a name. */
    byte[] string() {
        byte[] string = stringUnlessLarge();
        if (string == null) {
            throw new RdbException("a name is longer than " + stringBytesMax + " bytes");
        }
        return string;
    }

    static byte[] text(long number) {
        return Long.toString(number).getBytes(StandardCharsets.US_ASCII);
    }

    byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        copy(bytes, 0, length);
        return bytes;
    }

    private void copy(byte[] target, int offset, int length) {
        for (int done = 0; done < length; ) {
            fill();
            int part = Math.min(length - done, end - at);
            System.arraycopy(buffer, at, target, offset + done, part);
            at += part;
            done += part;
        }
    }

    void skip(long bytes) {
        for (long left = bytes; left > 0; ) {
            fill();
            int part = (int) Math.min(left, end - at);
            at += part;
            left -= part;
        }
    }

    /** LZF is a sequence of literal runs, and of copies of earlier output. */
    private byte[] expanded(long stored, int length) {
        expandedBytes += length;
        if (expandedBytes > expandedBytesMax) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the payload has more than " + (expandedBytesMax >> 20) + " MiB after decompression");
        }
        byte[] plain = new byte[length];
        long last = position() + stored;
        int done = 0;
        while (position() < last) {
            int control = unsignedByte();
            int kind = control >>> 5;
            int run = kind == 0 ? control + 1 : kind + 2 + (kind == 7 ? unsignedByte() : 0);
            int distance = kind == 0 ? 0 : ((control & 0x1f) << 8 | unsignedByte()) + 1;
            if (run > length - done || distance > done) {
                throw RdbException.damaged("a compressed string refers to bytes outside of it");
            }
            if (kind == 0) {
                copy(plain, done, run);
            } else {
                // The copy can overlap its source, which repeats the bytes.
                for (int i = done; i < done + run; i++) {
                    plain[i] = plain[i - distance];
                }
            }
            done += run;
        }
        if (done != length || position() != last) {
            throw RdbException.damaged("a compressed string has another length than it states");
        }
        return plain;
    }
}
