package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.LoadThreads;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.NatsLauncher;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.ProcFsReader;
import io.synap.bench.websocket.BroadcastLoad;
import io.synap.bench.websocket.BroadcastLoad.Protocol;
import io.synap.bench.websocket.CheckedSubscriber;
import io.synap.bench.websocket.WebSocketEventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/** The rows with 10,000 or more WebSocket subscribers on one server. Stateless. */
public final class BroadcastBenchmarks {
    private static final String CONNECTIONS_MAX = "http.connections_max=20000";
    private static final String ROOM = "bench";
    private static final int QUICK_SUBSCRIBERS = 1_000;

    /** The file descriptors for other uses in the server and in this process. */
    private static final int RESERVED_DESCRIPTORS = 400;

    private static final List<Integer> BURSTS = List.of(1, 16);

    /** The events that are appended while the clients are disconnected. */
    private static final int MISSED_EVENTS = 20;

    private static final Duration APPEND_INTERVAL = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private BroadcastBenchmarks() {}

    private static int subscriberCount(BenchmarkEnvironment env, int full) throws IOException {
        int count = env.settings().quick() ? QUICK_SUBSCRIBERS : full;
        int files = count + RESERVED_DESCRIPTORS;
        env.assume(ProcFsReader.openFilesMax() >= files, "`ulimit -n` must be at least " + files);
        env.note("%,d subscribers", count);
        return count;
    }

    /** Measures the resident memory of a room's subscribers, before and after broadcasts. */
    public static void memory(BenchmarkEnvironment env) throws IOException, InterruptedException {
        int count = subscriberCount(env, 18_000);
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC, CONNECTIONS_MAX);
        long emptyKib = server.residentKib();
        try (BroadcastLoad load = new BroadcastLoad(Protocol.ROOM, server.port(), server.httpPort())) {
            load.subscribe(count);
            env.synapMetric("ws.subscribers-18000.connected", "subscriber, just connected", "B each")
                    .add((server.residentKib() - emptyKib) * 1024.0 / count);
            var _ = load.measure(1, env.settings().steady(), server::cpuMicros);
            env.synapMetric("ws.subscribers-18000.active", "subscriber, after broadcasts", "B each")
                    .add((server.residentKib() - emptyKib) * 1024.0 / count);
        }
    }

    /** Measures the cost of broadcasts, and their effect on another client. */
    public static void broadcast(BenchmarkEnvironment env, Optional<BenchServerProvider> nats)
            throws IOException, InterruptedException {
        int count = subscriberCount(env, 10_000);
        List<Protocol> kinds = List.of(Protocol.CHANNEL, Protocol.ROOM);
        for (Protocol kind : kinds) {
            broadcast(env, env.startSynap(BenchPersistenceMode.EVERYSEC, CONNECTIONS_MAX), kind, count, List.of(kind));
        }
        for (BenchServerProvider peer : env.inRoundOrder(0, nats.stream().toList(), BenchServerProvider::name)) {
            BenchServerProvider launcher = ((NatsLauncher) peer).withWebSocket();
            broadcast(
                    env,
                    env.start(List.of(launcher), BenchPersistenceMode.NONE).getFirst(),
                    Protocol.NATS,
                    count,
                    kinds);
        }
    }

    /** @param kinds the kinds of Synap's subscriptions whose metrics get the samples */
    private static void broadcast(
            BenchmarkEnvironment env, BenchServer server, Protocol protocol, int count, List<Protocol> kinds)
            throws IOException, InterruptedException {
        String name = protocol == Protocol.NATS ? "NATS" : server.name();
        try (BroadcastLoad load = new BroadcastLoad(protocol, server.port(), server.httpPort())) {
            load.subscribe(count);
            // Round 0 is the warm-up.
            for (int round = 0; round <= env.rounds(); round++) {
                for (int burst : BURSTS) {
                    BroadcastLoad.Outcome outcome =
                            load.measure(burst, env.settings().steady(), server::cpuMicros);
                    env.printProgress(
                            "%s, bursts of %d: %.2f µs CPU/delivery",
                            protocol, burst, outcome.cost().serverMicros());
                    if (round > 0) {
                        kinds.forEach(kind -> record(env, name, kind, burst, outcome));
                    }
                }
            }
        }
        env.stopAll();
    }

    private static void record(
            BenchmarkEnvironment env, String server, Protocol kind, int burst, BroadcastLoad.Outcome outcome) {
        String name = kind.name().toLowerCase(Locale.ROOT);
        String id = "ws.broadcast-10000." + name + "-" + burst;
        String title = name + (burst == 1 ? ", single messages" : ", bursts of " + burst);
        env.versusPeers(id + ".efficiency", title, "deliveries/CPU s")
                .higherIsBetter()
                .add(server, 1e6 / outcome.cost().serverMicros());
        env.versusPeers(id + ".p99", title + ": another client's p99", "ms")
                .add(server, outcome.probeNanos().getValueAtPercentile(99) / 1e6);
    }

    /** Drops all subscribers of a room, and lets them resume from their cursors at once. */
    public static void reconnect(BenchmarkEnvironment env) throws IOException, InterruptedException {
        int count = subscriberCount(env, 10_000);
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC, CONNECTIONS_MAX);
        List<CheckedSubscriber> subscribers =
                Stream.generate(CheckedSubscriber::new).limit(count).toList();
        BitSet appended = new BitSet();
        // Round 0 opens the first connections.
        for (int round = 0; round <= env.rounds(); round++) {
            double seconds = resumeAll(server, subscribers, appended);
            CheckedSubscriber.Totals totals = CheckedSubscriber.check(subscribers, appended);
            if (totals.lost() + totals.repeated() + totals.reordered() + totals.disconnected() > 0) {
                throw new MeasurementException("not all clients have resumed: " + totals);
            }
            env.printProgress("%,d clients caught up in %.1f s", count, seconds);
            if (round > 0) {
                env.synapMetric("ws.reconnect-10000.time", "until all have caught up", "s")
                        .add(seconds);
            }
        }
        env.note("every client resumed at its first attempt; no event was lost, repeated or reordered");
    }

    /** Connects all subscribers while events are appended. Returns the seconds until all have the last event. */
    private static double resumeAll(BenchServer server, List<CheckedSubscriber> subscribers, BitSet appended)
            throws IOException, InterruptedException {
        try (BenchRespClient writer = server.connect();
                WebSocketEventLoop loop = new WebSocketEventLoop(server.httpPort());
                LoadThreads clients = LoadThreads.virtual()) {
            for (int i = 0; i < MISSED_EVENTS; i++) {
                append(writer, appended);
            }
            long startNanos = System.nanoTime();
            List<Future<?>> handshakes = new ArrayList<>();
            for (CheckedSubscriber each : subscribers) {
                handshakes.add(clients.start(() -> loop.open("/ws/streams/" + ROOM + "?" + each.resume(), "", each)));
            }
            while (!handshakes.stream().allMatch(Future::isDone)) {
                append(writer, appended);
                clients.runFor(APPEND_INTERVAL);
            }
            clients.join(handshakes, TIMEOUT);
            int last = appended.length() - 1;
            // After a timeout, the caller's check reports the missing events.
            var _ = loop.await(() -> subscribers.stream().allMatch(each -> each.hasReached(last)), TIMEOUT);
            return (System.nanoTime() - startNanos) / 1e9;
        }
    }

    private static void append(BenchRespClient writer, BitSet appended) throws IOException {
        writer.text("XADD", ROOM, "*", "data", CheckedSubscriber.DATA_PREFIX + appended.length());
        appended.set(appended.length());
    }
}
