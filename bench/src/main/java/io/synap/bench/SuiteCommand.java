package io.synap.bench;

import io.synap.bench.suite.SuiteRegistry;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code bench kv} and its like: one suite of the registry. */
@Command(mixinStandardHelpOptions = true, sortOptions = false)
final class SuiteCommand implements Callable<Integer> {
    private final SuiteRegistry.Entry suite;

    @Mixin
    private final SuiteOptions options = new SuiteOptions();

    @Mixin
    private final BenchmarkOptions common = new BenchmarkOptions();

    private SuiteCommand(SuiteRegistry.Entry suite) {
        this.suite = suite;
    }

    static CommandLine of(SuiteRegistry.Entry suite) {
        CommandLine command = new CommandLine(new SuiteCommand(suite));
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
