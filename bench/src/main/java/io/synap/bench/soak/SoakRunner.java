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

/** One soak run: it starts the servers and the clients, samples, kills, and judges. Confined to the measuring thread. */
public final class SoakRunner {
    /** Longer than an election, so that the member has missed writes when it returns. */
    private static final Duration MEMBER_AWAY = Duration.ofSeconds(5);

    private static final int WARNINGS_SHOWN = 10;

    /** With these, logs and retention reach their steady size in the first minute, instead of after hours. */
    private static final String[] SETTINGS = {
        "persistence.segment_bytes=4mb",
        "persistence.snapshot.log_bytes=16mb",
        "persistence.snapshot.interval_seconds=30",
        "persistence.history.cache_bytes=1mb",
        "logs.retention_bytes=256kb",
        "resp.output_stall_seconds=10",
        "sse.stall_seconds=10",
        "websocket.stall_seconds=10"
    };

    private final SoakContext run;
    private final ChildProcessRegistry children;
    private final Consumer<String> progress;
    private final SplittableRandom random;
    private final GaugeDriftTracker driftTracker = new GaugeDriftTracker();
    private final SoakMetricsSampler sampler;
    private final Set<String> reportedErrors = new HashSet<>();

    private SoakRunner(SoakContext run, ChildProcessRegistry children, Consumer<String> progress) {
        this.run = run;
        this.children = children;
        this.progress = progress;
        random = new SplittableRandom(run.plan().seed());
        sampler = new SoakMetricsSampler(run, children, driftTracker);
    }

    /** The last row has failed if the run has found a fault. */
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
        List<RestartableSynapNode> nodes = synapLauncher.nodes(options, "n", plan.nodes());
        SoakContext run = new SoakContext(
                plan,
                nodes,
                new SoakOutageWindows(plan.busyMachine()),
                new SoakFindings(progress),
                new SoakLatencyRecorder());
        SoakRunner soak = new SoakRunner(run, children, progress);
        try {
            RestartableSynapNode.start(nodes);
            soak.load();
        } catch (MeasurementException | SynapClientException | CompletionException | IOException e) {
            run.findings().fault(Kind.END, "the run has ended early: " + e);
        } finally {
            nodes.forEach(RestartableSynapNode::close);
        }
        if (!run.findings().faults().isEmpty()) {
            nodes.forEach(soak::showWarnings);
        }
        return new SoakVerdict(run, soak.driftTracker, soak.sampler::grownClasses).rows();
    }

    private void load() throws IOException, InterruptedException {
        RestartableSynapNode firstLeader = RestartableSynapNode.leader(run.nodes());
        Optional<RestartableSynapNode> spared =
                Optional.of(firstLeader).filter(_ -> run.plan().sparesMember());
        // The first sample loads classes in the servers, which is slow under load.
        report(0, sampler.sample(0));
        try (SoakClients clients = new SoakClients(run)) {
            clients.start(children);
            sampleAndKill(spared);
            // The last checks are not repeated, so the load goes on while a kill may still fail a request.
            TimeUnit.NANOSECONDS.sleep(run.outages().recoveryLeft(System.nanoTime()));
            progress.accept("checking the last writes");
            clients.finish();
        }
        run.nodes().forEach(this::checkLog);
    }

    private void sampleAndKill(Optional<RestartableSynapNode> spared) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        long length = run.plan().length().toNanos();
        long every = run.plan().sampleEvery().toNanos();
        ArrayDeque<Duration> kills = new ArrayDeque<>(run.plan().kills());
        for (long sample = every; System.nanoTime() - begin < length; ) {
            long kill = kills.isEmpty() ? Long.MAX_VALUE : kills.getFirst().toNanos();
            TimeUnit.NANOSECONDS.sleep(Math.min(Math.min(sample, kill), length) - (System.nanoTime() - begin));
            if (kill < sample) {
                kills.removeFirst();
                kill(spared);
            } else {
                long elapsed = System.nanoTime() - begin;
                report(elapsed, sampler.sample(elapsed));
                run.nodes().forEach(this::checkLog);
                // If a sample or a restart takes long, the clients still get time without one.
                sample = Math.max(sample + every, System.nanoTime() - begin + every / 2);
            }
        }
    }

    private void report(long elapsedNanos, String gauges) {
        SoakFindings findings = run.findings();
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

    private void kill(Optional<RestartableSynapNode> spared) throws IOException, InterruptedException {
        for (RestartableSynapNode node : run.nodes()) {
            node.requireAlive();
        }
        run.outages().begin(System.nanoTime());
        RestartableSynapNode victim = victim(spared);
        progress.accept("killing " + victim.name() + (run.nodes().size() > 1 && leaderIsNext() ? ", the leader" : ""));
        victim.kill();
        run.findings().add(Kind.SERVER_KILL);
        checkLog(victim);
        if (run.nodes().size() > 1) {
            Thread.sleep(MEMBER_AWAY);
        }
        RestartableSynapNode.start(List.of(victim));
        var _ = RestartableSynapNode.leader(run.nodes());
        run.outages().end(System.nanoTime());
    }

    private boolean leaderIsNext() {
        return run.plan().killsLeader((int) run.findings().count(Kind.SERVER_KILL));
    }

    private RestartableSynapNode victim(Optional<RestartableSynapNode> spared) throws IOException {
        RestartableSynapNode leader = RestartableSynapNode.leader(run.nodes());
        List<RestartableSynapNode> allowed = run.nodes().stream()
                .filter(node -> !spared.equals(Optional.of(node)))
                .toList();
        if (run.nodes().size() > 1 && !leaderIsNext()) {
            List<RestartableSynapNode> followers =
                    allowed.stream().filter(node -> !node.equals(leader)).toList();
            return followers.get(random.nextInt(followers.size()));
        }
        if (!allowed.contains(leader)) {
            drain(leader);
        }
        return RestartableSynapNode.leader(allowed);
    }

    private void drain(RestartableSynapNode leader) {
        try (SynapClient client = run.connect(run.nodes().indexOf(leader))) {
            client.command("cluster.drain", Arguments.none().text("node", leader.name()))
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException e) {
            // The handover can end this connection before the answer.
            if (!(e.getCause() instanceof IndeterminateException)) {
                throw e;
            }
        }
    }

    /** They often explain a fault, and the log is not kept. */
    private void showWarnings(RestartableSynapNode node) {
        List<String> lines = node.logged("WARN");
        lines.stream()
                .skip(Math.max(0, lines.size() - WARNINGS_SHOWN))
                .forEach(line -> progress.accept(node.name() + ": " + line));
    }

    private void checkLog(RestartableSynapNode node) {
        // Ratis logs an error for each heartbeat that reaches a member while it starts.
        node.logged("ERROR").stream()
                .filter(line -> !line.contains("ServerNotReadyException"))
                .filter(reportedErrors::add)
                .forEach(line -> run.findings().fault(Kind.ERROR, node.name() + " has logged " + line));
    }
}
