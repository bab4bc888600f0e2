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

    /** The maximum LZF compression ratio: three compressed bytes expand to at most 264. */
    private static final int EXPANSION_MAX = 88;

    private final InputStream in;
    private final long size;
    private final int stringBytesMax;
    private final byte[] buffer;
    private int bufferPosition;
    private int bufferLimit;

    /** The number of buffer bytes that the checksum already covers. */
    private int checksummedBytes;

    private long checksum;

    /** The stream offset of the buffer's first byte. */
    private long bufferStartOffset;

    private long decompressedBytes;
    private long decompressedBytesMax = Long.MAX_VALUE;

    /**
     * @param size the maximum number of bytes to read from the stream
     * @param stringBytesMax the size of the largest string that is held in memory
     */
    RdbInput(InputStream in, long size, int stringBytesMax) {
        this.in = in;
        this.size = size;
        this.stringBytesMax = stringBytesMax;
        this.buffer = new byte[Math.clamp(size, 1, BUFFER_BYTES)];
    }

    /** Limits the total size of the compressed strings after decompression. Above it, a read throws LIMIT_REACHED. */
    RdbInput withDecompressionLimit(long bytes) {
        decompressedBytesMax = bytes;
        return this;
    }

    int stringBytesMax() {
        return stringBytesMax;
    }

    long position() {
        return bufferStartOffset + bufferPosition;
    }

    long checksum() {
        checksum = Crc64.update(checksum, ByteBuffer.wrap(buffer, checksummedBytes, bufferPosition - checksummedBytes));
        checksummedBytes = bufferPosition;
        return checksum;
    }

    boolean hasMore() {
        if (bufferPosition == bufferLimit) {
            // Add the buffer to the checksum before it is refilled.
            var _ = checksum();
            bufferStartOffset += bufferLimit;
            bufferPosition = 0;
            checksummedBytes = 0;
            try {
                bufferLimit = bufferStartOffset == size
                        ? 0
                        : Math.max(0, in.read(buffer, 0, (int) Math.min(buffer.length, size - bufferStartOffset)));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return bufferPosition < bufferLimit;
    }

    private void fill() {
        if (!hasMore()) {
            throw incomplete();
        }
    }

    private static RdbException incomplete() {
        return new RdbException("the data ends too early: it is incomplete or damaged");
    }

    int readUnsignedByte() {
        fill();
        return buffer[bufferPosition++] & 0xff;
    }

    /** Reads a signed little-endian integer. */
    long readLittleEndian(int bytes) {
        return Long.reverseBytes(readBigEndian(bytes)) >> (64 - 8 * bytes);
    }

    long readBigEndian(int bytes) {
        long number = 0;
        for (int i = 0; i < bytes; i++) {
            number = number << 8 | readUnsignedByte();
        }
        return number;
    }

    /** Reads a number of up to 64 bits in the RDB length encoding. */
    long readNumber() {
        return readNumber(readUnsignedByte());
    }

    private long readNumber(int first) {
        // The top bits 00 mean a 6-bit number and 01 a 14-bit number. 0x80 and 0x81 precede a 32-bit and a 64-bit
        // number.
        if (first < 0x80) {
            return first < 0x40 ? first : (first & 0x3f) << 8 | readUnsignedByte();
        }
        if (first > 0x81) {
            throw RdbException.damaged("a length has an unknown encoding");
        }
        return readBigEndian(first == 0x80 ? 4 : 8);
    }

    /** Reads an item count, and checks that the remaining input has at least one byte for each item. */
    long readCount() {
        return requireAvailable(readNumber());
    }

    private long requireAvailable(long bytes) {
        if (bytes < 0 || bytes > size - position()) {
            throw incomplete();
        }
        return bytes;
    }

    /** Reads a string. Skips it and returns null if it exceeds the size limit. */
    byte @Nullable [] readStringOrSkip() {
        int first = readUnsignedByte();
        // 0xc0 to 0xc2 precede a string stored as an integer of 1, 2 or 4 bytes, and 0xc3 an LZF-compressed string.
        if (first >= 0xc0 && first <= 0xc2) {
            return toDecimalBytes(readLittleEndian(1 << (first - 0xc0)));
        }
        boolean isCompressed = first == 0xc3;
        long storedBytes = isCompressed ? readCount() : requireAvailable(readNumber(first));
        long length = isCompressed ? readNumber() : storedBytes;
        if (length < 0 || length / EXPANSION_MAX > storedBytes) {
            throw RdbException.damaged("a compressed string has an impossible length");
        }
        if (length > stringBytesMax) {
            skip(storedBytes);
            return null;
        }
        return isCompressed ? decompress(storedBytes, (int) length) : readBytes((int) length);
    }

    /** Reads a string that never exceeds the size limit in valid input, such as a name. */
    byte[] readString() {
        byte[] string = readStringOrSkip();
        if (string == null) {
            throw new RdbException("a name is longer than " + stringBytesMax + " bytes");
        }
        return string;
    }

    static byte[] toDecimalBytes(long number) {
        return Long.toString(number).getBytes(StandardCharsets.US_ASCII);
    }

    byte[] readBytes(int length) {
        byte[] bytes = new byte[length];
        copy(bytes, 0, length);
        return bytes;
    }

    private void copy(byte[] target, int offset, int length) {
        for (int done = 0; done < length; ) {
            fill();
            int chunkBytes = Math.min(length - done, bufferLimit - bufferPosition);
            System.arraycopy(buffer, bufferPosition, target, offset + done, chunkBytes);
            bufferPosition += chunkBytes;
            done += chunkBytes;
        }
    }

    void skip(long bytes) {
        for (long remaining = bytes; remaining > 0; ) {
            fill();
            int chunkBytes = (int) Math.min(remaining, bufferLimit - bufferPosition);
            bufferPosition += chunkBytes;
            remaining -= chunkBytes;
        }
    }

    /** Decompresses an LZF string, which is a sequence of literal runs and back-references. */
    private byte[] decompress(long storedBytes, int length) {
        decompressedBytes += length;
        if (decompressedBytes > decompressedBytesMax) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the payload has more than " + (decompressedBytesMax >> 20) + " MiB after decompression");
        }
        byte[] plain = new byte[length];
        long endPosition = position() + storedBytes;
        int done = 0;
        while (position() < endPosition) {
            int control = readUnsignedByte();
            // If the top three bits are 0, control + 1 literal bytes follow. Otherwise they are a back-reference's
            // length minus 2, where 7 means that the next byte adds to it. The low five bits and one more byte are the
            // distance minus 1.
            int lengthCode = control >>> 5;
            int run = lengthCode == 0 ? control + 1 : lengthCode + 2 + (lengthCode == 7 ? readUnsignedByte() : 0);
            int distance = lengthCode == 0 ? 0 : ((control & 0x1f) << 8 | readUnsignedByte()) + 1;
            if (run > length - done || distance > done) {
                throw RdbException.damaged("a compressed string refers to bytes outside of it");
            }
            if (lengthCode == 0) {
                copy(plain, done, run);
            } else {
                // The copy can overlap its source, which repeats the bytes.
                for (int i = done; i < done + run; i++) {
                    plain[i] = plain[i - distance];
                }
            }
            done += run;
        }
        if (done != length || position() != endPosition) {
            throw RdbException.damaged("a compressed string does not have its declared length");
        }
        return plain;
    }
}
