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
 * GET and PUT over HTTP, measured with wrk. Redis has no HTTP, so the CPU time of GET stands beside that of Redis' own
 * GET. Confined to the measuring thread.
 */
public final class HttpBenchmark implements BenchmarkScenario {
    private static final Duration RUN = Duration.ofSeconds(3);
    private static final Duration QUICK_RUN = Duration.ofSeconds(1);
    private static final String BESIDE = "http.get-beside-resp.cpu";
    private static final long RESP_COUNT = 200_000;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled("wrk");
        Duration run = env.settings().quick() ? QUICK_RUN : RUN;
        boolean withPeers = ExecutableFinder.installed(RedisBenchmarkRunner.PROGRAM);
        List<BenchServer> servers =
                env.start(withPeers ? env.sources() : List.of(env.ours()), BenchPersistenceMode.NONE);
        BenchServer ours = servers.getFirst();
        var _ = prepare(ours, KEY);
        var _ = KeyRequest.HTTP_PUT.run(env, ours, run);
        var _ = KeyRequest.HTTP_GET.run(env, ours, run.multipliedBy(2));
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchServer server : env.turns(round, servers)) {
                double cpu =
                        server.equals(ours) ? sample(env, ours, KeyRequest.HTTP_GET, run) : respCpuMicros(env, server);
                env.versusRedis(BESIDE, "HTTP GET beside the peer's own GET", "µs CPU/req")
                        .add(server.name(), cpu);
                if (server.equals(ours)) {
                    var _ = sample(env, ours, KeyRequest.HTTP_PUT, run);
                }
            }
        }
        env.note("wrk -t1 -c%d -d%ds, no persistence", env.settings().clients(), run.toSeconds());
    }

    /** Returns the CPU time of a request. */
    private static double sample(BenchmarkEnvironment env, BenchServer server, KeyRequest request, Duration run)
            throws IOException, InterruptedException {
        OperationCost cost = request.run(env, server, run);
        env.own(request.id + ".requests", request.title, "req/s").add(cost.perSecond());
        env.own(request.id + ".cpu", request.title, "µs CPU/req").add(cost.serverMicros());
        return cost.serverMicros();
    }

    /** The same key and value, and as many connections, without a pipeline. */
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
