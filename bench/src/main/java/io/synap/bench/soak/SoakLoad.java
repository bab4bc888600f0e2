package io.synap.bench.soak;

import java.io.IOException;

/** The step that one client repeats. Confined to the thread of its {@link FixedRateLoadRunner}. */
@FunctionalInterface
interface SoakLoad {
    void step() throws IOException, InterruptedException;

    /** Verifies the remaining writes at the end of the run. All servers are up during this call. */
    default void finish() throws IOException, InterruptedException {}
}
