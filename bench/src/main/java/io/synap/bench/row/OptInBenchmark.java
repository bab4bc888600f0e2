package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.report.BenchmarkRowResult;
import java.io.IOException;
import java.util.Optional;

/** A row that another suite has too, so {@code --suite} measures it only if {@code --rows} names it. Confined to the measuring thread. */
record OptInBenchmark(BenchmarkRow row) implements BenchmarkRow {
    @Override
    public String name() {
        return row.name();
    }

    @Override
    public boolean usual() {
        return false;
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return row.obstacle(stage);
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        return row.measure(stage);
    }
}
