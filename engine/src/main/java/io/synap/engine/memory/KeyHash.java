package io.synap.engine.memory;

import io.synap.protocol.memory.RawMemory;

/**
 * A fast 64-bit hash of byte strings with a seed: two multiplications for up to 16 bytes. Thread-safe, no state.
 *
 * <p>Without knowing the seed, nobody can create keys that collide. Source of the idea: wyhash by Wang Yi, folding
 * 128-bit products.
 */
public final class KeyHash {
    private static final long P0 = 0xa0761d6478bd642fL;
    private static final long P1 = 0xe7037ed1a0b428dbL;
    private static final long P2 = 0x8ebc6af09c88c6e3L;

    private KeyHash() {}

    public static long hash(long address, int length, long seed) {
        long state = seed ^ P0;
        long a;
        long b;
        // Two reads, which may overlap, cover a short input. A longer input is folded in 16 bytes at a time.
        if (length <= 16) {
            if (length >= 8) {
                a = RawMemory.getLong(address);
                b = RawMemory.getLong(address + length - 8);
            } else if (length >= 4) {
                a = RawMemory.getInt(address) & 0xffff_ffffL;
                b = RawMemory.getInt(address + length - 4) & 0xffff_ffffL;
            } else {
                a = length == 0 ? 0 : readUpToThreeBytes(address, length);
                b = 0;
            }
        } else {
            long at = address;
            int left = length;
            for (; left > 16; left -= 16) {
                state = fold(RawMemory.getLong(at) ^ P1, RawMemory.getLong(at + 8) ^ state);
                at += 16;
            }
            a = RawMemory.getLong(at + left - 16);
            b = RawMemory.getLong(at + left - 8);
        }
        return fold(P1 ^ length, fold(a ^ P2, b ^ state));
    }

    /** Mixes two numbers into one; every bit of both reaches every bit of the result. */
    public static long fold(long a, long b) {
        return a * b ^ Math.unsignedMultiplyHigh(a, b);
    }

    /** Mixes a number into a running hash; zeros do not weaken it. */
    public static long mix(long state, long number) {
        return fold(state ^ P1, number ^ P2) + P0;
    }

    /** Mixes a byte string into a running hash. */
    public static long mix(long state, byte[] bytes) {
        long digest = mix(state, bytes.length);
        for (byte value : bytes) {
            digest = mix(digest, value);
        }
        return digest;
    }

    private static long readUpToThreeBytes(long address, int length) {
        return (long) RawMemory.getUnsignedByte(address) << 16
                | (long) RawMemory.getUnsignedByte(address + (length >>> 1)) << 8
                | RawMemory.getUnsignedByte(address + length - 1);
    }
}
