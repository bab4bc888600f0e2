package io.synap.bench;

import io.synap.bench.report.BenchScenarioResult;
import io.synap.bench.report.BenchSuiteResults;
import io.synap.bench.report.BenchmarkReport;
import io.synap.bench.report.BenchmarkSuite;
import io.synap.bench.report.TextResultsWriter;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.SynapClusterLauncher;
import io.synap.bench.server.SynapHome;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.CpuPinning;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.FsyncDelay;
import io.synap.bench.system.MachineInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Holds the options shared by all benchmark commands, and publishes their results. */
final class BenchmarkOptions {
    private static final int ROUNDS = 3;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--rounds",
            description = "The number of measurements per metric; the result is their median (default: 3, quick: 1).")
    private @Nullable Integer rounds;

    @Option(
            names = "--quick",
            description =
                    "Do only a fraction of the work, to check that the benchmark runs; the results are not reliable.")
    private boolean quick;

    @Option(names = "--set", paramLabel = "path=value", description = "A setting for the Synap server, in every row.")
    private List<String> settings = List.of();

    @Option(
            names = "--work-dir",
            defaultValue = "${sys:java.io.tmpdir}",
            description =
                    "The folder for the servers' data; the fsync rows measure its disk (default: ${DEFAULT-VALUE}).")
    private Path workFolder;

    @Option(
            names = "--fsync-delay",
            paramLabel = "MS",
            description = "Simulate a slower disk: add this time to each fsync and fdatasync of Synap and its peers,"
                    + " except those written in Go (etcd, NATS). Needs the C compiler cc.")
    private int fsyncDelayMillis;

    @Option(
            names = "--home",
            paramLabel = "FOLDER",
            description = "The checkout or unpacked package to measure (default: this checkout).")
    private @Nullable Path build;

    @Mixin
    private final BenchOutputOptions outputs = new BenchOutputOptions();

    private final BenchmarkReport report = new BenchmarkReport();

    @Option(
            names = "--pin",
            description =
                    "Give half of the cores to the servers and half to the load generator. This is the default with"
                            + " four cores or more.")
    private boolean pin;

    @Option(names = "--no-pin", description = "Let the servers and the load generator share all cores.")
    private boolean noPin;

    private @Nullable CpuPinning pinning;

    /** picocli sets the fields. */
    @SuppressWarnings("NullAway.Init")
    BenchmarkOptions() {}

    int rounds() {
        return rounds != null ? rounds : quick ? 1 : ROUNDS;
    }

    boolean quick() {
        return quick;
    }

    /** Creates the registry of a run's child processes and temporary folders. The caller must close it. */
    ChildProcessRegistry openProcessRegistry() throws IOException, InterruptedException {
        if (fsyncDelayMillis < 0) {
            throw new ParameterException(spec.commandLine(), "--fsync-delay must be at least 0");
        }
        if (fsyncDelayMillis > 0 && !ExecutableFinder.isInstalled(FsyncDelay.COMPILER)) {
            throw new ParameterException(spec.commandLine(), "--fsync-delay needs " + FsyncDelay.COMPILER);
        }
        outputs.prepare();
        ChildProcessRegistry children = new ChildProcessRegistry(workFolder, pinning()).withShutdownHook();
        pinning().pinThisProcess(children);
        if (fsyncDelayMillis > 0) {
            FsyncDelay.install(children, fsyncDelayMillis);
        }
        return children;
    }

    /**
     * Returns the CPU pinning. The result is cached, because once pinned, this process sees only the load generator's
     * CPUs.
     */
    private CpuPinning pinning() throws IOException {
        if (pin && noPin) {
            throw new ParameterException(spec.commandLine(), "--pin and --no-pin exclude each other");
        }
        if (pinning == null) {
            try {
                pinning = CpuPinning.choose(pin != noPin ? Boolean.valueOf(pin) : null);
            } catch (IllegalArgumentException e) {
                throw new ParameterException(spec.commandLine(), "--pin: " + e.getMessage(), e);
            }
        }
        return pinning;
    }

    /** The Synap server, started with its launcher. */
    BenchServerProvider synapProvider(ChildProcessRegistry children) {
        return new SynapLauncher(children, home(), settings);
    }

    /** Several Synap servers that form a cluster. */
    BenchServerProvider clusterProvider(ChildProcessRegistry children, int members) {
        return new SynapClusterLauncher(children, home(), settings, members);
    }

    List<String> settings() {
        return settings;
    }

    Path launcherFolder(String option, Path folder) {
        return SynapHome.findIn(folder)
                .orElseThrow(() -> new ParameterException(
                        spec.commandLine(), option + ": " + folder + " has neither synap nor bin/synap"));
    }

    private Path home() {
        if (build != null) {
            return launcherFolder("--home", build);
        }
        return SynapHome.find()
                .orElseThrow(() -> new ParameterException(
                        spec.commandLine(), "the synap launcher was not found: set SYNAP_HOME to its folder"));
    }

    PrintWriter progress() {
        return spec.commandLine().getErr();
    }

    /** Prints the results of a suite, and writes the files with all suites so far; returns the exit code. */
    int publish(BenchmarkSuite suite, List<BenchScenarioResult> rows, String peerVersions) throws IOException {
        BenchSuiteResults results = new BenchSuiteResults(
                MachineInfo.describe(peerVersions, workFolder, pinning(), Clock.systemUTC()),
                originalCommandLine(),
                rows);
        PrintWriter out = spec.commandLine().getOut();
        out.print(TextResultsWriter.render(results));
        out.flush();
        report.add(suite, results);
        outputs.write(report);
        return results.failed() ? 1 : 0;
    }

    private String originalCommandLine() {
        return "./synap bench "
                + String.join(" ", spec.root().commandLine().getParseResult().originalArgs());
    }
}
