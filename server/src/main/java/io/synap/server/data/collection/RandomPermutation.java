package io.synap.server.data.collection;

import java.util.random.RandomGenerator;

/**
 * The numbers below a size in a random order, in constant memory. Confined to its owner.
 *
 * <p>A Feistel network with random keys permutes the numbers below a power of four; results that are too large are skipped.
 */
final class RandomPermutation {
    private static final int ROUNDS = 6;
    /**
     * The minimum width of a Feistel half. With fewer bits, the network could produce only some of the possible
     * permutations.
     */
    private static final int HALF_BITS_MIN = 3;

    private final long size;
    private final int halfBits;
    private final long key;
    private long position;

    RandomPermutation(long size, RandomGenerator random) {
        this.size = size;
        this.halfBits = Math.max(HALF_BITS_MIN, (Long.SIZE - Long.numberOfLeadingZeros(size) + 1) / 2);
        this.key = random.nextLong();
    }

    /** Returns the next number. Must be called at most {@code size} times. */
    long next() {
        long number;
        do {
            number = permute(position++);
        } while (number >= size);
        return number;
    }

    private long permute(long number) {
        long left = number >>> halfBits;
        long right = number - (left << halfBits);
        for (int round = 0; round < ROUNDS; round++) {
            // The round function is a multiply-xorshift hash of the key, the right half and the round number.
            long mixed = (key + right * ROUNDS + round) * 0x9e3779b97f4a7c15L;
            mixed = (mixed ^ mixed >>> 32) * 0xd6e8feb86659fd93L;
            mixed = (mixed ^ mixed >>> 32) * 0xd6e8feb86659fd93L;
            long next = left ^ mixed >>> (Long.SIZE - halfBits);
            left = right;
            right = next;
        }
        return left << halfBits | right;
    }
}
