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

/**
 * Starts the current and the reference build, measures the given workloads, and stops both. Confined to the measuring
 * thread.
 */
final class RegressionTrial {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration WORKLOAD_TIMEOUT = Duration.ofMinutes(10);

    /**
     * The input of a trial: the home folders of the reference and the current build, the settings for both as
     * {@code path=value}, and the names of the peers (competing servers, such as Redis) to measure.
     */
    record Plan(
            Path reference,
            Path current,
            List<String> settings,
            MeasurementDurations measurementDurations,
            Set<String> peers) {}

    /** A failure of the reference build, which does not count against the current build. */
    private static final class ReferenceBuildException extends IOException {
        ReferenceBuildException(Exception cause) {
            super(cause.getMessage(), cause);
        }
    }

    private interface Step<T> {
        T run() throws IOException, InterruptedException;
    }

    private record RunningServer(BenchServer server, ThreadCpuSampler cpu) {
        RunningServer awaitReady() throws InterruptedException {
            server.awaitReady(READY_TIMEOUT);
            return this;
        }
    }

    private final Plan plan;
    private final Path workFolder;
    private final PrintWriter progress;

    /** Attributes a timeout to the build that hangs. Written by the load thread. */
    private volatile boolean waitingForReference;

    RegressionTrial(Plan plan, Path workFolder, PrintWriter progress) {
        this.plan = plan;
        this.workFolder = workFolder;
        this.progress = progress;
    }

    /** Measures the workloads, and returns the results keyed by workload name. */
    Map<String, RegressionTrialResult> run(List<RegressionWorkload> workloads) throws InterruptedException {
        Map<String, RegressionTrialResult> runs = new LinkedHashMap<>();
        for (RegressionServerSetup setup : RegressionServerSetup.values()) {
            List<RegressionWorkload> setupWorkloads =
                    workloads.stream().filter(each -> each.setup() == setup).toList();
            if (!setupWorkloads.isEmpty()) {
                run(setup, setupWorkloads, runs);
            }
        }
        return runs;
    }

    private void run(
            RegressionServerSetup setup, List<RegressionWorkload> workloads, Map<String, RegressionTrialResult> runs)
            throws InterruptedException {
        try (ChildProcessRegistry children = new ChildProcessRegistry(workFolder).withShutdownHook()) {
            RunningServer current = launch(children, setup.launcher(children, plan.current(), plan.settings()), setup);
            RunningServer reference = onReferenceBuild(
                    () -> launch(children, setup.launcher(children, plan.reference(), plan.settings()), setup));
            var _ = current.awaitReady();
            var _ = onReferenceBuild(reference::awaitReady);
            for (RegressionWorkload workload : workloads) {
                RegressionTrialResult run = runWithTimeout(() -> measure(children, workload, reference, current));
                runs.put(workload.name(), run);
                progress.println("  " + workload.name() + ": " + RegressionReport.describe(run));
                progress.flush();
            }
        } catch (IOException | MeasurementException e) {
            workloads.forEach(workload -> runs.putIfAbsent(workload.name(), failed(e)));
        }
    }

    /** Starts a server, with a CPU sampler for all child processes that the start created. */
    private static RunningServer launch(
            ChildProcessRegistry children, BenchServerProvider serverProvider, RegressionServerSetup setup)
            throws IOException, InterruptedException {
        Set<ProcessHandle> existingProcesses =
                ProcessHandle.current().children().collect(Collectors.toSet());
        BenchServer server = serverProvider.launch(setup.options(children.temporaryFolder("synap-guard-")));
        List<Path> processes = ProcessHandle.current()
                .children()
                .filter(process -> !existingProcesses.contains(process))
                .map(process -> Path.of("/proc", Long.toString(process.pid())))
                .toList();
        return new RunningServer(server, new ThreadCpuSampler(processes));
    }

