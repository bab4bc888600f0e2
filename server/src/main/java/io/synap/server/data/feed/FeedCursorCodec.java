package io.synap.server.data.feed;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.ByteBuffer;
import java.util.Base64;

/** The encodings that the feed's cursors share. A malformed cursor fails with INVALID_CURSOR. Stateless. */
final class FeedCursorCodec {
    /** The length of the varint of a sequence, which has up to 53 bits. */
    static final int SEQUENCE_BYTES_MAX = 8;

    private FeedCursorCodec() {}

    /** Returns the bytes before the buffer's position in URL-safe base64. */
    static String encode(ByteBuffer bytes) {
        byte[] used = new byte[bytes.position()];
        bytes.get(0, used);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(used);
    }

    static ByteBuffer decode(String cursor, int charsMax) {
        require(cursor.length() <= charsMax);
        try {
            return ByteBuffer.wrap(Base64.getUrlDecoder().decode(cursor));
        } catch (IllegalArgumentException e) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    /** Writes a number that is not negative. */
    static void putVarint(ByteBuffer bytes, long value) {
        long rest = value;
        while (rest >= 0x80) {
            bytes.put((byte) (rest | 0x80));
            rest >>>= 7;
        }
        bytes.put((byte) rest);
    }

    static long getVarint(ByteBuffer bytes, int bytesMax) {
        long value = 0;
        for (int i = 0; i < bytesMax && bytes.hasRemaining(); i++) {
            byte octet = bytes.get();
            value |= (octet & 0x7fL) << (7 * i);
            if (octet >= 0) {
                return value;
            }
        }
        throw new SynapException(ErrorCode.INVALID_CURSOR);
    }

    static void require(boolean isWellFormed) {
        if (!isWellFormed) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }
}
