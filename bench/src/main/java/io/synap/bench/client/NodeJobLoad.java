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
 * Runs the scripts of {@code bench/jobs}, which start, execute and await jobs: on Synap with its TypeScript client, and on
 * any other server with BullMQ. Immutable.
 */
public final class NodeJobLoad {
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** @param cost has the CPU time of the Node.js process as that of the generator */
    public record Result(OperationCost cost, double p50Millis, double p99Millis) {}

    /** The latencies in milliseconds of a job from its start to its result, and of a lookup by id. */
    public record BacklogLatencies(double runP50, double runP99, double findP50, double findP99) {}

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
            var _ = load.start("npm", "ci", "--prefer-offline", "--no-audit", "--no-fund")
                    .awaitSuccess("npm ci", TIMEOUT);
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

    /** Stores this many delayed jobs, and then measures single calls. */
    public BacklogLatencies runWithBacklog(BenchServer server, long jobs) throws IOException, InterruptedException {
        return new ObjectMapper()
                .readValue(awaitResult(startScript("backlog.js", server, jobs)), BacklogLatencies.class);
    }

    private Result run(BenchServer server, int concurrency, Duration warmUp, Duration duration, long jobsMax)
            throws IOException, InterruptedException {
        ChildProcess node =
                startScript("load.js", server, concurrency, warmUp.toMillis(), duration.toMillis(), jobsMax);
        node.awaitReadyLine(TIMEOUT);
        long serverMicrosBefore = server.cpuMicros();
        String line = awaitResult(node);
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

    private static String awaitResult(ChildProcess node) throws IOException, InterruptedException {
        return node.awaitSuccess("the job load", TIMEOUT).stream()
                .filter(each -> each.startsWith("{"))
                .findFirst()
                .orElseThrow(() -> new MeasurementException("the job load has printed no result"));
    }

    private ChildProcess startScript(String script, BenchServer server, Object... arguments) throws IOException {
        Stream<Object> command = server.name().equals(SynapLauncher.NAME)
                ? Stream.of("node", script, "synap", server.httpPort())
                : Stream.of("node", script, "bullmq", server.port());
        return start(Stream.concat(command, Stream.of(arguments)).toArray());
    }

    private ChildProcess start(Object... command) throws IOException {
        return children.startGenerator(
                new ProcessBuilder(Stream.of(command).map(String::valueOf).toList()).directory(folder.toFile()));
    }
}
