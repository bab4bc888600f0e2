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
        long v0 = 0x736f6d6570736575L ^ key;
        long v1 = 0x646f72616e646f6dL;
        long v2 = 0x6c7967656e657261L ^ key;
        long v3 = 0x7465646279746573L;
        int words = length >>> 3;
        long last = lastWord(address, length);
        // Each iteration is one SipRound: one per full word, one for the last partial word, then the finalization
        // rounds, which start by XORing 0xff into v2.
        for (int i = 0; i <= words + FINALIZATION_ROUNDS; i++) {
            long word = i < words ? RawMemory.getLong(address + 8L * i) : i == words ? last : 0;
            v2 ^= i == words + 1 ? 0xff : 0;
            v3 ^= word;
            v0 += v1;
            v1 = Long.rotateLeft(v1, 13) ^ v0;
            v2 += v3;
            v3 = Long.rotateLeft(v3, 16) ^ v2;
            v0 = Long.rotateLeft(v0, 32) + v3;
            v3 = Long.rotateLeft(v3, 21) ^ v0;
            v2 += v1;
            v1 = Long.rotateLeft(v1, 17) ^ v2;
            v2 = Long.rotateLeft(v2, 32);
            v0 ^= word;
        }
        return v0 ^ v1 ^ v2 ^ v3;
    }

    private static long lastWord(long address, int length) {
        int rest = length & 7;
        return RawMemory.getPartialLong(address + length - rest, rest) | (long) length << 56;
    }
}
