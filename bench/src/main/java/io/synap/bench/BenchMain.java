package io.synap.bench;

import io.synap.bench.guard.BenchCompareCommand;
import io.synap.bench.guard.RegressionGuardCommand;
import io.synap.bench.suite.BenchSuiteRegistry;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ./synap bench}: runs benchmarks and compares results. */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Benchmarks that compare Synap with other servers on this machine, and the regression guard.",
        subcommands = {
            SoakCommand.class,
            RegressionGuardCommand.class,
            BenchReportCommand.class,
            BenchCompareCommand.class
        })
public final class BenchMain implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = "--suite",
            split = ",",
            paramLabel = "SUITE",
            description = "The suites to measure, or all. Each is also a command below.")
    private List<String> suites = List.of();

    @Mixin
    private final BenchSuiteOptions options = new BenchSuiteOptions();

    @Mixin
    private final BenchmarkOptions common = new BenchmarkOptions();

    /** picocli sets the fields. */
    @SuppressWarnings("NullAway.Init")
    private BenchMain() {}

    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    static CommandLine commandLine() {
        CommandLine commands = new CommandLine(new BenchMain());
        BenchSuiteRegistry.ALL.forEach(suite -> commands.addSubcommand(suite.name(), BenchSuiteCommand.of(suite)));
        // The value of --suite can be the name of a subcommand.
        commands.setAllowSubcommandsAsOptionParameters(true);
        // Prints only a hint, because the full usage text would bury the error message.
        commands.setParameterExceptionHandler((error, _) -> {
            CommandLine command = error.getCommandLine();
            command.getErr().println(error.getMessage());
            command.getErr().println("See ./synap " + command.getCommandSpec().qualifiedName() + " --help");
            return CommandLine.ExitCode.USAGE;
        });
        return commands.setExecutionStrategy(parsed -> {
            if (parsed.hasSubcommand() && !parsed.matchedOptions().isEmpty() && !parsed.isUsageHelpRequested()) {
                throw new ParameterException(commands, "options must follow the command, and --suite takes none");
            }
            return new CommandLine.RunLast().execute(parsed);
        });
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (suites.isEmpty()) {
            spec.commandLine().usage(spec.commandLine().getErr());
            return CommandLine.ExitCode.USAGE;
        }
        return options.measure(suites.stream().flatMap(this::suites).distinct().toList(), common);
    }

    private Stream<BenchSuiteRegistry.Entry> suites(String name) {
        if (name.equals("all")) {
            return BenchSuiteRegistry.ALL.stream();
        }
        return Stream.of(BenchSuiteRegistry.findByName(name)
                .orElseThrow(() -> new ParameterException(
                        spec.commandLine(),
                        "unknown suite " + name + "; the suites are "
                                + BenchSuiteRegistry.ALL.stream()
                                        .map(BenchSuiteRegistry.Entry::name)
                                        .toList() + ", or all")));
    }
}
