package io.synap.bench.soak;

import io.synap.bench.system.Children;
import io.synap.client.SynapClient;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** All clients of a run. Confined to the measuring thread; each runner has a thread of its own. */
final class Clients implements AutoCloseable {
    /**
     * A runner waits for each answer, which takes milliseconds if the server syncs. So a higher rate has more sets of
     * runners, each with its own connections and data.
     */
    private static final int SET_STEPS_PER_SECOND_MAX = 400;

    /**
     * A step on stored data is up to three requests in turn, and in a cluster each waits for a majority. One runner
     * would be busy all the time, and its own backlog would count as the latency of the servers.
     */
    private static final int CLUSTER_STORE_LANES = 4;

    private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final Run run;
    private final List<Lane> lanes = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<SynapClient> connections = new ArrayList<>();
    private final List<Stores.Resp> respConnections = new ArrayList<>();
    private final CountDownLatch end = new CountDownLatch(1);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final SlowSubscribers slow;
    private @Nullable Night night;

    Clients(Run run) {
        this.run = run;
        slow = new SlowSubscribers(run);
    }

    /** Creates queues, rooms and projects, and starts the load. */
    void start(Children children) throws IOException {
        int sets = Math.ceilDiv(run.plan().stepsPerSecond(), SET_STEPS_PER_SECOND_MAX);
        for (int set = 0; set < sets; set++) {
            addSet(set, run.plan().stepsPerSecond() / 100.0 / sets);
        }
        if (run.plan().night()) {
            SynapClient writer = connect(2);
            night = new Night(run, writer);
            lanes.addAll(night.lanes(new Consumers(run, writer, connect(0)), http));
        }
        lanes.add(new Lane("slow subscribers", SlowSubscribers.STEPS_PER_SECOND, false, slow));
        Load killed = new KilledClient(run, children, "queue-0", "group-0");
        lanes.add(new Lane("killed client", KilledClient.STEPS_PER_SECOND, false, killed));
        for (Lane lane : lanes) {
            threads.add(Thread.ofVirtual().name(lane.family()).start(() -> lane.run(run, end)));
        }
    }

    /** @param percent one percent of the steps that this set takes in a second */
    private void addSet(int set, double percent) {
        SynapClient writer = connect(set);
        Consumers consumers = new Consumers(run, writer, connect(set + 1));
        int parts = run.nodes().size() > 1 ? CLUSTER_STORE_LANES : 1;
        for (int part = 0; part < parts; part++) {
            addStores(set * parts + part, percent / parts, writer);
        }
        lanes.add(new Lane("queue", 12 * percent, true, consumers.queue("queue-" + set)));
        lanes.add(new Lane("group", 8 * percent, true, consumers.group("group-" + set)));
        lanes.add(new Lane("follow", 8 * percent, true, consumers.follow("follow-" + set)));
        lanes.add(new Lane("pubsub", 10 * percent, true, consumers.channel("channel-" + set)));
        lanes.add(new Lane("logs", percent, false, Stores.logs(run, "logs-" + set, writer)));
        lanes.add(new Lane("churn", percent, false, new Churn(run, "churn-" + set)));
    }

    private void addStores(int number, double percent, SynapClient writer) {
        Stores.Resp resp = new Stores.Resp(run, number + 2);
        respConnections.add(resp);
        lanes.add(new Lane("keys", 20 * percent, true, Stores.keys(run, "keys-" + number, writer)));
        lanes.add(new Lane("collections", 20 * percent, true, Stores.collections(run, "collections-" + number, resp)));
        lanes.add(new Lane("http", 10 * percent, true, Stores.http(run, "http-" + number, http)));
        lanes.add(new Lane("room", 10 * percent, true, Stores.room(run, "room-" + number, writer)));
    }

    private SynapClient connect(int turn) {
        connections.add(run.connect(turn));
        return connections.getLast();
    }

    /** Ends the load, and waits until each runner has looked for its last writes. */
    void finish() throws InterruptedException {
        end.countDown();
        long deadline = System.nanoTime() + FINISH_TIMEOUT.toNanos();
        for (Thread thread : threads) {
            if (!thread.join(Duration.ofNanos(deadline - System.nanoTime()))) {
                run.findings().fault(Findings.Kind.ERROR, thread.getName() + ": the last step has not ended");
            }
        }
    }

    @Override
    public void close() throws IOException {
        end.countDown();
        threads.forEach(Thread::interrupt);
        try {
            for (Thread thread : threads) {
                var _ = thread.join(STOP_TIMEOUT);
            }
        } catch (InterruptedException again) {
            Thread.currentThread().interrupt();
        }
        connections.forEach(SynapClient::close);
        if (night != null) {
            night.close();
        }
        http.shutdownNow();
        slow.close();
        for (Stores.Resp resp : respConnections) {
            resp.close();
        }
    }
}
