package io.synap.bench.guard;

import io.synap.bench.report.BenchmarkResultsFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code bench compare BASE NEW}: compares two result files, and reports regressions in the exit code. */
@Command(
        name = "compare",
        mixinStandardHelpOptions = true,
        description = "Compare benchmark results with a stored baseline.",
        footer = {
            "",
            "1.2 times the cost is a warning (exit code 0), 1.25 times a failure (3), 1.5 times critical (4);",
            "the cost of a throughput is its inverse;",
            "a row that could not be measured now is a failure."
        })
public final class BenchCompareCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "BASE", description = "The baseline, a file written by --json.")
    private Path base;

    @Parameters(index = "1", paramLabel = "NEW", description = "The new results.")
    private Path current;

    /** picocli sets the fields before it calls {@link #call}. */
    @SuppressWarnings("NullAway.Init")
    public BenchCompareCommand() {}

    @Override
    public Integer call() throws IOException {
        BenchBaselineComparer.Report report =
                BenchBaselineComparer.compare(BenchmarkResultsFile.read(base), BenchmarkResultsFile.read(current));
        spec.commandLine().getOut().print(report.render());
        spec.commandLine().getOut().flush();
        return report.worst().exitCode();
    }
}
