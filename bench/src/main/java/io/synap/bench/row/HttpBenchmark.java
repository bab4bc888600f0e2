package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.RedisBenchmark;
import io.synap.bench.load.RespClient;
import io.synap.bench.load.WrkRunner;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * GET and PUT over HTTP, measured with wrk. Redis has no HTTP, so the CPU time of GET stands beside that of Redis' own
 * GET. Confined to the measuring thread.
 */
final class HttpBenchmark implements BenchmarkRow {
    private static final Duration RUN = Duration.ofSeconds(3);
    private static final Duration QUICK_RUN = Duration.ofSeconds(1);
    private static final String KEY = "bench:http";
    private static final String VALUE = new LoadRequestEncoder().valueOf(0);
    private static final String BESIDE = "http.get-beside-resp.cpu";
    private static final long RESP_COUNT = 200_000;

    private interface Load {
        WrkRunner.Run run() throws IOException, InterruptedException;
    }

    @Override
    public String name() {
        return "http";
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return ExecutableFinder.installed("wrk") ? Optional.empty() : Optional.of("wrk is not installed");
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        Duration run = stage.settings().quick() ? QUICK_RUN : RUN;
        SampleCollector samples = new SampleCollector();
        List<BenchServerProvider> sources =
                RedisBenchmark.obstacle().isEmpty() ? stage.sources() : List.of(stage.ours());
        try (ServersUnderTest serversUnderTest = stage.start(sources, PersistenceMode.NONE, UnaryOperator.identity())) {
            BenchServer ours = serversUnderTest.ours();
            String url = prepare(ours, KEY);
            WrkRunner wrk = new WrkRunner(stage.children(), stage.settings().clients());
            var _ = wrk.put(url, VALUE, run);
            var _ = wrk.run(url, run.multipliedBy(2));
            for (int round = 0; round < stage.settings().rounds(); round++) {
                for (BenchServer server : stage.turns(round, serversUnderTest.all())) {
                    if (server.equals(ours)) {
                        samples.add(ours.name(), BESIDE, sample(ours, "http.get", () -> wrk.run(url, run), samples));
                        var _ = sample(ours, "http.put", () -> wrk.put(url, VALUE, run), samples);
                    } else {
                        samples.add(server.name(), BESIDE, respCpuMicros(stage, server));
                    }
                }
            }
        }
        List<BenchmarkMetric> figures = List.of(
                samples.own("http.get.requests", "GET /api/v1/kv/{key}", "req/s", MetricDirection.HIGHER),
                samples.own("http.get.cpu", "GET /api/v1/kv/{key}", "µs CPU/req", MetricDirection.LOWER),
                samples.figure(BESIDE, "HTTP GET beside the peer's own GET", "µs CPU/req", MetricDirection.LOWER),
                samples.own("http.put.requests", "PUT /api/v1/kv/{key}", "req/s", MetricDirection.HIGHER),
                samples.own("http.put.cpu", "PUT /api/v1/kv/{key}", "µs CPU/req", MetricDirection.LOWER));
        return new BenchmarkRowResult.Measured(
                name(),
                samples.forEachPeer(figures),
                List.of("wrk -t1 -c" + stage.settings().clients() + " -d" + run.toSeconds() + "s, no persistence"));
    }

    /** Returns the CPU time of a request. */
    private static double sample(BenchServer server, String id, Load load, SampleCollector samples)
            throws IOException, InterruptedException {
        long cpuBefore = server.cpuMicros();
        WrkRunner.Run done = load.run();
        double cpu = (double) (server.cpuMicros() - cpuBefore) / done.requests();
        samples.add(server.name(), id + ".requests", done.requestsPerSecond());
        samples.add(server.name(), id + ".cpu", cpu);
        return cpu;
    }

    /** The same key and value, and as many connections, without a pipeline. */
    private static double respCpuMicros(BenchmarkEnvironment stage, BenchServer server)
            throws IOException, InterruptedException {
        try (RespClient client = server.connect()) {
            client.text("SET", KEY, VALUE);
        }
        long count = stage.settings().count(RESP_COUNT);
        long cpuBefore = server.cpuMicros();
        var _ = new RedisBenchmark(stage.children(), stage.settings().clients())
                .runCommand(server.port(), List.of("GET", KEY), 1, count);
        return (double) (server.cpuMicros() - cpuBefore) / count;
    }

    /** Sets the key over RESP, and checks that HTTP returns it. */
    static String prepare(BenchServer server, String key) throws IOException, InterruptedException {
        try (RespClient client = server.connect()) {
            client.text("SET", key, VALUE);
        }
        String url = "http://127.0.0.1:" + server.httpPort() + "/api/v1/kv/" + key;
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> response =
                    client.send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200 || !response.body().contains(VALUE)) {
                throw new MeasurementException(url + " returned " + response.statusCode() + ": " + response.body());
            }
        }
        return url;
    }
}
