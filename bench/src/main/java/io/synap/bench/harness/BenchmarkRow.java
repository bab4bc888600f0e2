package io.synap.bench.harness;

import java.io.IOException;

/** A workload with its own servers and metrics. An instance is measured once. */
@FunctionalInterface
public interface BenchmarkRow {
    /** Starts servers, measures, and adds the results to the environment. Throws an exception if a check fails. */
    void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException;
}
