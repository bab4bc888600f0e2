package io.synap.bench.row;

import static io.synap.bench.request.KeyRequest.KEY;
import static io.synap.bench.request.KeyRequest.VALUE;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.request.KeyRequest;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Measures GET and PUT over HTTP with wrk. Redis has no HTTP API, so the CPU time of GET is compared with that of its
 * RESP GET. Confined to the measuring thread.
 */
public final class HttpBenchmark implements BenchmarkScenario {
    private static final Duration RUN = Duration.ofSeconds(3);
    private static final Duration QUICK_RUN = Duration.ofSeconds(1);
    private static final String HTTP_VS_RESP_METRIC = "http.get-beside-resp.cpu";
    private static final long RESP_COUNT = 200_000;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled("wrk");
        Duration run = env.settings().quick() ? QUICK_RUN : RUN;
        boolean withPeers = ExecutableFinder.isInstalled(RedisBenchmarkRunner.PROGRAM);
        List<BenchServer> servers =
                env.start(withPeers ? env.providers() : List.of(env.synap()), BenchPersistenceMode.NONE);
        BenchServer synap = servers.getFirst();
        var _ = prepare(synap, KEY);
        var _ = KeyRequest.HTTP_PUT.run(env, synap, run);
        var _ = KeyRequest.HTTP_GET.run(env, synap, run.multipliedBy(2));
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchServer server : env.inRoundOrder(round, servers)) {
                double cpu = server.equals(synap)
                        ? sample(env, synap, KeyRequest.HTTP_GET, run)
                        : respCpuMicros(env, server);
                env.versusRedis(HTTP_VS_RESP_METRIC, "HTTP GET beside the peer's own GET", "µs CPU/req")
                        .add(server.name(), cpu);
                if (server.equals(synap)) {
                    var _ = sample(env, synap, KeyRequest.HTTP_PUT, run);
                }
            }
        }
        env.note("wrk -t1 -c%d -d%ds, no persistence", env.settings().clients(), run.toSeconds());
    }

    /** Returns the CPU time of a request. */
    private static double sample(BenchmarkEnvironment env, BenchServer server, KeyRequest request, Duration run)
            throws IOException, InterruptedException {
        OperationCost cost = request.run(env, server, run);
        env.synapMetric(request.id + ".requests", request.title, "req/s").add(cost.perSecond());
        env.synapMetric(request.id + ".cpu", request.title, "µs CPU/req").add(cost.serverMicros());
        return cost.serverMicros();
    }

    /** Measures the CPU time of a RESP GET with the same key, value and connection count, without pipelining. */
    private static double respCpuMicros(BenchmarkEnvironment env, BenchServer server)
            throws IOException, InterruptedException {
        BenchRespClient.run(server.port(), "SET", KEY, VALUE);
        long count = env.settings().count(RESP_COUNT);
        long cpuBefore = server.cpuMicros();
        var _ = env.redisBenchmark().runCommand(server.port(), List.of("GET", KEY), 1, count);
        return (double) (server.cpuMicros() - cpuBefore) / count;
    }

    /** Sets the key over RESP, and checks that HTTP returns it. */
    static String prepare(BenchServer server, String key) throws IOException {
        BenchRespClient.run(server.port(), "SET", key, VALUE);
        String path = "/api/v1/kv/" + key;
        String body = new BenchHttpClient(server.httpPort()).text(path);
        if (!body.contains(VALUE)) {
            throw new MeasurementException(path + " returned " + body);
        }
        return "http://127.0.0.1:" + server.httpPort() + path;
    }
}
