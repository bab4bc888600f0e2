package io.synap.bench.guard;

import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.RedisLauncher;
import io.synap.bench.server.SynapHome;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.MachineInfo;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code bench guard}: the performance regression check, which reports its result in the exit code.
 *
 * <p>Each workload (a "family") is checked in two ways. A slowdown is a higher cost per operation than that of a
 * reference build. Drift is a higher CPU ratio to another server, such as Redis (a "peer"), than the ratio stored in
 * the baseline file; it reveals small slowdowns that accumulate over many commits.
 */
@Command(
        name = "guard",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Measure this build against that of the previous commit, and fail if it is slower.",
        footer = {
            "",
            "1.2 times the CPU or time for an operation is a warning (exit code 0), 1.25 times a failure (3), 1.5 times"
                    + " critical (4), if two of three runs agree. Without a build to compare with, the exit code is 5."
        })
public final class RegressionGuardCommand implements Callable<Integer> {
    private static final int RUNS_MAX = 9;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--against",
            paramLabel = "REF",
            description =
                    "The commit to compare with (default: HEAD if the server's sources have changes, else HEAD~1).")
    private @Nullable String against;

    @Option(names = "--against-home", paramLabel = "FOLDER", description = "Compare with the build in this checkout.")
    private @Nullable Path againstHome;

    @Option(names = "--full", description = "Measure longer, also persistence and cluster, and fail on drift.")
    private boolean full;

    @Option(
            names = "--families",
            split = ",",
            paramLabel = "NAME",
            description =
                    "The workloads to measure: any of kv, queue, stream, pubsub, http, ws, logs, persistence, cluster.")
    private List<String> workloadNames = List.of();

    @Option(
            names = "--runs",
            defaultValue = "3",
            description =
                    "The maximum number of runs for a workload with a suspected regression; an odd number (default:"
                            + " ${DEFAULT-VALUE}).")
    private int runs;

    @Option(
            names = "--baseline",
            paramLabel = "FILE",
            description = "The stored ratios (default: bench/baseline.json).")
    private @Nullable Path baselineFile;

    @Option(names = "--update-baseline", description = "Do all runs, and store their ratios as the baseline.")
    private boolean updateBaseline;

    @Option(
            names = "--set",
            paramLabel = "path=value",
            description = "A setting for both builds; turns the baseline off.")
    private List<String> settings = List.of();

    @Option(
            names = "--work-dir",
            defaultValue = "${sys:java.io.tmpdir}",
            description = "The folder for the servers' data (default: ${DEFAULT-VALUE}).")
    private Path workFolder;

    @Option(names = "--json", paramLabel = "FILE", description = "Write the results as JSON.")
    private @Nullable Path json;

    @Option(
            names = "--markdown",
            paramLabel = "FILE",
            description = "Write the results as a comment for a pull request.")
    private @Nullable Path markdown;

    private final List<String> notes = new ArrayList<>();

    /** picocli sets the fields before it calls {@link #call}. */
    @SuppressWarnings("NullAway.Init")
    public RegressionGuardCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<RegressionWorkload> workloads = selectWorkloads();
        Path home = SynapHome.find().orElseThrow(() -> usageError("the synap launcher was not found: set SYNAP_HOME"));
        checkOptions();
        CpuRatioBaseline baseline = baseline(home);
        try (ChildProcessRegistry children = new ChildProcessRegistry(workFolder).withShutdownHook()) {
            Map<String, String> versions = peerVersions(children, workloads);
            String peers = versions.isEmpty() ? "no peers" : String.join(", ", versions.values());
            MachineInfo machine = MachineInfo.describe(peers, workFolder, Clock.systemUTC());
            BaselineBuildProvider.Build referenceBuild;
            try {
                referenceBuild = updateBaseline && against == null && againstHome == null
                        ? new BaselineBuildProvider.Build(home, "itself")
                        : referenceBuild(home, children);
            } catch (MeasurementException | IOException | UncheckedIOException e) {
                notes.add("There is no build to compare with: " + e.getMessage());
                return publish(new RegressionReport(suiteName(), "no build", machine, List.of(), notes));
            }
            RegressionVerdict.Rules rules = new RegressionVerdict.Rules(
                    runs, slowdownSeverityMax(home, referenceBuild), driftSeverityMax(baseline, machine));
            RegressionTrial.Plan plan = new RegressionTrial.Plan(
                    referenceBuild.home(),
                    home,
                    settings,
                    full ? MeasurementDurations.FULL : MeasurementDurations.SHORT,
                    versions.keySet());
            List<RegressionVerdict> verdicts = measure(
                    new RegressionTrial(plan, workFolder, progress()),
                    workloads,
                    each -> new RegressionVerdict(
                            each.name(), List.of(), baseline.ratios(each.name(), versions), each.rules(rules)));
            if (updateBaseline) {
                baseline.update(verdicts, machine, versions);
            } else {
                noteMissingRatios(verdicts);
            }
            return publish(new RegressionReport(suiteName(), referenceBuild.name(), machine, verdicts, notes));
        }
    }

    /**
     * Returns the workloads named with {@code --families}. The default is the in-memory workloads, or all with
     * {@code --full}.
     */
    private List<RegressionWorkload> selectWorkloads() {
        List<String> validNames =
                RegressionWorkload.ALL.stream().map(RegressionWorkload::name).toList();
        for (String name : workloadNames) {
            if (!validNames.contains(name)) {
                throw usageError("unknown family " + name + "; the families are " + validNames);
            }
        }
        return RegressionWorkload.ALL.stream()
                .filter(each -> workloadNames.isEmpty()
                        ? full || each.setup() == RegressionServerSetup.MEMORY
                        : workloadNames.contains(each.name()))
                .toList();
    }

    private void checkOptions() throws IOException {
        if (runs < 1 || runs > RUNS_MAX || runs % 2 == 0) {
            throw usageError("--runs must be an odd number from 1 to " + RUNS_MAX);
        }
        if (against != null && againstHome != null) {
            throw usageError("give either --against or --against-home");
        }
        if (againstHome != null && !Files.isExecutable(againstHome.resolve("synap"))) {
            throw usageError(againstHome + " does not contain the launcher synap");
        }
        if (updateBaseline && (!settings.isEmpty() || !ExecutableFinder.isInstalled(RedisLauncher.PROGRAM))) {
            throw usageError("--update-baseline needs " + RedisLauncher.PROGRAM + ", and the default settings");
        }
        for (Path file :
                Stream.of(json, markdown, baselineFile).filter(Objects::nonNull).toList()) {
            if (Files.isDirectory(file)) {
                throw usageError(file + " is a folder");
            }
            Files.createDirectories(file.toAbsolutePath().resolve("..").normalize());
        }
    }

    private CpuRatioBaseline baseline(Path home) throws IOException {
        try {
            return CpuRatioBaseline.read(
                    Objects.requireNonNullElse(baselineFile, home.resolve("bench/baseline.json")), suiteName());
        } catch (MeasurementException e) {
            throw usageError(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the versions of the installed peers, keyed by name. The short suite uses only Redis. */
    private Map<String, String> peerVersions(ChildProcessRegistry children, List<RegressionWorkload> workloads)
            throws IOException, InterruptedException {
        Map<String, String> versions = new TreeMap<>();
        Set<String> seen = new HashSet<>();
        // The baseline is valid only for the default settings, so no peers are measured with --set.
        for (RegressionWorkload workload : settings.isEmpty() ? workloads : List.<RegressionWorkload>of()) {
            for (RegressionWorkload.BaselinePeer peer :
                    full ? workload.rivals() : workload.rivals().subList(0, 1)) {
                if (!seen.add(peer.name())) {
                    continue;
                }
                Optional<BenchServerProvider> source = workload.setup().peer(children, peer.name());
                if (source.isPresent()) {
                    versions.put(peer.name(), source.get().version());
                } else {
                    notes.add(peer.name() + " is not installed, so the ratios to it are not checked.");
                }
            }
        }
        return versions;
    }

    private BaselineBuildProvider.Build referenceBuild(Path home, ChildProcessRegistry children)
            throws IOException, InterruptedException {
        return againstHome != null
                ? new BaselineBuildProvider.Build(againstHome.toAbsolutePath(), againstHome.toString())
                : new BaselineBuildProvider(home, children, progress()).resolveBuild(Optional.ofNullable(against));
    }

    /**
     * Returns the cap on the severity of a slowdown. For identical sources it adds a note to the report and returns
     * FINE, which disables the check.
     */
    private RegressionSeverity slowdownSeverityMax(Path home, BaselineBuildProvider.Build referenceBuild) {
        if (againstHome == null && referenceBuild.home().equals(home)) {
            notes.add("Both servers have the same sources, so the factors show only the noise of this machine.");
            return RegressionSeverity.FINE;
        }
        return RegressionSeverity.CRITICAL;
    }

    /**
     * Returns the cap on the severity of drift. FINE disables the check, which happens if the baseline is being
     * updated, is missing, or comes from another machine type. The last case adds a note to the report.
     */
    private RegressionSeverity driftSeverityMax(CpuRatioBaseline baseline, MachineInfo machine) {
        if (updateBaseline || baseline.machine().isEmpty()) {
            return RegressionSeverity.FINE;
        }
        if (!baseline.machine().get().equals(CpuRatioBaseline.machineType(machine))) {
            notes.add("The baseline is not judged, because it is from another kind of machine: "
                    + baseline.machine().get());
            return RegressionSeverity.FINE;
        }
        return full ? RegressionSeverity.CRITICAL : RegressionSeverity.WARNING;
    }

    private void noteMissingRatios(List<RegressionVerdict> verdicts) {
        List<String> missing = verdicts.stream()
                .filter(verdict ->
                        !verdict.stored().keySet().containsAll(verdict.ratios().keySet()))
                .map(RegressionVerdict::family)
                .toList();
        if (!missing.isEmpty()) {
            notes.add("The baseline lacks ratios to these versions of the peers for " + String.join(", ", missing)
                    + "; --update-baseline stores them.");
        }
    }

    /**
     * Measures each workload once, and repeats those whose verdict is undecided. A baseline update repeats all of them.
     */
    private List<RegressionVerdict> measure(
            RegressionTrial trial,
            List<RegressionWorkload> workloads,
            Function<RegressionWorkload, RegressionVerdict> initialVerdict)
            throws InterruptedException {
        List<RegressionVerdict> verdicts =
                new ArrayList<>(workloads.stream().map(initialVerdict).toList());
        for (int run = 1; run <= runs; run++) {
            List<String> undecided = verdicts.stream()
                    .filter(each -> updateBaseline || each.isUndecided())
                    .map(RegressionVerdict::family)
                    .toList();
            if (undecided.isEmpty()) {
                break;
            }
            progress().println("run " + run + ": " + String.join(", ", undecided));
            progress().flush();
            Map<String, RegressionTrialResult> results = trial.run(workloads.stream()
                    .filter(each -> undecided.contains(each.name()))
                    .toList());
            verdicts.replaceAll(each -> Optional.ofNullable(results.get(each.family()))
                    .map(each::withRun)
                    .orElse(each));
        }
        return verdicts;
    }

    /** Prints the report, writes the requested files, and returns the exit code. */
    private int publish(RegressionReport report) throws IOException {
        spec.commandLine().getOut().print(report.table());
        spec.commandLine().getOut().flush();
        if (json != null) {
            Files.writeString(json, report.json());
        }
        if (markdown != null) {
            Files.writeString(markdown, report.markdown());
        }
        return report.exitCode();
    }

    private String suiteName() {
        return full ? "full" : "short";
    }

    private PrintWriter progress() {
        return spec.commandLine().getErr();
    }

    private ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
