package io.synap.bench.soak;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.client.SynapClient;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Creates and runs all clients of a soak test. A runner repeats the step of one workload (typically a write, and the
 * check of an earlier write) at a fixed rate on its own thread. Its boolean argument says whether the latency of its
 * steps is recorded. A room is a stream. Confined to the measuring thread.
 */
final class SoakClients implements AutoCloseable {
    /**
     * The maximum rate of one set of runners. A runner blocks on each response, which takes milliseconds with fsync, so
     * higher rates use more sets, each with its own connections and data.
     */
    private static final int RUNNER_SET_RATE_MAX = 400;

    /**
     * The runners per storage load in a cluster. A step makes up to three sequential requests that each wait for a
     * quorum, so a single runner would saturate, and its backlog would count as server latency.
     */
    private static final int CLUSTER_STORE_RUNNERS = 4;

    private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final SoakContext context;
    private final List<FixedRateLoadRunner> runners = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<SynapClient> connections = new ArrayList<>();

    /** For each node, the subscribers that use no other node. */
    private final Map<String, MessagingSoakLoads> pinnedLoadsByNode = new LinkedHashMap<>();

    private final List<StorageSoakLoads.FailoverRespClient> respConnections = new ArrayList<>();
    private final CountDownLatch stopSignal = new CountDownLatch(1);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final SlowSubscriberLoad slowSubscribers;
    private @Nullable JobsAndAlertsLoad alertsLoad;

    SoakClients(SoakContext context) {
        this.context = context;
        slowSubscribers = new SlowSubscriberLoad(context);
    }

    /** Creates queues, rooms and projects, and starts the load. */
    void start(ChildProcessRegistry children) throws IOException {
        for (int node = 0; node < context.nodes().size(); node++) {
            SynapClient client = context.connectOnlyTo(node);
            connections.add(client);
            pinnedLoadsByNode.put(context.node(node).name(), new MessagingSoakLoads(context, client, client));
        }
        addHistory();
        // With --busy-machine, elections without a kill are tolerated, so they must be detected.
        if (context.plan().busyMachine() && context.nodes().size() > 1) {
            SoakLoad monitor = new ElectionMonitor(context, connect(0));
            runners.add(new FixedRateLoadRunner("elections", ElectionMonitor.STEPS_PER_SECOND, false, monitor));
        }
        int sets = Math.ceilDiv(context.plan().stepsPerSecond(), RUNNER_SET_RATE_MAX);
        for (int setIndex = 0; setIndex < sets; setIndex++) {
            addRunnerSet(setIndex, context.plan().stepsPerSecond() / 100.0 / sets);
        }
        // The overnight run (--night) adds jobs and alerts.
        if (context.plan().night()) {
            SynapClient writer = connect(2);
            alertsLoad = new JobsAndAlertsLoad(context, writer);
            runners.addAll(alertsLoad.createRunners(new MessagingSoakLoads(context, writer, connect(0)), http));
        }
        // The load scale is 1 at the normal rate, and lower in runs with a low rate.
        double loadScale = context.plan().loadScale();
        runners.add(new FixedRateLoadRunner(
                "slow subscribers", SlowSubscriberLoad.STEPS_PER_SECOND * loadScale, false, slowSubscribers));
        SoakLoad killed = new KilledClient(context, children, "queue-0", "group-0");
        runners.add(new FixedRateLoadRunner("killed client", KilledClient.STEPS_PER_SECOND * loadScale, false, killed));
        for (FixedRateLoadRunner loadRunner : runners) {
            threads.add(Thread.ofVirtual().name(loadRunner.family()).start(() -> loadRunner.run(context, stopSignal)));
        }
    }

