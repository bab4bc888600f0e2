package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.LoopbackSockets;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.LiveHeapHistogram;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.ProcFsReader;
import io.synap.bench.websocket.WebSocketEventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the memory per key, connection, queue and consumer group on a small sample. It extrapolates these costs to a
 * larger population, and then measures that population. Confined to the measuring thread.
 */
public final class MemorySizingBenchmark implements BenchmarkScenario {
    /** The kinds of connection that are opened: RESP, HTTP and WebSocket. */
    private static final int CONNECTION_KINDS = 3;

    private static final int SAMPLE_COUNT = 500;
    private static final int SAMPLE_KEYS = 250_000;

    /** The size of the predicted population, as a multiple of the sample. A quick run uses a smaller factor. */
    private static final int SCALE_FACTOR = 10;

    private static final int QUICK_SCALE_FACTOR = 3;
    private static final int RESERVED_DESCRIPTORS = 400;
    private static final int LOAD_CONNECTIONS = 4;
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final double MIB = 1 << 20;

    /** Creates the resources numbered {@code from} (inclusive) to {@code to} (exclusive). */
    @FunctionalInterface
    private interface Adder {
        void add(int from, int to) throws IOException, InterruptedException;
    }

    private record ResourceKind(String id, String title, int sampleCount, Adder adder) {}

    /** The live JVM heap and the off-heap memory of the stored data, in bytes. */
    private record Memory(double heap, double data) {
        Memory plusScaled(Memory other, double factor) {
            return new Memory(heap + other.heap * factor, data + other.data * factor);
        }
    }

    private final List<Socket> sockets = new ArrayList<>();

