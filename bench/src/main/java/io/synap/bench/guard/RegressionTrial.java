package io.synap.bench.guard;

import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.ThreadCpuSampler;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** Starts both builds, measures some families, and stops the builds. Confined to the measuring thread. */
final class RegressionTrial {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration FAMILY_TIMEOUT = Duration.ofMinutes(10);

    /**
     * A trial's input.
     *
     * @param settings for both builds, as {@code path=value}
     * @param rivals the names of the other servers that are measured
     */
    record Plan(Path before, Path now, List<String> settings, MeasurementDurations measurementDurations, Set<String> rivals) {}

    /** A failure of the other build, which says nothing about this one. */
    private static final class OtherBuildException extends IOException {
        OtherBuildException(Exception cause) {
            super(cause.getMessage(), cause);
        }
    }

    private interface Step<T> {
        T run() throws IOException, InterruptedException;
    }

    private record Running(BenchServer server, ThreadCpuSampler cpu) {
        Running ready() throws InterruptedException {
            server.awaitReady(READY_TIMEOUT);
            return this;
        }
    }

    private final Plan plan;
    private final Path workFolder;
    private final PrintWriter progress;

    /** Tells which build has not answered, if a load does not end. Its thread writes this. */
    private volatile boolean waitsForOther;

    RegressionTrial(Plan plan, Path workFolder, PrintWriter progress) {
        this.plan = plan;
        this.workFolder = workFolder;
        this.progress = progress;
    }

    /** The runs by the names of the families. */
    Map<String, RegressionTrialResult> run(List<RegressionWorkload> families) throws InterruptedException {
        Map<String, RegressionTrialResult> runs = new LinkedHashMap<>();
        for (RegressionServerSetup setup : RegressionServerSetup.values()) {
            List<RegressionWorkload> some =
                    families.stream().filter(each -> each.setup() == setup).toList();
            if (!some.isEmpty()) {
                run(setup, some, runs);
            }
        }
        return runs;
    }

    private void run(
            RegressionServerSetup setup, List<RegressionWorkload> families, Map<String, RegressionTrialResult> runs)
            throws InterruptedException {
        try (ChildProcessRegistry children = new ChildProcessRegistry(workFolder).closedAtExit()) {
            Running now = launch(children, setup.source(children, plan.now(), plan.settings()), setup);
            Running before =
                    ofOther(() -> launch(children, setup.source(children, plan.before(), plan.settings()), setup));
            var _ = now.ready();
            var _ = ofOther(before::ready);
            for (RegressionWorkload family : families) {
                RegressionTrialResult run = inTime(() -> measure(children, family, before, now));
                runs.put(family.name(), run);
                progress.println("  " + family.name() + ": " + RegressionReport.describe(run));
                progress.flush();
            }
        } catch (IOException | MeasurementException e) {
            families.forEach(family -> runs.putIfAbsent(family.name(), failed(e)));
        }
    }

    private static Running launch(
            ChildProcessRegistry children, BenchServerProvider serverProvider, RegressionServerSetup setup)
            throws IOException, InterruptedException {
        Set<ProcessHandle> earlier = ProcessHandle.current().children().collect(Collectors.toSet());
        BenchServer server = serverProvider.launch(setup.options(children.temporaryFolder("synap-guard-")));
        List<Path> processes = ProcessHandle.current()
                .children()
                .filter(process -> !earlier.contains(process))
                .map(process -> Path.of("/proc", Long.toString(process.pid())))
                .toList();
        return new Running(server, new ThreadCpuSampler(processes));
    }

    /** The loads have no timeouts of their own, and a build may never answer. */
    private RegressionTrialResult inTime(Callable<RegressionTrialResult> measurement)
            throws OtherBuildException, InterruptedException {
        FutureTask<RegressionTrialResult> task = new FutureTask<>(measurement);
        Thread.ofPlatform().daemon().name("load").start(task);
        try {
            return task.get(FAMILY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            return failed(Objects.requireNonNullElse(e.getCause(), e));
        } catch (TimeoutException e) {
            MeasurementException late = new MeasurementException(
                    "the load did not end within " + FAMILY_TIMEOUT.toMinutes() + " minutes", e);
            if (waitsForOther) {
                throw new OtherBuildException(late);
            }
            throw late;
        } finally {
            task.cancel(true);
        }
    }

    private RegressionTrialResult measure(
            ChildProcessRegistry children, RegressionWorkload family, Running before, Running now)
            throws IOException, InterruptedException {
        MeasurementDurations measurementDurations = plan.measurementDurations().times(family.timeFactor());
        try (FixedWorkLoadGenerator ours = family.load().open(now.server());
                FixedWorkLoadGenerator theirs = ofOther(() -> family.load().open(before.server()))) {
            PairedRun.Side side = new PairedRun.Side(ours.slice(), now.cpu()::read);
            // It is read first, so a kernel without CPU times is no failure of this build either.
            PairedRun.Side other =
                    new PairedRun.Side(() -> ofOther(theirs.slice()::run), () -> ofOther(before.cpu()::read));
            PairedRun.Result builds = new PairedRun(other, side, System::nanoTime).compare(measurementDurations);
            Map<String, CostRatioEstimate> rivals = new TreeMap<>();
            for (RegressionWorkload.BaselinePeer rival : family.rivals()) {
                if (plan.rivals().contains(rival.name())) {
                    beside(children, family, rival, side).ifPresent(ratio -> rivals.put(rival.name(), ratio));
                }
            }
            return new RegressionTrialResult.Measured(builds, rivals);
        }
    }

    /** Empty if the rival fails, because the comparison of the builds is valid without it. */
    private Optional<CostRatioEstimate> beside(
            ChildProcessRegistry children,
            RegressionWorkload family,
            RegressionWorkload.BaselinePeer rival,
            PairedRun.Side ours)
            throws InterruptedException {
        try {
            Running running = launch(
                            children,
                            family.setup().peer(children, rival.name()).orElseThrow(),
                            family.setup())
                    .ready();
            try (BenchServer server = running.server();
                    FixedWorkLoadGenerator load = rival.load().open(server)) {
                PairedRun pairedRun =
                        new PairedRun(new PairedRun.Side(load.slice(), running.cpu()::read), ours, System::nanoTime);
                return Optional.of(pairedRun.window(plan.measurementDurations().forPeers()).cpu());
            }
        } catch (IOException | RuntimeException e) {
            progress.println("  " + family.name() + " was not measured beside " + rival.name() + ": " + e.getMessage());
            return Optional.empty();
        }
    }

    private <T> T ofOther(Step<T> step) throws OtherBuildException, InterruptedException {
        waitsForOther = true;
        try {
            return step.run();
        } catch (IOException | RuntimeException e) {
            throw new OtherBuildException(e);
        } finally {
            waitsForOther = false;
        }
    }

    private static RegressionTrialResult failed(Throwable cause) {
        return new RegressionTrialResult.Failed(
                !(cause instanceof OtherBuildException),
                Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    }
}
