package io.synap.engine.kv;

import io.synap.protocol.memory.RawMemory;

/**
 * The hash that orders the members of large collections. Thread-safe, no state.
 *
 * <p>It has no secret, so that the order and the cursors of scans are the same on every copy. Equal hashes cost a tree little, but a
 * scan returns them together; unlike with a multiplicative hash, many of them cannot be constructed. Source: Aumasson and Bernstein,
 * "SipHash: a fast short-input PRF", 2012, with one round for each word and three at the end.
 */
final class SipHash {
    private static final int LAST_ROUNDS = 3;

    private SipHash() {}

    static long hash(long address, int length, long key) {
        long a = 0x736f6d6570736575L ^ key;
        long b = 0x646f72616e646f6dL;
        long c = 0x6c7967656e657261L ^ key;
        long d = 0x7465646279746573L;
        int words = length >>> 3;
        long last = lastWord(address, length);
        for (int i = 0; i <= words + LAST_ROUNDS; i++) {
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