    private static int scaleFactor(BenchmarkEnvironment env) {
        return env.settings().quick() ? QUICK_SCALE_FACTOR : SCALE_FACTOR;
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        int factor = scaleFactor(env);
        int requiredDescriptors = CONNECTION_KINDS * SAMPLE_COUNT * factor + RESERVED_DESCRIPTORS;
        env.assume(ProcFsReader.openFilesMax() >= requiredDescriptors, "it needs ulimit -n " + requiredDescriptors);
        ServerLaunchOptions options = ServerLaunchOptions.of(BenchPersistenceMode.NONE, env.newFolder(env.synap()))
                .withSettings(
                        "http.connections_max=" + CONNECTION_KINDS * SAMPLE_COUNT * SCALE_FACTOR,
                        "http.idle_timeout_seconds=600");
        try (RestartableSynapNode node = ((SynapLauncher) env.synap())
                        .createNodes(options, "n", 1)
                        .getFirst();
                WebSocketEventLoop webSockets = new WebSocketEventLoop(node.httpPort())) {
            RestartableSynapNode.start(List.of(node));
            try (BenchRespClient client = node.server().connect()) {
                predictAndMeasure(env, node, resourceKinds(node, client, webSockets), webSockets);
            }
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
        env.note(
                "the prediction is for %,d keys and %,d of each other kind, from the costs of a %s of them",
                SAMPLE_KEYS * factor, SAMPLE_COUNT * factor, factor == SCALE_FACTOR ? "tenth" : "third");
    }

    /**
     * Creates each kind of resource in three stages: half a sample as warm-up, one sample whose memory growth is
     * measured, and the rest of the full population, whose memory is compared with the prediction.
     */
    private void predictAndMeasure(
            BenchmarkEnvironment env,
            RestartableSynapNode server,
            List<ResourceKind> kinds,
            WebSocketEventLoop webSockets)
            throws IOException, InterruptedException {
        // A warm-up excludes one-time costs, such as class loading and table initialization.
        for (ResourceKind kind : kinds) {
            kind.adder().add(0, kind.sampleCount() / 2);
        }
        Memory before = memory(env, server);
        Memory predicted = before;
        for (ResourceKind kind : kinds) {
            kind.adder().add(kind.sampleCount() / 2, kind.sampleCount() * 3 / 2);
            Memory after = memory(env, server);
            Memory growth = after.plusScaled(before, -1);
            recordMetric(
                    env, kind.id() + ".heap", kind.title() + ", heap", "B each", growth.heap() / kind.sampleCount());
            if (growth.data() > 0) {
                recordMetric(
                        env,
                        kind.id() + ".data",
                        kind.title() + ", data",
                        "B each",
                        growth.data() / kind.sampleCount());
            }
            // The starting value already includes the half sample of the warm-up.
            predicted = predicted.plusScaled(growth, scaleFactor(env) - 0.5);
            // The next kind is measured from here. The WebSockets are then polled once, to answer the server's pings.
            before = after;
            webSockets.runFor(Duration.ZERO);
        }
        for (ResourceKind kind : kinds) {
            kind.adder().add(kind.sampleCount() * 3 / 2, kind.sampleCount() * scaleFactor(env));
            webSockets.runFor(Duration.ZERO);
        }
        Memory measured = memory(env, server);
        recordMetric(env, "heap.predicted", "heap, predicted", "MiB", predicted.heap() / MIB);
        recordMetric(env, "heap.measured", "heap, measured", "MiB", measured.heap() / MIB);
        recordMetric(env, "data.predicted", "data, predicted", "MiB", predicted.data() / MIB);
        recordMetric(env, "data.measured", "data, measured", "MiB", measured.data() / MIB);
        recordMetric(
                env, "resident", "resident, measured", "MiB", server.server().residentKib() * 1024 / MIB);
        if (server.openFiles() < 3L * SAMPLE_COUNT * scaleFactor(env)) {
            throw new MeasurementException("the server has closed connections");
        }
    }

    private List<ResourceKind> resourceKinds(
            RestartableSynapNode server, BenchRespClient client, WebSocketEventLoop webSockets) {
        String get = "GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
        return List.of(
                new ResourceKind(
                        "key",
                        "key of 16 bytes with 64",
                        SAMPLE_KEYS,
                        (from, to) -> ClosedLoopGenerator.load(server.port(), from, to, LOAD_CONNECTIONS)),
                new ResourceKind("queue", "empty queue", SAMPLE_COUNT, (from, to) -> {
                    for (int i = from; i < to; i++) {
                        client.text("QCREATE", "queue:" + i);
                    }
                }),
                new ResourceKind("group", "room with a group and a consumer", SAMPLE_COUNT, (from, to) -> {
                    for (int i = from; i < to; i++) {
                        client.text("XGROUP", "CREATE", "room:" + i, "group", "$", "MKSTREAM");
                        client.text("XGROUP", "CREATECONSUMER", "room:" + i, "group", "consumer");
                    }
                }),
                new ResourceKind(
                        "resp",
                        "RESP connection",
                        SAMPLE_COUNT,
                        (from, to) -> openConnections(server.port(), to - from, "PING\r\n", "+PONG")),
                new ResourceKind(
                        "http",
                        "HTTP connection",
                        SAMPLE_COUNT,
                        (from, to) -> openConnections(server.httpPort(), to - from, get, "HTTP/1.1 200")),
                new ResourceKind("ws", "WebSocket", SAMPLE_COUNT, (from, to) -> webSockets.openIdle(to - from, "/ws")));
    }

    private void openConnections(int port, int count, String request, String expected) throws IOException {
        for (int i = 0; i < count; i++) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
            sockets.add(socket);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            String response = LoopbackSockets.exchange(socket, request, expected.length());
            if (!response.equals(expected)) {
                throw new MeasurementException("a connection was answered with '" + response + "'");
            }
        }
    }

    private static Memory memory(BenchmarkEnvironment env, RestartableSynapNode server)
            throws IOException, InterruptedException {
        return new Memory(
                (double) LiveHeapHistogram.of(env.children(), server.server().pid())
                        .bytes(),
                (double) server.dataBytes());
    }

    private static void recordMetric(BenchmarkEnvironment env, String id, String title, String unit, double value) {
        env.synapMetric("scaling.server." + id, title, unit).unguarded().add(value);
    }
}
