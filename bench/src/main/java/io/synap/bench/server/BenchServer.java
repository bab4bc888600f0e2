package io.synap.bench.server;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.ProcFsReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * A server on the loopback interface: its ports, its process in /proc, and, if the benchmark started it, how to stop
 * it. Confined to the measuring thread.
 */
public final class BenchServer implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    private final String name;
    private final int port;
    private final int httpPort;
    private Optional<ChildProcess> child;
    /** The readiness check that replaces the default RESP PING, if any. */
    private final Optional<ReadinessHandshake> handshake;

    private OptionalLong pid;
    private boolean probesWithPing = true;
    private final List<BenchServer> companions = new ArrayList<>();
    private long residentKibMax;
    private Runnable onClose = () -> {};

    private BenchServer(
            String name,
            int port,
            int httpPort,
            Optional<ChildProcess> child,
            Optional<ReadinessHandshake> handshake,
            OptionalLong pid) {
        this.name = name;
        this.port = port;
        this.httpPort = httpPort;
        this.child = child;
        this.handshake = handshake;
        this.pid = pid;
    }

    /** Wraps a RESP server that the benchmark has started. Its process id is read from INFO on first use. */
    static BenchServer started(String name, int port, int httpPort, ChildProcess child) {
        return new BenchServer(name, port, httpPort, Optional.of(child), Optional.empty(), OptionalLong.empty());
    }

    /** Wraps a server with its own readiness handshake. The child process must be the server itself, not a launcher. */
    static BenchServer withHandshake(String name, int port, ChildProcess child, ReadinessHandshake readinessHandshake) {
        return withHandshake(name, port, 0, child, readinessHandshake);
    }

    static BenchServer withHandshake(
            String name, int port, int httpPort, ChildProcess child, ReadinessHandshake readinessHandshake) {
        return new BenchServer(
                name,
                port,
                httpPort,
                Optional.of(child),
                Optional.of(readinessHandshake),
                OptionalLong.of(child.pid()));
    }

    /** A server that supports only HTTP. */
    static BenchServer http(String name, int port, ChildProcess child) {
        return new BenchServer(
                name,
                port,
                port,
                Optional.of(child),
                Optional.of(ReadinessHandshake.NONE),
                OptionalLong.of(child.pid()));
    }

    /** Wraps a Synap server. The launcher script execs the server, so both have the same process id. */
    static BenchServer ofLauncher(String name, int port, int httpPort, ChildProcess child) {
        BenchServer server = started(name, port, httpPort, child);
        server.pid = OptionalLong.of(child.pid());
        return server;
    }

    /** Wraps a Synap server whose readiness is detected only from its output, without a PING. */
    static BenchServer withoutProbe(String name, int port, int httpPort, ChildProcess child) {
        BenchServer server = ofLauncher(name, port, httpPort, child);
        server.probesWithPing = false;
        return server;
    }

    /** Wraps an external server, which the benchmark neither starts nor stops. */
    static BenchServer attached(String name, int port, int httpPort, OptionalLong pid) {
        return new BenchServer(name, port, httpPort, Optional.empty(), Optional.empty(), pid);
    }

    /**
     * Attaches a process that this server depends on, such as a cluster member. Both are closed together, and their CPU
     * times are summed.
     */
    BenchServer addCompanion(BenchServer other) {
        companions.add(other);
        return this;
    }

    /** This server, then the other processes of its cluster. */
    public List<BenchServer> members() {
        return Stream.concat(Stream.of(this), companions.stream()).toList();
    }

    public List<BenchServer> membersExcept(BenchServer member) {
        return members().stream().filter(other -> !other.equals(member)).toList();
    }

    /** The server's process; available only if the benchmark started it. */
    public ChildProcess process() {
        return child.orElseThrow();
    }

    /** Starts a killed member again with its ports and its data, and waits for it. */
    public void restart(ChildProcessRegistry children, Duration timeout) throws IOException, InterruptedException {
        child = Optional.of(children.restart(process()));
        pid = OptionalLong.of(process().pid());
        awaitReady(timeout);
    }

    public String name() {
        return name;
    }

    public int port() {
        return port;
    }

    public int httpPort() {
        return httpPort;
    }

    /** {@link System#nanoTime} just before the process was started; only if the benchmark started it. */
    public long startedNanos() {
        return child.orElseThrow().startedNanos();
    }

    public BenchRespClient connect() throws IOException {
        return new BenchRespClient(port);
    }

    /** Returns the fields of one section of INFO, by name. */
    public Map<String, String> info(String section) throws IOException {
        try (BenchRespClient client = connect()) {
            return client.info(section);
        }
    }

    /** The id of the server's process. It is read from INFO, because the child process may be a launcher. */
    public long pid() throws IOException {
        if (pid.isEmpty()) {
            String processId = info("server").get("process_id");
            if (processId == null) {
                throw new MeasurementException(name + " has no process_id in INFO; use --pid");
            }
            pid = OptionalLong.of(Long.parseLong(processId));
        }
        return pid.getAsLong();
    }

    public long cpuMicros() throws IOException {
        long micros = ProcFsReader.cpuMicros(pid());
        for (BenchServer other : companions) {
            micros += other.cpuMicros();
        }
        return micros;
    }

    public long residentKib() throws IOException {
        return ProcFsReader.residentKib(pid());
    }

    /**
     * The sum of the peak RSS of the server's processes. It is available after the stop; a process that had already
     * exited counts as 0.
     */
    public long residentKibMax() {
        return residentKibMax
                + companions.stream().mapToLong(BenchServer::residentKibMax).sum();
    }

    /** Sets an action that runs once, after {@link #close} has stopped all its processes. */
    public void onClose(Runnable action) {
        onClose = action;
    }

    /** Whether it has a child process, as Redis has while it saves. */
    public boolean hasChildProcess() throws IOException {
        return ProcessHandle.of(pid()).stream()
                .flatMap(ProcessHandle::children)
                .findAny()
                .isPresent();
    }

    /** Records the peak RSS while the process still exists, and stops it. Returns false if it had to be killed. */
    private boolean recordPeakRssAndStop(ChildProcess process, Duration timeout) {
        if (process.isAlive()) {
            try {
                residentKibMax = ProcFsReader.residentKibMax(pid.orElse(process.pid()));
            } catch (IOException | MeasurementException e) {
                residentKibMax = 0;
            }
        }
        return process.stop(timeout);
    }

    /** The value of a line in Synap's {@code /metrics}; the series is its name with labels, exactly as shown there. */
    public double metric(String series) throws IOException {
        return MetricsScraper.value(httpPort, series);
    }

    public long keyCount() throws IOException {
        return BenchRespClient.queryLong(port, "DBSIZE");
    }

    /** Waits for Synap's ready line, if applicable, and then for the readiness probe. */
    public void awaitReady(Duration timeout) throws InterruptedException {
        if (child.isPresent() && name.equals(SynapLauncher.NAME)) {
            child.get().awaitReadyLine(timeout);
        }
        if (handshake.isPresent()) {
            StartupTimeProbe.awaitHandshake(this, handshake.get(), timeout);
        } else if (probesWithPing) {
            StartupTimeProbe.await(this, StartupTimeProbe.PING, timeout);
        }
    }

    boolean hasExited() {
        return child.isPresent() && !child.get().isAlive();
    }

    String lastOutput() {
        return child.map(process -> String.join("\n", process.lines())).orElse("");
    }

    /** Sends SIGTERM and waits for a graceful shutdown. Fails the row if the server has to be killed. */
    public void stopCleanly() {
        if (child.isPresent() && !recordPeakRssAndStop(child.get(), STOP_TIMEOUT)) {
            throw new MeasurementException(name + " did not stop within " + STOP_TIMEOUT.toSeconds() + " s");
        }
    }

    @Override
    public void close() {
        // Cluster members are killed at once: a graceful shutdown would transfer leadership, and their data is not
        // needed.
        close(companions.isEmpty() ? STOP_TIMEOUT : Duration.ZERO);
    }

    private void close(Duration timeout) {
        child.ifPresent(process -> recordPeakRssAndStop(process, timeout));
        companions.forEach(other -> other.close(timeout));
        Runnable action = onClose;
        onClose = () -> {};
        action.run();
    }
}
