package io.synap.server.data.collection.bits;

import io.synap.protocol.memory.RawMemory;

/**
 * The mathematics of HyperLogLogs, with the results of Redis. Stateless.
 *
 * <p>Sources: Austin Appleby's MurmurHash64A; Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches", the
 * improved raw estimator.
 */
final class HyperLogLogEstimator {

    private static final long SEED = 0xadc8_3b19L;
    private static final long MULTIPLIER = 0xc6a4_a793_5bd1_e995L;
    private static final int SHIFT = 47;
    private static final int RANK_BITS = 64 - HyperLogLog.INDEX_BITS;

    /** 1 / (2 ln 2). */
    private static final double ALPHA = 0.7213475204444817;

    private HyperLogLogEstimator() {}

    /** MurmurHash64A with Redis's seed. */
    static long hash(long address, int length) {
        long hash = SEED ^ (length * MULTIPLIER);
        int alignedLength = length & ~7;
        for (int i = 0; i < alignedLength; i += 8) {
            long word = RawMemory.getLong(address + i) * MULTIPLIER;
            hash = (hash ^ ((word ^ word >>> SHIFT) * MULTIPLIER)) * MULTIPLIER;
        }
        for (int i = alignedLength; i < length; i++) {
            hash ^= (long) RawMemory.getUnsignedByte(address + i) << (8 * (i - alignedLength));
        }
        hash = alignedLength == length ? hash : hash * MULTIPLIER;
        hash = (hash ^ hash >>> SHIFT) * MULTIPLIER;
        return hash ^ hash >>> SHIFT;
    }

    static int registerIndex(long hash) {
        return (int) hash & (HyperLogLog.REGISTERS - 1);
    }

    /**
     * Returns the value for the register: one plus the number of trailing zeros in the hash bits above the register
     * index.
     */
    static int rank(long hash) {
        return Math.min(RANK_BITS, Long.numberOfTrailingZeros(hash >>> HyperLogLog.INDEX_BITS)) + 1;
    }

    static long estimate(byte[] registers) {
        int[] counts = new int[64];
        for (byte value : registers) {
            counts[value]++;
        }
        double registerCount = registers.length;
        double sum = registerCount * tau((registerCount - counts[RANK_BITS + 1]) / registerCount);
        for (int rank = RANK_BITS; rank > 0; rank--) {
            sum = (sum + counts[rank]) / 2;
        }
        return Math.round(
                ALPHA * registerCount * registerCount / (sum + registerCount * sigma(counts[0] / registerCount)));
    }

    /**
     * Ertl's sigma series, which corrects for the fraction of registers that are zero. It is summed until it stops
     * changing.
     */
    private static double sigma(double fraction) {
        double sum = fraction;
        double power = fraction;
        for (double weight = 1, previousSum = -1; sum != previousSum && fraction < 1; weight *= 2) {
            previousSum = sum;
            power *= power;
            sum += power * weight;
        }
        return fraction < 1 ? sum : Double.POSITIVE_INFINITY;
    }

    /** Ertl's tau series, which corrects for saturated registers. It is summed until it stops changing. */
    private static double tau(double fraction) {
        double sum = 1 - fraction;
        double root = fraction;
        for (double weight = 0.5, previousSum = -1; sum != previousSum && fraction > 0; weight /= 2) {
            previousSum = sum;
            root = Math.sqrt(root);
            sum -= (1 - root) * (1 - root) * weight;
        }
        return fraction > 0 ? sum / 3 : 0;
    }
}
