package io.synap.server.cli;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.SynapClient;
import io.synap.extension.ExtensionContext;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.logs.mining.worker.LogMiningWorker;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.logging.LoggingSetup;
import io.synap.server.core.metrics.ExpositionFormat;
import io.synap.server.core.metrics.ExtensionMetricSource;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.transport.Transport;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;

/** Runs a log analysis worker in a separate process, as a client of a server. Stateless. */
final class LogWorkerCommand {
    private static final int THREADS_MAX = 64;
    private static final long MEMORY_BYTES_MIN = 1 << 20;
    private static final int METRICS_PORT = 15510;
    private static final int METRICS_IDLE_SECONDS = 60;
    private static final CliParameter<Long> THREADS = CliParameter.number(
                    "--threads N", "", "Number of projects that are processed at a time; default: 1.")
            .withDefault(1L);
    private static final CliParameter<Long> MEMORY = CliParameter.size(
            "--memory SIZE",
            "",
            "Heap for the patterns of loaded projects, such as 64MB; default: a third of the heap.");
    private static final CliParameter<String> METRICS =
            CliParameter.text("--metrics HOST:PORT", "", "Serve /metrics at this address, without a login.");

    private LogWorkerCommand() {}

    static CliCommand command() {
        return new CliCommand("worker", "Parse and mine the logs of a server until SIGTERM or SIGINT.")
                .with(THREADS, MEMORY, METRICS)
                .runs(LogWorkerCommand::run);
    }

    private static int run(CliInvocation run) throws IOException, InterruptedException {
        long threads = run.get(THREADS);
        if (threads < 1 || threads > THREADS_MAX) {
            throw run.usageError("--threads must be from 1 to " + THREADS_MAX);
        }
        long heapBytes = Runtime.getRuntime().maxMemory();
        long memoryBytes = run.find(MEMORY).orElse(heapBytes / 3);
        if (memoryBytes < MEMORY_BYTES_MIN || memoryBytes > heapBytes / 2) {
            throw run.usageError("--memory must be from 1MB to half of the heap, " + (heapBytes >> 21)
                    + "MB; SYNAP_JAVA_OPTS=-Xmx1g enlarges the heap");
        }
        LoggingSetup.logUncaughtExceptions();
        SynapClient client = run.client();
        // Fail fast on bad credentials. Later failures are retried.
        var _ = ProjectMetadataStore.projectIds(client);
        List<ExtensionMetrics> metrics = ExtensionRegistry.newMetrics();
        LogAnalysisCounters counters = new ExtensionContext(metrics).get(LogAnalysisCounters.class);
        CliResultBuilder ready =
                new CliResultBuilder().number("threads", threads).number("memory_bytes", memoryBytes);
        String text = "ready server=" + String.join(",", run.servers()) + " threads=" + threads + " memory="
                + (memoryBytes >> 20) + "MB";
        if (run.has(METRICS)) {
            String address = serveMetrics(
                    ServerAddress.parse(run.get(METRICS), METRICS_PORT), new ExtensionMetricSource(metrics));
            ready.text("metrics", address);
            text += " metrics=" + address;
        }
        LogMiningWorker worker =
                new LogMiningWorker(client, (int) threads, memoryBytes, ExtensionStorageBudget.UNKNOWN, counters);
        Runtime.getRuntime()
                .addShutdownHook(Thread.ofPlatform().name("synap-stop").unstarted(() -> stop(worker, client)));
        run.output().value(ready.build(), text);
        new CountDownLatch(1).await();
        return ServerExitCodes.OK;
    }

    /** Starts the metrics endpoint and returns its address, with the actual port if port 0 was requested. */
    private static String serveMetrics(ServerAddress address, ExtensionMetricSource metrics)
            throws IOException, InterruptedException {
        Vertx vertx = VertxInternals.create(new VertxOptions().setEventLoopPoolSize(1), Transport.NIO);
        try {
            return address.host() + ":"
                    + vertx.createHttpServer(new HttpServerOptions().setIdleTimeout(METRICS_IDLE_SECONDS))
                            .requestHandler(request -> {
                                boolean isMetricsPath = "/metrics".equals(request.path());
                                request.response()
                                        .setStatusCode(isMetricsPath ? 200 : 404)
                                        .putHeader("Content-Type", ExpositionFormat.PROMETHEUS.contentType())
                                        .end(isMetricsPath ? metrics.text() : "");
                            })
                            .listen(address.port(), address.bareHost())
                            .toCompletionStage()
                            .toCompletableFuture()
                            .get()
                            .actualPort();
        } catch (ExecutionException e) {
            throw new IOException("cannot serve metrics at " + address + ": " + e.getMessage(), e);
        }
    }

    private static void stop(LogMiningWorker worker, SynapClient client) {
        worker.close();
        client.close();
        LoggingSetup.stop();
        // Without this, the JVM would exit with 128 + signal.
        Runtime.getRuntime().halt(ServerExitCodes.OK);
    }
}
