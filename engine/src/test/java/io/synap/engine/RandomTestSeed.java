package io.synap.engine;

import java.util.SplittableRandom;

/** The seed of random tests. It is printed; -Dsynap.seed repeats a failed test. */
public final class RandomTestSeed {
    private RandomTestSeed() {}

    public static SplittableRandom random(String test) {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        System.out.println(test + ": -Dsynap.seed=" + seed);
        return new SplittableRandom(seed);
    }
}
