package io.synap.bench.soak;

import io.synap.bench.report.BenchScenarioResult;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.soak.SoakFindings.Kind;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import io.synap.client.SynapClient;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Runs one soak test: starts the servers and clients, samples the leak gauges, kills servers on schedule, and evaluates
 * the results. Confined to the measuring thread.
 */
public final class SoakRunner {
    /** The downtime of a killed member. It exceeds an election, so that the member has to catch up on missed writes. */
    private static final Duration MEMBER_DOWNTIME = Duration.ofSeconds(5);

    private static final int WARNINGS_SHOWN = 10;

    /** Server settings that bring logs and retention to their steady size within a minute instead of hours. */
    private static final String[] SETTINGS = {
        "persistence.segment_bytes=4mb",
        "persistence.snapshot.log_bytes=16mb",
        "persistence.snapshot.interval_seconds=30",
        "persistence.history.cache_bytes=1mb",
        "undo.window_seconds=30",
        "logs.retention_bytes=256kb",
        "resp.output_stall_seconds=10",
        "sse.stall_seconds=10",
        "websocket.stall_seconds=10"
    };

    private final SoakContext context;
    private final ChildProcessRegistry children;
    private final Consumer<String> progress;
    private final SplittableRandom random;
    private final GaugeDriftTracker driftTracker = new GaugeDriftTracker();
    private final SoakMetricsSampler sampler;
    private final Set<String> reportedErrors = new HashSet<>();

    private SoakRunner(SoakContext context, ChildProcessRegistry children, Consumer<String> progress) {
        this.context = context;
        this.children = children;
        this.progress = progress;
        random = new SplittableRandom(context.plan().seed());
        sampler = new SoakMetricsSampler(context, children, driftTracker);
    }

    /** Runs the test, and returns the report rows. If a fault was detected, the last row is a failure. */
    public static List<BenchScenarioResult> run(
            SoakPlan plan, SynapLauncher synapLauncher, ChildProcessRegistry children, Consumer<String> progress)
            throws IOException, InterruptedException {
        ServerLaunchOptions options = ServerLaunchOptions.of(
                        plan.nodes() == 1 ? BenchPersistenceMode.ALWAYS : BenchPersistenceMode.EVERYSEC,
                        children.temporaryFolder("synap-soak-"))
                .withSettings(Stream.concat(
                                Stream.of(SETTINGS),
                                plan.night() ? JobsAndAlertsLoad.SETTINGS.stream() : Stream.empty())
                        .toArray(String[]::new));
        List<RestartableSynapNode> nodes = synapLauncher.createNodes(options, "n", plan.nodes());
        SoakContext context = new SoakContext(
                plan,
                nodes,
                new SoakOutageWindows(plan.busyMachine()),
                new SoakFindings(progress),
                new SoakLatencyRecorder());
        SoakRunner soak = new SoakRunner(context, children, progress);
        try {
            RestartableSynapNode.start(nodes);
            soak.runLoad();
        } catch (MeasurementException | SynapClientException | CompletionException | IOException e) {
            context.findings().fault(Kind.END, "the run has ended early: " + e);
        } finally {
            nodes.forEach(RestartableSynapNode::close);
        }
        if (!context.findings().faults().isEmpty()) {
            nodes.forEach(soak::showWarnings);
        }
        return new SoakVerdict(context, soak.driftTracker, soak.sampler::grownClasses).rows();
    }

    private void runLoad() throws IOException, InterruptedException {
        RestartableSynapNode firstLeader = RestartableSynapNode.awaitLeader(context.nodes());
        // If the plan asks for it, the first leader is never killed, so that leaks can accumulate in one process.
        Optional<RestartableSynapNode> spared =
                Optional.of(firstLeader).filter(_ -> context.plan().sparesMember());
        // The first sample loads classes in the servers, which is slow under load.
        report(0, sampler.sample(0));
        try (SoakClients clients = new SoakClients(context)) {
            clients.start(children);
            sampleAndKill(spared);
            // The final checks are not retried, so the load continues until recovery from the last kill is over.
            TimeUnit.NANOSECONDS.sleep(context.outages().remainingRecoveryNanos(System.nanoTime()));
            progress.accept("checking the last writes");
            clients.finish();
        }
        context.nodes().forEach(this::checkLog);
    }

