package io.synap.server.simulation.cluster;

import io.synap.replication.files.FileStore;
import io.synap.replication.raft.RaftProvider;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.time.ClockSources;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.simulation.disk.SimulatedDisk;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A host with a disk, on which a supervisor runs the real server. Confined to the simulation; only the {@code await}
 * methods block.
 *
 * <p>The supervisor restarts a server that has failed. Such a failure ends the run, unless a full disk or a pause explains it or it is
 * {@linkplain #tolerateFailures tolerated}. A node that was stopped or crashed stays down until {@link #start}.
 */
public final class SimulatedNode {
    /** A command of the server's program that works on the files of a stopped node. */
    @FunctionalInterface
    public interface OfflineCommand {
        void run(FileStore files, RaftProvider raft) throws IOException;
    }

    private static final Duration RESTART_DELAY = Duration.ofSeconds(2);

    private final SimulatedCluster cluster;
    private final Simulator simulator;
    private final SimulatedHost host;
    private final int group;
    private final SimulatedDisk disk;
    private final List<CompletableFuture<?>> reapedProcesses = new ArrayList<>();
    private ServerSettings settings;
    private SynapConfig config;
    private @Nullable ServerProgram latest;
    private @Nullable String exitReason;
    private Predicate<Throwable> toleratedFailures = _ -> false;
    private boolean supervised;

    /** Whether the process was paused after its last server began to stop. A pause counts towards the shutdown's timeouts. */
    private boolean wasPausedInShutdown;

    private boolean hasBooted;
    private int bootCount;
    private long bootNanos;

    SimulatedNode(
            SimulatedCluster cluster, Simulator simulator, SimulatedHost host, int group, ServerSettings settings) {
        this.cluster = cluster;
        this.simulator = simulator;
        this.host = host;
        this.group = group;
        this.settings = settings;
        this.config = settings.toConfig();
        this.disk = new SimulatedDisk(simulator.random("disk of " + host.name()));
    }

    public String name() {
        return host.name();
    }

    public SimulatedHost host() {
        return host;
    }

    /** The number of the node's shard group, from 1; 0 for a replica. */
    public int group() {
        return group;
    }

    public SynapConfig config() {
        return config;
    }

    /** Changes settings, each given as {@code name=value}, for the processes that start later. */
    public void configure(String... changes) {
        settings = settings.with(changes);
        config = settings.toConfig();
    }

    public SimulatedDisk disk() {
        return disk;
    }

    /** The node's entry in {@code cluster.nodes}. */
    public String raftEntry() {
        return raftEntry(host);
    }

    static String raftEntry(SimulatedHost host) {
        return host.name() + "@" + host.address() + ":" + Ports.RAFT;
    }

    /** The latest process, which may have ended. */
    public SimulatedProcess process() {
        return Objects.requireNonNull(latest, "the node was never started").process();
    }

    /** Whether the node has a live process, which may be starting, paused or stopping. */
    public boolean isRunning() {
        return latest != null && !latest.process().isCrashed();
    }

    /** Null while the server is down, starts or stops. A caller must not keep it while it blocks, because it may be freed. */
    public @Nullable SynapServer server() {
        return latest == null ? null : latest.server();
    }

    /** The data of {@link #server}. */
    public @Nullable DataNode dataNode() {
        SynapServer server = server();
        return server == null ? null : ServerInternals.node(server);
    }

    /** Whether the node considers itself the leader. A partitioned or paused node may be wrong. */
    public boolean isLeader() {
        DataNode node = dataNode();
        return node != null && node.role() == ReplicationRole.PRIMARY;
    }

    /** Why the latest process has failed; null if it has not. */
    public @Nullable String exitReason() {
        return exitReason;
    }

    /** Declares the failures of the server that an injected fault explains. */
    public void tolerateFailures(Predicate<Throwable> failures) {
        toleratedFailures = failures;
    }

    /** Starts a process, unless one runs. */
    public void start() {
        if (isRunning()) {
            return;
        }
        if (!hasBooted) {
            hasBooted = true;
            bootCount++;
            bootNanos = host.nanoTime();
        }
        supervised = true;
        exitReason = null;
        SynapConfig startConfig = config;
        SimulatedProcess process = startProcess();
        FileStore files = disk.open(process);
        RaftProvider raft = cluster.raft().provider(process, disk);
        ClockSources clocks = new ClockSources(
                Clock.systemUTC(),
                host::nanoTime,
                () -> TimeUnit.NANOSECONDS.toMillis(host.nanoTime() - bootNanos),
                name() + "-boot-" + bootCount);
        ServerProgram started = new ServerProgram(process);
        latest = started;
        reapedProcesses.add(started.reaped());
        started.launch(
                () -> ServerInternals.startOn(
                        startConfig, clocks, files, cluster.network().vertxTransport(), raft),
                server -> {
                    wasPausedInShutdown = false;
                    cluster.announceStart(this, server);
                },
                this::onFailure);
    }

    private SimulatedProcess startProcess() {
        SimulatedProcess process = host.startProcess();
        process.onCrash(() -> hasBooted &= !process.lostPower());
        return process;
    }

    /**
     * Runs a command in a process of its own, and returns whether it has completed. Its failure ends the run.
     *
     * @param killAfter the time after which the process crashes
     * @param powerCut whether the host loses power at that crash, or else as soon as the command has completed
     */
    public boolean awaitCommand(OfflineCommand command, Duration killAfter, boolean powerCut)
            throws InterruptedException {
        SimulatedProcess process = startProcess();
        FileStore files = disk.open(process);
        RaftProvider raft = cluster.raft().provider(process, disk);
        Thread main = process.spawn("command", () -> command.run(files, raft));
        boolean completed = main.join(killAfter);
        process.crash(powerCut);
        main.join();
        process.terminate();
        return completed;
    }

    private void onFailure(Throwable failure) {
        exitReason = failure.toString().replace('\n', ' ');
        simulator.trace(name(), "the server has failed: " + exitReason);
        boolean hasTimedOut = wasPausedInShutdown && ServerProgram.UNCLEAN_SHUTDOWN.equals(failure.getMessage());
        if (!hasTimedOut && !disk.wasFullSinceOpen() && !toleratedFailures.test(failure)) {
            simulator.fail(new AssertionError(name() + " has failed without a disk fault: " + exitReason, failure));
        }
        simulator.schedule(RESTART_DELAY.toNanos(), () -> {
            if (supervised) {
                start();
            }
        });
    }

    /** Pauses the process, as SIGSTOP does. */
    public void pause() {
        wasPausedInShutdown |= server() == null;
        process().pause();
    }

    /** Begins a graceful shutdown, as SIGTERM does. */
    public void stop() {
        supervised = false;
        if (latest != null) {
            latest.stop();
        }
    }

    /** Kills the process. A power cut also loses unsynced data, and reboots the host. */
    public void crash(boolean powerCut) {
        supervised = false;
        if (isRunning()) {
            process().crash(powerCut);
        }
    }

    /** Waits until the latest process has exited or crashed. */
    public void awaitExit() {
        if (latest != null) {
            latest.awaitExit();
        }
    }

    /** Waits until all processes of the node have freed their memory. */
    void awaitReaped() {
        List.copyOf(reapedProcesses).forEach(CompletableFuture::join);
    }

    @Override
    public String toString() {
        return name();
    }
}
