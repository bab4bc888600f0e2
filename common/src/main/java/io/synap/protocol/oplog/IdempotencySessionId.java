package io.synap.protocol.oplog;

import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Identifies a client's idempotency session: 16 bytes that the client chooses at random when it starts. Immutable.
 *
 * @param high the first eight bytes, as a big-endian number
 * @param low the last eight bytes
 */
public record IdempotencySessionId(long high, long low) {
    /** Its length in bytes. */
    public static final int BYTES = 16;

    /** No session: all zeros, which no client may choose. */
    public static final IdempotencySessionId NONE = new IdempotencySessionId(0, 0);

    /** The id with these bytes; there must be {@link #BYTES} of them. */
    public static IdempotencySessionId of(byte[] bytes) {
        if (bytes.length != BYTES) {
            throw new IllegalArgumentException("a session's id has " + BYTES + " bytes, not " + bytes.length);
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return new IdempotencySessionId(buffer.getLong(), buffer.getLong());
    }

    public byte[] toArray() {
        return ByteBuffer.allocate(BYTES).putLong(high).putLong(low).array();
    }

    public boolean isNone() {
        return high == 0 && low == 0;
    }

    /** 32 hexadecimal digits. */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    }
}
