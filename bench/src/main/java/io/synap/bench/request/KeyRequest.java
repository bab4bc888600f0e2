package io.synap.bench.request;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.WrkRunner;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.OperationCost;
import io.synap.bench.websocket.WebSocketRequestLoad;
import java.io.IOException;
import java.time.Duration;

/** A request for one key, sent in a closed loop on many connections without a pipeline. Thread-safe. */
public enum KeyRequest {
    HTTP_GET("http.get", "GET /api/v1/kv/{key}"),
    HTTP_PUT("http.put", "PUT /api/v1/kv/{key}"),
    WEBSOCKET_GET("ws.get", "kv.get in JSON");

    public static final String KEY = "bench:http";
    public static final String VALUE = new LoadRequestEncoder().valueOf(0);

    private static final String PATH = "/api/v1/kv/" + KEY;

    /** The prefix of this request's metric ids. */
    public final String id;

    public final String title;

    KeyRequest(String id, String title) {
        this.id = id;
        this.title = title;
    }

    /** Skips the row if the load generator is missing. */
    void assumeRunnable(BenchmarkEnvironment env) {
        if (this != WEBSOCKET_GET) {
            env.assumeInstalled("wrk");
        }
    }

    static void storeKey(BenchServer server) throws IOException {
        new BenchHttpClient(server.httpPort()).put(PATH, VALUE);
    }

    public OperationCost run(BenchmarkEnvironment env, BenchServer server, Duration duration)
            throws IOException, InterruptedException {
        int connections = env.settings().clients();
        if (this == WEBSOCKET_GET) {
            return new WebSocketRequestLoad(server.httpPort(), connections, KEY, VALUE)
                    .run(duration, server::cpuMicros);
        }
        WrkRunner wrk = new WrkRunner(env.children(), connections);
        String url = "http://127.0.0.1:" + server.httpPort() + PATH;
        CpuStopwatch watch = new CpuStopwatch(server::cpuMicros);
        WrkRunner.Run result = this == HTTP_GET ? wrk.run(url, duration) : wrk.put(url, VALUE, duration);
        OperationCost cost = watch.costPerOperation(result.requests());
        return new OperationCost(result.requestsPerSecond(), cost.serverMicros(), cost.generatorMicros());
    }
}
