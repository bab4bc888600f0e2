package io.synap.engine;

import java.util.SplittableRandom;

/** Creates the generators of random tests from the seed that {@code -Dsynap.seed=N} sets. */
public final class RandomTestSeed {
    private RandomTestSeed() {}

    public static SplittableRandom random() {
        return new SplittableRandom(Long.getLong("synap.seed", 1));
    }
}
