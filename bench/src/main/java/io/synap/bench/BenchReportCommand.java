package io.synap.bench;

import io.synap.bench.report.BenchmarkReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code bench report}: shows stored results without measuring. */
@Command(
        name = "report",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Shows stored results, and writes them in other formats.")
final class BenchReportCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(
            arity = "1..*",
            paramLabel = "RESULTS",
            description =
                    "Files written by --json, or folders written by --out. For duplicate rows, the last path wins.")
    private List<Path> resultPaths;

    @Mixin
    private final BenchOutputOptions outputs = new BenchOutputOptions();

    /** picocli sets the fields before it calls {@link #call}. */
    @SuppressWarnings("NullAway.Init")
    BenchReportCommand() {}

    @Override
    public Integer call() throws IOException {
        BenchmarkReport report = new BenchmarkReport();
        try {
            for (Path path : resultPaths) {
                if (!Files.exists(path)) {
                    throw new IOException(path + " does not exist");
                }
                report.read(path);
            }
        } catch (IOException e) {
            throw new ParameterException(spec.commandLine(), "cannot read the results: " + e.getMessage(), e);
        }
        outputs.prepare();
        spec.commandLine().getOut().print(report.text());
        spec.commandLine().getOut().flush();
        outputs.write(report);
        return 0;
    }
}
