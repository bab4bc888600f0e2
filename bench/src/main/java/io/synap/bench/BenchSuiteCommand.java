package io.synap.bench;

import io.synap.bench.suite.BenchSuiteRegistry;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The subcommand that runs one registered suite, such as {@code bench kv}. */
@Command(mixinStandardHelpOptions = true, sortOptions = false)
final class BenchSuiteCommand implements Callable<Integer> {
    private final BenchSuiteRegistry.Entry suite;

    @Mixin
    private final BenchSuiteOptions options = new BenchSuiteOptions();

    @Mixin
    private final BenchmarkOptions common = new BenchmarkOptions();

    private BenchSuiteCommand(BenchSuiteRegistry.Entry suite) {
        this.suite = suite;
    }

    static CommandLine of(BenchSuiteRegistry.Entry suite) {
        CommandLine command = new CommandLine(new BenchSuiteCommand(suite));
        command.getCommandSpec()
                .usageMessage()
                .description(suite.summary(), "Starts servers for each row, on free ports and in temporary folders.");
        return command;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        return options.measure(List.of(suite), common);
    }
}
