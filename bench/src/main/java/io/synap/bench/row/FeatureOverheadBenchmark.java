package io.synap.bench.row;

import com.sun.net.httpserver.HttpServer;
import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.load.WrkRunner;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.CustomSynapLauncher;
import io.synap.bench.server.SynapLauncher;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Compares the CPU time of GET on servers with and without a feature. Confined to the measuring thread.
 *
 * @param programs the required executables; with {@code wrk} the load is HTTP, otherwise RESP in pipelines of 16
 */
public record FeatureOverheadBenchmark(String name, String title, List<String> programs, Feature feature)
        implements BenchmarkScenario {
    private static final String WRK = "wrk";
    private static final String REDIS_BENCHMARK = "redis-benchmark";
    private static final String BASELINE_LABEL = "plain Synap";
    private static final int PIPELINE = 16;
    private static final long REQUESTS_PER_RUN = 1_500_000;
    private static final int WARM_ROUNDS = 2;

    /** Only every hundredth request is traced, so the JIT needs this long to compile the code that traces. */
    private static final Duration HTTP_WARM_UP = Duration.ofSeconds(45);

    public static final List<FeatureOverheadBenchmark> ALL = List.of(
            new FeatureOverheadBenchmark(
                    "tls", "TLS", List.of(REDIS_BENCHMARK, "openssl"), FeatureOverheadBenchmark::tls),
            new FeatureOverheadBenchmark("auth", "a login", List.of(REDIS_BENCHMARK), FeatureOverheadBenchmark::auth),
            new FeatureOverheadBenchmark(
                    "rate-limit", "a rate limit", List.of(REDIS_BENCHMARK), FeatureOverheadBenchmark::rateLimit),
            new FeatureOverheadBenchmark("tracing", "1 % traced", List.of(WRK), FeatureOverheadBenchmark::tracing));

    /** Sets up the feature's prerequisites, and calls {@code trial} once. */
    interface Feature {
        void setUpAndRun(BenchmarkEnvironment env, Trial trial) throws IOException, InterruptedException;
    }

    /** Measures with these settings and environment of the server, and these options of redis-benchmark. */
    interface Trial {
        void run(List<String> settings, Map<String, String> environment, List<String> clientOptions)
                throws IOException, InterruptedException;
    }

    private static void tls(BenchmarkEnvironment env, Trial trial) throws IOException, InterruptedException {
        Path folder = env.children().temporaryFolder("synap-bench-tls-");
        String openssl = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1"
                + " -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 -keyout key -out certificate";
        var _ = env.children()
                .start(new ProcessBuilder(openssl.split(" ", -1)).directory(folder.toFile()))
                .awaitSuccess("openssl", Duration.ofMinutes(1));
        String certificate = folder.resolve("certificate").toString();
        trial.run(
                List.of("tls.resp=true", "tls.certificate=" + certificate, "tls.key=" + folder.resolve("key")),
                Map.of(),
                List.of("--tls", "--cacert", certificate));
    }

    private static void auth(BenchmarkEnvironment env, Trial trial) throws IOException, InterruptedException {
        String key = UUID.randomUUID().toString();
        trial.run(List.of(), Map.of("SYNAP_AUTH_ADMIN_KEY", key), List.of("-a", key));
    }

    private static void rateLimit(BenchmarkEnvironment env, Trial trial) throws IOException, InterruptedException {
        trial.run(
                List.of(
                        "rate_limit.enabled=true",
                        "rate_limit.requests_per_second=10000000",
                        "rate_limit.burst_size=10000000"),
                Map.of(),
                List.of());
    }

    /** The spans go to a collector in this process, which only counts their bytes. */
    private static void tracing(BenchmarkEnvironment env, Trial trial) throws IOException, InterruptedException {
        AtomicLong bytes = new AtomicLong();
        HttpServer collector = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        collector.createContext("/v1/traces", exchange -> {
            try (exchange) {
                bytes.addAndGet(exchange.getRequestBody().transferTo(OutputStream.nullOutputStream()));
                exchange.sendResponseHeaders(200, -1);
            }
        });
        collector.start();
        try {
            trial.run(
                    List.of(),
                    Map.of(
                            "OTEL_EXPORTER_OTLP_ENDPOINT",
                                    "http://127.0.0.1:" + collector.getAddress().getPort(),
                            "OTEL_TRACES_SAMPLER", "parentbased_traceidratio",
                            "OTEL_TRACES_SAMPLER_ARG", "0.01"),
                    List.of());
        } finally {
            collector.stop(0);
        }
        ApiBenchmarkContext.require(bytes.get() > 0, "the server has sent no spans");
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        programs.forEach(env::assumeInstalled);
        String load = programs.contains(WRK) ? "HTTP GET, with " : "GET, pipeline 16, with ";
        BenchSampleCollector metric = env.versusPeers("features." + name + ".cpu", load + title, "µs CPU/op");
        feature.setUpAndRun(env, (settings, environment, clientOptions) -> {
            CustomSynapLauncher synapLauncher =
                    new CustomSynapLauncher(env.children(), (SynapLauncher) env.synap(), settings, environment);
            List<BenchServer> servers = env.start(List.of(synapLauncher, env.synap()), BenchPersistenceMode.NONE);
            // Rounds with negative numbers are unrecorded warm-ups.
            int firstRound = env.settings().quick() ? -1 : -WARM_ROUNDS;
            for (int round = firstRound; round < env.rounds(); round++) {
                for (BenchServer server : env.inRoundOrder(round, servers)) {
                    boolean featureEnabled = server.equals(servers.getFirst());
                    double cpu =
                            cpuMicros(env, server, featureEnabled ? clientOptions : List.of(), round == firstRound);
                    env.printProgress("%s %s: %.3f µs CPU", featureEnabled ? "with" : "without", title, cpu);
                    if (round >= 0) {
                        metric.add(featureEnabled ? SynapLauncher.NAME : BASELINE_LABEL, cpu);
                    }
                }
            }
            // A server sends its last spans when it stops.
            env.stopAll();
        });
    }

    /**
     * Runs the GET load once, and returns the server's CPU microseconds per request. The first run also loads the keys
     * (RESP) or is extended for warm-up (HTTP).
     */
    private double cpuMicros(
            BenchmarkEnvironment env, BenchServer server, List<String> clientOptions, boolean isFirstRun)
            throws IOException, InterruptedException {
        int clients = env.settings().clients();
        if (programs.contains(WRK)) {
            String url = HttpBenchmark.prepare(server, "bench:http");
            long before = server.cpuMicros();
            long requests = new WrkRunner(env.children(), clients)
                    .run(url, isFirstRun && !env.settings().quick() ? HTTP_WARM_UP : Duration.ofSeconds(2))
                    .requests();
            return (double) (server.cpuMicros() - before) / requests;
        }
        RedisBenchmarkRunner driver = new RedisBenchmarkRunner(env.children(), clients, clientOptions);
        long count = env.settings().count(REQUESTS_PER_RUN);
        if (isFirstRun) {
            var _ = driver.run(server.port(), "SET", PIPELINE, count);
        }
        long before = server.cpuMicros();
        var _ = driver.run(server.port(), "GET", PIPELINE, count);
        return (double) (server.cpuMicros() - before) / count;
    }
}