    private void sampleAndKill(Optional<RestartableSynapNode> spared) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        long durationNanos = context.plan().length().toNanos();
        long intervalNanos = context.plan().sampleInterval().toNanos();
        ArrayDeque<Duration> kills = new ArrayDeque<>(context.plan().killTimes());
        for (long nextSampleNanos = intervalNanos; System.nanoTime() - startNanos < durationNanos; ) {
            long nextKillNanos =
                    kills.isEmpty() ? Long.MAX_VALUE : kills.getFirst().toNanos();
            TimeUnit.NANOSECONDS.sleep(Math.min(Math.min(nextSampleNanos, nextKillNanos), durationNanos)
                    - (System.nanoTime() - startNanos));
            if (nextKillNanos < nextSampleNanos) {
                kills.removeFirst();
                killAndRestartNode(spared);
            } else {
                long elapsed = System.nanoTime() - startNanos;
                report(elapsed, sampler.sample(elapsed));
                context.nodes().forEach(this::checkLog);
                // Leaves at least half an interval between samples, even after a slow sample or restart.
                nextSampleNanos =
                        Math.max(nextSampleNanos + intervalNanos, System.nanoTime() - startNanos + intervalNanos / 2);
            }
        }
    }

    private void report(long elapsedNanos, String gauges) {
        SoakFindings findings = context.findings();
        long seconds = TimeUnit.NANOSECONDS.toSeconds(elapsedNanos);
        progress.accept(String.format(
                Locale.ROOT,
                "%3d:%02d  %,d verified, %d lost, %d errors; %s",
                seconds / 60,
                seconds % 60,
                findings.count(Kind.VERIFIED),
                findings.count(Kind.LOST),
                findings.count(Kind.ERROR),
                gauges));
    }

    private void killAndRestartNode(Optional<RestartableSynapNode> spared) throws IOException, InterruptedException {
        for (RestartableSynapNode node : context.nodes()) {
            node.requireAlive();
        }
        // Opens an outage window, in which failed requests are expected and are not faults.
        context.outages().begin(System.nanoTime());
        RestartableSynapNode victim = chooseVictim(spared);
        progress.accept("killing " + victim.name()
                + (context.nodes().size() > 1 && nextKillTargetsLeader() ? ", the leader" : ""));
        victim.kill();
        context.findings().add(Kind.SERVER_KILL);
        checkLog(victim);
        if (context.nodes().size() > 1) {
            Thread.sleep(MEMBER_DOWNTIME);
        }
        long restartNanos = System.nanoTime();
        RestartableSynapNode.start(List.of(victim));
        var _ = RestartableSynapNode.awaitLeader(context.nodes());
        victim.awaitReadiness();
        long readyMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - restartNanos);
        progress.accept(victim.name() + " is ready " + readyMillis + " ms after its restart");
        context.outages().end(System.nanoTime());
    }

    private boolean nextKillTargetsLeader() {
        return context.plan().killsLeader((int) context.findings().count(Kind.SERVER_KILL));
    }

    /**
     * Chooses the node to kill. The spared node is never killed, so that leaks can accumulate in it. If it leads when a
     * leader is to be killed, leadership is transferred first.
     */
    private RestartableSynapNode chooseVictim(Optional<RestartableSynapNode> spared) throws IOException {
        RestartableSynapNode leader = RestartableSynapNode.awaitLeader(context.nodes());
        List<RestartableSynapNode> candidates = context.nodes().stream()
                .filter(node -> !spared.equals(Optional.of(node)))
                .toList();
        if (context.nodes().size() > 1 && !nextKillTargetsLeader()) {
            List<RestartableSynapNode> followers =
                    candidates.stream().filter(node -> !node.equals(leader)).toList();
            return followers.get(random.nextInt(followers.size()));
        }
        if (!candidates.contains(leader)) {
            transferLeadership(leader);
        }
        return RestartableSynapNode.awaitLeader(candidates);
    }

    private void transferLeadership(RestartableSynapNode leader) {
        try (SynapClient client = context.connect(context.nodes().indexOf(leader))) {
            client.command("cluster.drain", Arguments.none().text("node", leader.name()))
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException e) {
            // The leadership transfer can close this connection before the response arrives.
            if (!(e.getCause() instanceof IndeterminateException)) {
                throw e;
            }
        }
    }

    /** Prints a node's last warnings, which often explain a fault. The log itself is discarded. */
    private void showWarnings(RestartableSynapNode node) {
        List<String> lines = node.logLines("WARN");
        lines.stream()
                .skip(Math.max(0, lines.size() - WARNINGS_SHOWN))
                .forEach(line -> progress.accept(node.name() + ": " + line));
    }

    private void checkLog(RestartableSynapNode node) {
        // Ratis logs an error for each heartbeat that reaches a member while it starts.
        node.logLines("ERROR").stream()
                .filter(line -> !line.contains("ServerNotReadyException"))
                .filter(reportedErrors::add)
                .forEach(line -> context.findings().fault(Kind.ERROR, node.name() + " has logged " + line));
    }
}
