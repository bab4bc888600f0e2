package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A row that starts Synap alone, with persistence, and lets a script measure it over the public API. Confined to the
 * measuring thread.
 */
record ApiBenchmark(String name, Script script) implements BenchmarkRow {
    interface Script {
        void run(ApiBenchmarkContext run) throws IOException, InterruptedException;
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return stage.ours().startable() ? Optional.empty() : Optional.of("the server is already running");
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        List<Path> folders = new ArrayList<>();
        try (ServersUnderTest serversUnderTest =
                stage.start(List.of(stage.ours()), PersistenceMode.EVERYSEC, options -> {
                    folders.add(options.dataFolder());
                    return options;
                })) {
            ApiBenchmarkContext run = new ApiBenchmarkContext(stage, serversUnderTest.ours(), folders.getFirst());
            script.run(run);
            return new BenchmarkRowResult.Measured(name, run.figures(), List.of());
        }
    }
}