    /**
     * Adds one set of runners, whose shares of the rate add up to 100 %.
     *
     * @param onePercentRate one percent of this set's steps per second
     */
    private void addRunnerSet(int setIndex, double onePercentRate) {
        SynapClient writer = connect(setIndex);
        MessagingSoakLoads soakLoads = new MessagingSoakLoads(context, writer, connect(setIndex + 1));
        int runnersPerStorageLoad =
                context.nodes().size() > 1 && context.plan().loadScale() == 1 ? CLUSTER_STORE_RUNNERS : 1;
        for (int part = 0; part < runnersPerStorageLoad; part++) {
            addStorageRunners(setIndex * runnersPerStorageLoad + part, onePercentRate / runnersPerStorageLoad, writer);
        }
        runners.add(new FixedRateLoadRunner("queue", 12 * onePercentRate, true, soakLoads.queue("queue-" + setIndex)));
        runners.add(new FixedRateLoadRunner("group", 8 * onePercentRate, true, soakLoads.group("group-" + setIndex)));
        runners.add(new FixedRateLoadRunner(
                "follow", 8 * onePercentRate, true, soakLoads.roomSubscription("follow-" + setIndex)));
        runners.add(new FixedRateLoadRunner(
                "pubsub", 10 * onePercentRate, true, channel("channel-" + setIndex, writer, soakLoads)));
        runners.add(new FixedRateLoadRunner(
                "logs", onePercentRate, false, StorageSoakLoads.logs(context, "logs-" + setIndex, writer)));
        runners.add(new FixedRateLoadRunner(
                "churn", onePercentRate, false, new ResourceChurnLoad(context, "churn-" + setIndex)));
    }

    /** Creates the pub/sub load, with one subscriber that fails over and one pinned to each node. */
    private SoakLoad channel(String name, SynapClient writer, MessagingSoakLoads soakLoads) {
        List<AckedWriteVerifier> subscribers = new ArrayList<>(List.of(soakLoads.subscribe(name, name)));
        pinnedLoadsByNode.forEach((node, loads) -> subscribers.add(loads.subscribe(name, name + " on " + node)));
        return new FanOutVerifier(subscribers)
                .load((_, value) -> writer.pubsub().blocking().publish(name, value));
    }

    private void addHistory() {
        HistoryLoad history = new HistoryLoad(context, connect(1));
        List<AckedWriteVerifier> subscribers = new ArrayList<>();
        pinnedLoadsByNode.forEach((node, loads) -> {
            String name = HistoryLoad.ROOM + " on " + node;
            subscribers.add(context.verifier(name).withValues(HistoryLoad.ROOM, HistoryLoad.PADDING_MAX));
            loads.startRoomSubscriber(HistoryLoad.ROOM, name, subscribers.getLast());
        });
        SoakLoad writes = history.writes(new FanOutVerifier(subscribers));
        runners.add(new FixedRateLoadRunner("history", HistoryLoad.STEPS_PER_SECOND, true, writes));
        if (context.plan().syncsWrites()) {
            runners.add(new FixedRateLoadRunner("replay", HistoryLoad.REPLAYS_PER_SECOND, false, history.replays()));
        }
    }

    private void addStorageRunners(int number, double onePercentRate, SynapClient writer) {
        StorageSoakLoads.FailoverRespClient resp = new StorageSoakLoads.FailoverRespClient(context, number + 2);
        respConnections.add(resp);
        runners.add(new FixedRateLoadRunner(
                "keys", 20 * onePercentRate, true, StorageSoakLoads.keys(context, "keys-" + number, writer)));
        runners.add(new FixedRateLoadRunner(
                "collections",
                20 * onePercentRate,
                true,
                StorageSoakLoads.collections(context, "collections-" + number, resp)));
        runners.add(new FixedRateLoadRunner(
                "http", 10 * onePercentRate, true, StorageSoakLoads.http(context, "http-" + number, http)));
        runners.add(new FixedRateLoadRunner(
                "room", 10 * onePercentRate, true, StorageSoakLoads.room(context, "room-" + number, writer)));
    }

    /**
     * Opens a client that starts at the given node (modulo the node count) and can fail over. Callers use different
     * indexes to spread the connections.
     */
    private SynapClient connect(int nodeIndex) {
        connections.add(context.connect(nodeIndex));
        return connections.getLast();
    }

    /** Stops the load, and waits until each runner has verified its remaining writes. */
    void finish() throws InterruptedException {
        stopSignal.countDown();
        long deadline = System.nanoTime() + FINISH_TIMEOUT.toNanos();
        for (Thread thread : threads) {
            if (!thread.join(Duration.ofNanos(deadline - System.nanoTime()))) {
                context.findings().fault(SoakFindings.Kind.ERROR, thread.getName() + ": the last step has not ended");
            }
        }
    }

    @Override
    public void close() throws IOException {
        stopSignal.countDown();
        threads.forEach(Thread::interrupt);
        try {
            for (Thread thread : threads) {
                var _ = thread.join(STOP_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        connections.forEach(SynapClient::close);
        if (alertsLoad != null) {
            alertsLoad.close();
        }
        http.shutdownNow();
        slowSubscribers.close();
        for (StorageSoakLoads.FailoverRespClient resp : respConnections) {
            resp.close();
        }
    }
}
