package io.synap.engine.kv;

import io.synap.protocol.memory.RawMemory;

/**
 * The hash that orders the members of large collections. Thread-safe, no state.
 *
 * <p>The key is not secret, so that scan order and cursors are the same on every replica. Collisions cost a tree
 * little, but a scan must return colliding members in one reply. Unlike with a multiplicative hash, a client cannot
 * construct many collisions.
 *
 * <p>This is SipHash-1-3. Source: Aumasson and Bernstein, "SipHash: a fast short-input PRF", 2012.
 */
final class SipHash {
    private static final int FINALIZATION_ROUNDS = 3;

    private SipHash() {}

    static long hash(long address, int length, long key) {
        long a = 0x736f6d6570736575L ^ key;
        long b = 0x646f72616e646f6dL;
        long c = 0x6c7967656e657261L ^ key;
        long d = 0x7465646279746573L;
        int words = length >>> 3;
        long last = lastWord(address, length);
        for (int i = 0; i <= words + FINALIZATION_ROUNDS; i++) {
            long word = i < words ? RawMemory.getLong(address + 8L * i) : i == words ? last : 0;
            c ^= i == words + 1 ? 0xff : 0;
            d ^= word;
            a += b;
            b = Long.rotateLeft(b, 13) ^ a;
            c += d;
            d = Long.rotateLeft(d, 16) ^ c;
            a = Long.rotateLeft(a, 32) + d;
            d = Long.rotateLeft(d, 21) ^ a;
            c += b;
            b = Long.rotateLeft(b, 17) ^ c;
            c = Long.rotateLeft(c, 32);
            a ^= word;
        }
        return a ^ b ^ c ^ d;
    }

    private static long lastWord(long address, int length) {
        int rest = length & 7;
        return RawMemory.getBytes(address + length - rest, rest) | (long) length << 56;
    }
}
