package io.synap.bench.soak;

import java.io.IOException;

/** The step that one client repeats. Confined to the thread of its {@link FixedRateLoadRunner}. */
@FunctionalInterface
interface SoakLoad {
    void step() throws IOException, InterruptedException;

    /** Looks for the writes that were not found again yet. All servers run. */
    default void finish() throws IOException, InterruptedException {}
}
