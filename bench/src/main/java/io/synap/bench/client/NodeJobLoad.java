package io.synap.bench.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * Runs {@code bench/jobs/load.js}, which starts, executes and awaits jobs: on Synap with its TypeScript client, and on
 * any other server with BullMQ. Immutable.
 */
public final class NodeJobLoad {
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** @param cost has the CPU time of the Node.js process as that of the generator */
    public record Result(OperationCost cost, double p50Millis, double p99Millis) {}

    private final ChildProcessRegistry children;
    private final Path folder;

    private NodeJobLoad(ChildProcessRegistry children, Path folder) {
        this.children = children;
        this.folder = folder;
    }

    /** Installs the packages in this folder unless they are current, and bundles the client of the checkout. */
    public static NodeJobLoad install(ChildProcessRegistry children, Path folder)
            throws IOException, InterruptedException {
        NodeJobLoad load = new NodeJobLoad(children, folder);
        Path installed = folder.resolve("node_modules/.package-lock.json");
        if (!Files.exists(installed)
                || Files.getLastModifiedTime(installed)
                                .compareTo(Files.getLastModifiedTime(folder.resolve("package-lock.json")))
                        < 0) {
            var _ = load.start("npm", "ci", "--prefer-offline", "--no-audit", "--no-fund").awaitSuccess("npm ci", TIMEOUT);
        }
        var _ = load.start("npm", "run", "build").awaitSuccess("npm run build", TIMEOUT);
        return load;
    }

    /** Measures for a duration, after a warm-up of the Node.js process. */
    public Result runFor(BenchServer server, int concurrency, Duration warmUp, Duration duration)
            throws IOException, InterruptedException {
        return run(server, concurrency, warmUp, duration, Integer.MAX_VALUE);
    }

    /** Executes exactly this many jobs. */
    public Result runJobs(BenchServer server, int concurrency, long jobs) throws IOException, InterruptedException {
        return run(server, concurrency, Duration.ZERO, TIMEOUT, jobs);
    }

    private Result run(BenchServer server, int concurrency, Duration warmUp, Duration duration, long jobsMax)
            throws IOException, InterruptedException {
        boolean isSynap = server.name().equals(SynapLauncher.NAME);
        ChildProcess node = start(
                "node",
                "load.js",
                isSynap ? "synap" : "bullmq",
                isSynap ? server.httpPort() : server.port(),
                concurrency,
                warmUp.toMillis(),
                duration.toMillis(),
                jobsMax);
        node.awaitReadyLine(TIMEOUT);
        long serverMicrosBefore = server.cpuMicros();
        String line = node.awaitSuccess("load.js", TIMEOUT).stream()
                .filter(each -> each.startsWith("{"))
                .findFirst()
                .orElseThrow(() -> new MeasurementException("load.js has printed no result"));
        double serverMicros = (double) (server.cpuMicros() - serverMicrosBefore);
        JsonNode result = new ObjectMapper().readTree(line);
        double jobs = result.path("jobs").asDouble();
        return new Result(
                new OperationCost(
                        jobs / result.path("seconds").asDouble(),
                        serverMicros / jobs,
                        result.path("cpuMicros").asDouble() / jobs),
                result.path("p50").asDouble(),
                result.path("p99").asDouble());
    }

    private ChildProcess start(Object... command) throws IOException {
        return children.startGenerator(
                new ProcessBuilder(Stream.of(command).map(String::valueOf).toList()).directory(folder.toFile()));
    }
}