    /**
     * Runs a measurement with a timeout, because a build may hang and the load generators have no timeouts of their
     * own.
     */
    private RegressionTrialResult runWithTimeout(Callable<RegressionTrialResult> measurement)
            throws ReferenceBuildException, InterruptedException {
        FutureTask<RegressionTrialResult> task = new FutureTask<>(measurement);
        Thread.ofPlatform().daemon().name("load").start(task);
        try {
            return task.get(WORKLOAD_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            return failed(Objects.requireNonNullElse(e.getCause(), e));
        } catch (TimeoutException e) {
            MeasurementException timeout = new MeasurementException(
                    "the load did not end within " + WORKLOAD_TIMEOUT.toMinutes() + " minutes", e);
            if (waitingForReference) {
                throw new ReferenceBuildException(timeout);
            }
            throw timeout;
        } finally {
            task.cancel(true);
        }
    }

    private RegressionTrialResult measure(
            ChildProcessRegistry children, RegressionWorkload workload, RunningServer reference, RunningServer current)
            throws IOException, InterruptedException {
        MeasurementDurations measurementDurations = plan.measurementDurations().times(workload.timeFactor());
        try (FixedWorkLoadGenerator currentLoad = workload.load().open(current.server());
                FixedWorkLoadGenerator referenceLoad =
                        onReferenceBuild(() -> workload.load().open(reference.server()))) {
            PairedRun.Side currentSide = new PairedRun.Side(currentLoad.slice(), current.cpu()::read);
            // The reference build is sampled first, so a kernel without thread CPU times does not count against the
            // current build.
            PairedRun.Side referenceSide = new PairedRun.Side(
                    () -> onReferenceBuild(referenceLoad.slice()::run), () -> onReferenceBuild(reference.cpu()::read));
            PairedRun.Result builds =
                    new PairedRun(referenceSide, currentSide, System::nanoTime).compare(measurementDurations);
            Map<String, CostRatioEstimate> peers = new TreeMap<>();
            for (RegressionWorkload.BaselinePeer peer : workload.rivals()) {
                if (plan.peers().contains(peer.name())) {
                    compareWithPeer(children, workload, peer, currentSide)
                            .ifPresent(ratio -> peers.put(peer.name(), ratio));
                }
            }
            return new RegressionTrialResult.Measured(builds, peers);
        }
    }

    /**
     * Measures the CPU ratio to a peer. Returns empty if the peer fails, because the build comparison remains valid.
     */
    private Optional<CostRatioEstimate> compareWithPeer(
            ChildProcessRegistry children,
            RegressionWorkload workload,
            RegressionWorkload.BaselinePeer peer,
            PairedRun.Side synapSide)
            throws InterruptedException {
        try {
            RunningServer running = launch(
                            children,
                            workload.setup().peer(children, peer.name()).orElseThrow(),
                            workload.setup())
                    .awaitReady();
            try (BenchServer server = running.server();
                    FixedWorkLoadGenerator load = peer.load().open(server)) {
                PairedRun pairedRun = new PairedRun(
                        new PairedRun.Side(load.slice(), running.cpu()::read), synapSide, System::nanoTime);
                return Optional.of(pairedRun
                        .measureWindow(plan.measurementDurations().forPeers())
                        .cpu());
            }
        } catch (IOException | RuntimeException e) {
            progress.println(
                    "  " + workload.name() + " was not measured beside " + peer.name() + ": " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Runs a step, and attributes any failure or hang in it to the reference build. */
    private <T> T onReferenceBuild(Step<T> step) throws ReferenceBuildException, InterruptedException {
        waitingForReference = true;
        try {
            return step.run();
        } catch (IOException | RuntimeException e) {
            throw new ReferenceBuildException(e);
        } finally {
            waitingForReference = false;
        }
    }

    private static RegressionTrialResult failed(Throwable cause) {
        return new RegressionTrialResult.Failed(
                !(cause instanceof ReferenceBuildException),
                Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    }
}
