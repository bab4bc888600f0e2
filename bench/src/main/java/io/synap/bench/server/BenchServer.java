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
    /** Only for servers that do not support RESP. */
    private final Optional<ReadinessHandshake> greeting;

    private OptionalLong pid;
    private boolean asked = true;
    private final List<BenchServer> others = new ArrayList<>();
    private long residentKibMax;
    private Runnable onClose = () -> {};

    private BenchServer(
            String name,
            int port,
            int httpPort,
            Optional<ChildProcess> child,
            Optional<ReadinessHandshake> greeting,
            OptionalLong pid) {
        this.name = name;
        this.port = port;
        this.httpPort = httpPort;
        this.child = child;
        this.greeting = greeting;
        this.pid = pid;
    }

    static BenchServer started(String name, int port, int httpPort, ChildProcess child) {
        return new BenchServer(name, port, httpPort, Optional.of(child), Optional.empty(), OptionalLong.empty());
    }

    /** A server that does not support RESP. The child process must be the server itself, not a launcher. */
    static BenchServer greeting(String name, int port, ChildProcess child, ReadinessHandshake readinessHandshake) {
        return new BenchServer(name, port, 0, Optional.of(child), Optional.of(readinessHandshake), OptionalLong.of(child.pid()));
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

    /** A Synap server. Its launcher becomes the server, so they have one process id. */
    static BenchServer ofLauncher(String name, int port, int httpPort, ChildProcess child) {
        BenchServer server = started(name, port, httpPort, child);
        server.pid = OptionalLong.of(child.pid());
        return server;
    }

    /** A Synap server that is ready when it says so. */
    static BenchServer unasked(String name, int port, int httpPort, ChildProcess child) {
        BenchServer server = ofLauncher(name, port, httpPort, child);
        server.asked = false;
        return server;
    }

    static BenchServer attached(String name, int port, int httpPort, OptionalLong pid) {
        return new BenchServer(name, port, httpPort, Optional.empty(), Optional.empty(), pid);
    }

    /** Adds another server that this one needs; they are closed together, and their CPU time is counted together. */
    BenchServer closedWith(BenchServer other) {
        others.add(other);
        return this;
    }

    /** This server, then the other processes of its cluster. */
    public List<BenchServer> members() {
        return Stream.concat(Stream.of(this), others.stream()).toList();
    }

    public List<BenchServer> membersExcept(BenchServer member) {
        return members().stream().filter(other -> !other.equals(member)).toList();
    }

    /** Its own process; only if the benchmark started it. */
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

    /** A section of INFO, see {@link BenchRespClient#info}. */
    public Map<String, String> info(String section) throws IOException {
        try (BenchRespClient client = connect()) {
            return client.info(section);
        }
    }

    /** The id of the server's process. It is read from INFO, because the child process may be a launcher. */
    public long pid() throws IOException {
        if (pid.isEmpty()) {
            String answer = info("server").get("process_id");
            if (answer == null) {
                throw new MeasurementException(name + " has no process_id in INFO; use --pid");
            }
            pid = OptionalLong.of(Long.parseLong(answer));
        }
        return pid.getAsLong();
    }

    public long cpuMicros() throws IOException {
        long micros = ProcFsReader.cpuMicros(pid());
        for (BenchServer other : others) {
            micros += other.cpuMicros();
        }
        return micros;
    }

    public long residentKib() throws IOException {
        return ProcFsReader.residentKib(pid());
    }

    /** The sum of the greatest resident sizes of its processes; known once it was stopped, and 0 if it had ended before. */
    public long residentKibMax() {
        return residentKibMax
                + others.stream().mapToLong(BenchServer::residentKibMax).sum();
    }

    /** Sets an action that runs once, after {@link #close} has stopped all its processes. */
    public void onClose(Runnable action) {
        onClose = action;
    }

    /** Whether it has a child process, as Redis has while it saves. */
    public boolean forked() throws IOException {
        return ProcessHandle.of(pid()).stream()
                .flatMap(ProcessHandle::children)
                .findAny()
                .isPresent();
    }

    private boolean stop(ChildProcess process, Duration timeout) {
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

    public long keys() throws IOException {
        return BenchRespClient.ask(port, "DBSIZE");
    }

    /** Waits until the server reports that it is ready, if it does so, and answers requests. */
    public void awaitReady(Duration timeout) throws InterruptedException {
        if (child.isPresent() && name.equals(SynapLauncher.NAME)) {
            child.get().awaitReadyLine(timeout);
        }
        if (greeting.isPresent()) {
            StartupTimeProbe.awaitGreeting(this, greeting.get(), timeout);
        } else if (asked) {
            StartupTimeProbe.await(this, StartupTimeProbe.PING, timeout);
        }
    }

    boolean ended() {
        return child.isPresent() && !child.get().isAlive();
    }

    String lastOutput() {
        return child.map(process -> String.join("\n", process.lines())).orElse("");
    }

    /**
     * Sends SIGTERM and waits for the end. If the server must be killed, the row fails, because it needs an orderly
     * stop.
     */
    public void stopCleanly() {
        if (child.isPresent() && !stop(child.get(), STOP_TIMEOUT)) {
            throw new MeasurementException(name + " did not stop within " + STOP_TIMEOUT.toSeconds() + " s");
        }
    }

    @Override
    public void close() {
        // The members of a cluster would hand over to each other, and their data is not needed.
        close(others.isEmpty() ? STOP_TIMEOUT : Duration.ZERO);
    }

    private void close(Duration timeout) {
        child.ifPresent(process -> stop(process, timeout));
        others.forEach(other -> other.close(timeout));
        Runnable action = onClose;
        onClose = () -> {};
        action.run();
    }
}
