package io.synap.bench.server;

import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Synap server that keeps its ports and its folder when it is killed and started again. Any thread may ask for its
 * ports; otherwise it is confined to the measuring thread.
 */
public final class RestartableSynapNode implements AutoCloseable {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration READINESS_POLL = Duration.ofMillis(200);

    private final SynapLauncher synapLauncher;
    private final ServerLaunchOptions options;
    private final String member;
    private final int port;
    private final int httpPort;
    private @Nullable ChildProcess process;
    private @Nullable BenchServer server;

    RestartableSynapNode(
            SynapLauncher synapLauncher, ServerLaunchOptions options, String member, int port, int httpPort) {
        this.synapLauncher = synapLauncher;
        this.options = options;
        this.member = member;
        this.port = port;
        this.httpPort = httpPort;
    }

    /** Starts all nodes before waiting for any, because a cluster member cannot become ready alone. */
    public static void start(List<RestartableSynapNode> nodes) throws IOException, InterruptedException {
        for (RestartableSynapNode node : nodes) {
            node.launch();
        }
        for (RestartableSynapNode node : nodes) {
            node.server().awaitReady(READY_TIMEOUT);
        }
    }

    /** Waits until one of the started nodes is the leader, and returns it. */
    public static RestartableSynapNode awaitLeader(List<RestartableSynapNode> nodes) throws IOException {
        return BenchLeaderFinder.await(nodes, node -> {
            try {
                return node.isLeader();
            } catch (IOException e) {
                // A leader that has stepped down closes its ports while it reloads its data.
                node.requireAlive();
                return false;
            }
        });
    }

    /** Waits until this node passes its readiness probe, for which a member must have caught up with the leader. */
    public void awaitReadiness() {
        long deadline = System.nanoTime() + READY_TIMEOUT.toNanos();
        while (!isReady()) {
            if (System.nanoTime() - deadline > 0) {
                throw new MeasurementException(name() + " has not become ready:\n" + server().lastOutput());
            }
            LockSupport.parkNanos(READINESS_POLL.toNanos());
        }
    }

    private boolean isReady() {
        try {
            return new BenchHttpClient(httpPort).get("/health").path("ready").asBoolean();
        } catch (IOException e) {
            // A member closes its ports while it reloads its data, for example for a full sync.
            requireAlive();
            return false;
        }
    }

    private void launch() throws IOException {
        process = synapLauncher.start(options, port, httpPort);
        server = BenchServer.ofLauncher(SynapLauncher.NAME, port, httpPort, process);
    }

    /** The process that was started last. */
    public BenchServer server() {
        return Objects.requireNonNull(server, "not started");
    }

    public String name() {
        return member.substring(0, member.indexOf('@'));
    }

    /** This node's entry in {@code cluster.nodes}. */
    public String member() {
        return member;
    }

    public int port() {
        return port;
    }

    public int httpPort() {
        return httpPort;
    }

    public Path folder() {
        return options.dataFolder();
    }

    /** Whether this node is the leader; always true for a standalone server. */
    public boolean isLeader() throws IOException {
        return "master".equals(server().info("replication").get("role"));
    }

    /** The memory for stored data. */
    public long dataBytes() throws IOException {
        return Long.parseLong(Objects.requireNonNull(server().info("memory").get("used_memory")));
    }

    /** The number of open file descriptors, including sockets. */
    public long openFiles() throws IOException {
        return countProcEntries("fd");
    }

    public long threads() throws IOException {
        return countProcEntries("task");
    }

    private long countProcEntries(String procFolder) throws IOException {
        try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(server().pid()), procFolder))) {
            return entries.count();
        }
    }

    public void requireAlive() {
        if (server().hasExited()) {
            throw new MeasurementException(name() + " exited unexpectedly:\n" + server().lastOutput());
        }
    }

    /** Returns the recent log lines of this level, such as {@code ERROR}. */
    public List<String> logLines(String level) {
        List<String> lines = process == null ? List.of() : process.lines();
        return lines.stream()
                .filter(line -> line.contains("\"level\":\"" + level + "\""))
                .toList();
    }

    /** Sends SIGKILL, and waits for the process to exit. */
    public void kill() {
        if (process != null) {
            process.kill();
        }
    }

    /** Kills the node, because a graceful shutdown takes seconds and its data is not needed. */
    @Override
    public void close() {
        kill();
    }
}
