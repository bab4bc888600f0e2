package io.synap.bench.harness;

import io.synap.bench.report.BenchmarkRowResult;
import java.io.IOException;
import java.util.Optional;

/** A group of metrics that are measured on separate servers. */
public interface BenchmarkRow {
    String name();

    /** Whether {@code --suite} measures it without {@code --rows}. */
    default boolean usual() {
        return true;
    }

    /** Why the row cannot be measured on this machine; empty if it can. */
    default Optional<String> obstacle(BenchmarkEnvironment stage) {
        return Optional.empty();
    }

    /**
     * Starts the servers, measures, checks the results, and stops the servers. Throws an exception if a check fails.
     */
    BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException;
}
