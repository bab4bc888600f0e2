package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.ProcFsReader;
import io.synap.bench.websocket.WebSocketEventLoop;
import java.io.IOException;
import java.time.Duration;

/** The memory that an idle WebSocket uses at the server. Confined to the measuring thread. */
public final class IdleWebSocketBenchmark implements BenchmarkScenario {
    private static final int SOCKETS = 20_000;
    private static final int QUICK_SOCKETS = 2_000;
    /** The number of sockets opened and closed first, so that one-time allocations are not counted. */
    private static final int WARM_SOCKETS = 500;
    /** The file descriptors reserved for other uses in the server and in this process. */
    private static final int RESERVED_DESCRIPTORS = 400;

    private static final Duration SETTLING = Duration.ofSeconds(60);
    private static final Duration QUICK_SETTLING = Duration.ofSeconds(3);
    private static final String PATH = "/ws";
    private static final double BYTES_PER_KIB = 1024;

    /** The server's memory usage in bytes. */
    private record Memory(double resident, double heap, double direct) {
        static Memory of(BenchServer server) throws IOException {
            double heap = server.metric("synap_process_memory_bytes{type=\"heap_used\"}");
            double direct = server.metric("synap_process_memory_bytes{type=\"direct\"}");
            return new Memory(server.residentKib() * BYTES_PER_KIB, heap, direct);
        }

        Memory growthPerSocket(Memory before, int count) {
            return new Memory(
                    (resident - before.resident) / count,
                    (heap - before.heap) / count,
                    (direct - before.direct) / count);
        }
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        boolean quick = env.settings().quick();
        Duration settling = quick ? QUICK_SETTLING : SETTLING;
        int targetCount = quick ? QUICK_SOCKETS : SOCKETS;
        int count = (int) Math.min(targetCount, ProcFsReader.openFilesMax() - RESERVED_DESCRIPTORS);
        BenchServer server = env.startSynap(BenchPersistenceMode.NONE, "http.connections_max=" + 2 * SOCKETS);
        try (WebSocketEventLoop first = new WebSocketEventLoop(server.httpPort())) {
            first.openIdle(WARM_SOCKETS, PATH);
        }
        Memory before = Memory.of(server);
        try (WebSocketEventLoop idle = new WebSocketEventLoop(server.httpPort())) {
            idle.openIdle(count, PATH);
            Memory connected = Memory.of(server).growthPerSocket(before, count);
            env.printProgress("%,d connected: %,.0f B each", count, connected.resident());
            idle.runFor(settling);
            Memory settled = Memory.of(server).growthPerSocket(before, count);
            env.printProgress("settled: %,.0f B each", settled.resident());
            env.synapMetric("ws.idle-20000.connected", "idle WebSocket, just connected", "B each")
                    .add(connected.resident());
            env.synapMetric("ws.idle-20000.settled", "idle WebSocket, " + settling.toSeconds() + " s later", "B each")
                    .add(settled.resident());
            env.note(
                    "%,d WebSockets%s, %,d pings answered; growth that /metrics shows: heap %,.0f B each (with"
                            + " garbage), direct memory %,.0f B each",
                    count,
                    count < targetCount ? " (limited by `ulimit -n`)" : "",
                    idle.pings(),
                    settled.heap(),
                    settled.direct());
        }
    }
}
