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
 * The memory of one key, connection, queue and consumer group, measured with few of them. The sum of these costs
 * predicts the memory with many more, which is then measured. Confined to the measuring thread.
 */
public final class MemorySizingBenchmark implements BenchmarkScenario {
    private static final int FEW = 500;
    private static final int FEW_KEYS = 250_000;

    /** The prediction is for this many times the first amounts. A quick run stops earlier. */
    private static final int TIMES = 10;

    private static final int QUICK_TIMES = 3;
    private static final int OTHER_FILES = 400;
    private static final int LOAD_CONNECTIONS = 4;
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final double MIB = 1 << 20;

    /** Adds the things with the numbers from one, inclusive, to the other. */
    @FunctionalInterface
    private interface Adder {
        void add(int from, int to) throws IOException, InterruptedException;
    }

    private record ResourceKind(String id, String title, int few, Adder adder) {}

    /** In bytes. */
    private record Memory(double heap, double data) {
        Memory plus(Memory other, double times) {
            return new Memory(heap + other.heap * times, data + other.data * times);
        }
    }

    private final List<Socket> sockets = new ArrayList<>();

    private static int times(BenchmarkEnvironment env) {
        return env.settings().quick() ? QUICK_TIMES : TIMES;
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        int times = times(env);
        int files = 3 * FEW * times + OTHER_FILES;
        env.assume(ProcFsReader.openFilesMax() >= files, "it needs ulimit -n " + files);
        ServerLaunchOptions options = ServerLaunchOptions.of(BenchPersistenceMode.NONE, env.newFolder(env.ours()))
                .withSettings("http.connections_max=" + 3 * FEW * TIMES, "http.idle_timeout_seconds=600");
        try (RestartableSynapNode node =
                        ((SynapLauncher) env.ours()).nodes(options, "n", 1).getFirst();
                WebSocketEventLoop webSockets = new WebSocketEventLoop(node.httpPort())) {
            RestartableSynapNode.start(List.of(node));
            try (BenchRespClient client = node.server().connect()) {
                predict(env, node, things(node, client, webSockets), webSockets);
            }
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
        env.note(
                "the prediction is for %,d keys and %,d of each other kind, from the costs of a %s of them",
                FEW_KEYS * times, FEW * times, times == TIMES ? "tenth" : "third");
    }

    private void predict(
            BenchmarkEnvironment env,
            RestartableSynapNode server,
            List<ResourceKind> things,
            WebSocketEventLoop webSockets)
            throws IOException, InterruptedException {
        // The first ones load classes and fill tables, which does not happen again.
        for (ResourceKind thing : things) {
            thing.adder().add(0, thing.few() / 2);
        }
        Memory before = memory(env, server);
        Memory predicted = before;
        for (ResourceKind thing : things) {
            thing.adder().add(thing.few() / 2, thing.few() * 3 / 2);
            Memory after = memory(env, server);
            Memory growth = after.plus(before, -1);
            add(env, thing.id() + ".heap", thing.title() + ", heap", "B each", growth.heap() / thing.few());
            if (growth.data() > 0) {
                add(env, thing.id() + ".data", thing.title() + ", data", "B each", growth.data() / thing.few());
            }
            predicted = predicted.plus(growth, times(env) - 0.5);
            before = after;
            webSockets.pass(Duration.ZERO);
        }
        for (ResourceKind thing : things) {
            thing.adder().add(thing.few() * 3 / 2, thing.few() * times(env));
            webSockets.pass(Duration.ZERO);
        }
        Memory measured = memory(env, server);
        add(env, "heap.predicted", "heap, predicted", "MiB", predicted.heap() / MIB);
        add(env, "heap.measured", "heap, measured", "MiB", measured.heap() / MIB);
        add(env, "data.predicted", "data, predicted", "MiB", predicted.data() / MIB);
        add(env, "data.measured", "data, measured", "MiB", measured.data() / MIB);
        add(env, "resident", "resident, measured", "MiB", server.server().residentKib() * 1024 / MIB);
        if (server.openFiles() < 3L * FEW * times(env)) {
            throw new MeasurementException("the server has closed connections");
        }
    }

    private List<ResourceKind> things(
            RestartableSynapNode server, BenchRespClient client, WebSocketEventLoop webSockets) {
        String get = "GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
        return List.of(
                new ResourceKind(
                        "key",
                        "key of 16 bytes with 64",
                        FEW_KEYS,
                        (from, to) -> ClosedLoopGenerator.load(server.port(), from, to, LOAD_CONNECTIONS)),
                new ResourceKind("queue", "empty queue", FEW, (from, to) -> {
                    for (int i = from; i < to; i++) {
                        client.text("QCREATE", "queue:" + i);
                    }
                }),
                new ResourceKind("group", "room with a group and a consumer", FEW, (from, to) -> {
                    for (int i = from; i < to; i++) {
                        client.text("XGROUP", "CREATE", "room:" + i, "group", "$", "MKSTREAM");
                        client.text("XGROUP", "CREATECONSUMER", "room:" + i, "group", "consumer");
                    }
                }),
                new ResourceKind(
                        "resp",
                        "RESP connection",
                        FEW,
                        (from, to) -> open(server.port(), to - from, "PING\r\n", "+PONG")),
                new ResourceKind(
                        "http",
                        "HTTP connection",
                        FEW,
                        (from, to) -> open(server.httpPort(), to - from, get, "HTTP/1.1 200")),
                new ResourceKind("ws", "WebSocket", FEW, (from, to) -> webSockets.openIdle(to - from, "/ws")));
    }

    private void open(int port, int count, String request, String expected) throws IOException {
        for (int i = 0; i < count; i++) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
            sockets.add(socket);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            String answer = LoopbackSockets.exchange(socket, request, expected.length());
            if (!answer.equals(expected)) {
                throw new MeasurementException("a connection was answered with '" + answer + "'");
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

    private static void add(BenchmarkEnvironment env, String id, String title, String unit, double value) {
        env.own("scaling.server." + id, title, unit).unguarded().add(value);
    }
}
