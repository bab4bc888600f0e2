package io.synap.bench.harness;

import java.io.IOException;

/** A workload with its own servers and metrics. An instance is measured once. */
@FunctionalInterface
public interface BenchmarkScenario {
    /** Starts servers, measures, and adds the results to the environment. Throws an exception if a check fails. */
    void measure(BenchmarkEnvironment env) throws IOException, InterruptedException;
}
