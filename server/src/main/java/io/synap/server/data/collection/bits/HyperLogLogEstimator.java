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

    static long hash(long address, int length) {
        long hash = SEED ^ (length * MULTIPLIER);
        int whole = length & ~7;
        for (int i = 0; i < whole; i += 8) {
            long word = RawMemory.getLong(address + i) * MULTIPLIER;
            hash = (hash ^ ((word ^ word >>> SHIFT) * MULTIPLIER)) * MULTIPLIER;
        }
        for (int i = whole; i < length; i++) {
            hash ^= (long) RawMemory.getUnsignedByte(address + i) << (8 * (i - whole));
        }
        hash = whole == length ? hash : hash * MULTIPLIER;
        hash = (hash ^ hash >>> SHIFT) * MULTIPLIER;
        return hash ^ hash >>> SHIFT;
    }

    static int register(long hash) {
        return (int) hash & (HyperLogLog.REGISTERS - 1);
    }

    /** The value for the register, from 1. */
    static int rank(long hash) {
        return Math.min(RANK_BITS, Long.numberOfTrailingZeros(hash >>> HyperLogLog.INDEX_BITS)) + 1;
    }

    static long estimate(byte[] registers) {
        int[] counts = new int[64];
        for (byte value : registers) {
            counts[value]++;
        }
        double all = registers.length;
        double sum = all * tau((all - counts[RANK_BITS + 1]) / all);
        for (int rank = RANK_BITS; rank > 0; rank--) {
            sum = (sum + counts[rank]) / 2;
        }
        return Math.round(ALPHA * all * all / (sum + all * sigma(counts[0] / all)));
    }

    private static double sigma(double share) {
        double sum = share;
        double power = share;
        for (double weight = 1, before = -1; sum != before && share < 1; weight *= 2) {
            before = sum;
            power *= power;
            sum += power * weight;
        }
        return share < 1 ? sum : Double.POSITIVE_INFINITY;
    }

    private static double tau(double share) {
        double sum = 1 - share;
        double root = share;
        for (double weight = 0.5, before = -1; sum != before && share > 0; weight /= 2) {
            before = sum;
            root = Math.sqrt(root);
            sum -= (1 - root) * (1 - root) * weight;
        }
        return share > 0 ? sum / 3 : 0;
    }
}
