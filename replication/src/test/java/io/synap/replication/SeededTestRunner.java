package io.synap.replication;

import java.util.function.LongConsumer;

/** Runs random tests. -Dsynap.seed=N sets the first seed, and -Dsynap.seeds=N the number of seeds. */
public final class SeededTestRunner {
    private SeededTestRunner() {}

    public static void run(int count, LongConsumer test) {
        long first = Long.getLong("synap.seed", 1);
        long end = first + Long.getLong("synap.seeds", count);
        for (long seed = first; seed < end; seed++) {
            try {
                test.accept(seed);
            } catch (RuntimeException | Error e) {
                throw new AssertionError("repeat with -Dsynap.seed=" + seed + ": " + e, e);
            }
        }
    }
}
