package io.synap.engine.memory;

import io.synap.protocol.memory.RawMemory;

/**
 * Numbers with a variable length: seven bits per byte, the lowest first; signed numbers use zigzag encoding. Stateless.
 */
public final class Varint {
    public static final int BYTES_MAX = 10;

    private Varint() {}

    /** Writes a number and returns the address after it. */
    public static long put(long target, long unsigned) {
        long at = target;
        long rest = unsigned;
        while ((rest & ~0x7fL) != 0) {
            RawMemory.putByte(at++, (byte) (rest | 0x80));
            rest >>>= 7;
        }
        RawMemory.putByte(at++, (byte) rest);
        return at;
    }

    public static long putSigned(long target, long number) {
        return put(target, number << 1 ^ number >> 63);
    }

    public static long signed(long unsigned) {
        return unsigned >>> 1 ^ -(unsigned & 1);
    }
}
