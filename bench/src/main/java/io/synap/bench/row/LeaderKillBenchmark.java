package io.synap.bench.row;

import io.synap.bench.failover.FailoverAppender;
import io.synap.bench.failover.FailoverClient;
import io.synap.bench.failover.KvFailoverClient;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.websocket.CheckedSubscriber;
import io.synap.bench.websocket.WebSocketEventLoop;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Counts disconnects and lost events of subscribers on followers during failovers. Confined to the measuring thread. */
public final class LeaderKillBenchmark implements BenchmarkScenario {
    private static final String METRIC_ID_PREFIX = "cluster.kills.";
    private static final String ROOM = "bench";
    private static final int SUBSCRIBERS = 1_000;
    private static final int KILLS_PER_ROUND = 10;
    private static final int QUICK_KILLS = 2;
    private static final int ELECTIONS_MAX = 5;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        int kills = env.settings().quick() ? QUICK_KILLS : KILLS_PER_ROUND * env.rounds();
        long groupSize = env.settings().count(SUBSCRIBERS) / 2;
        BenchServer cluster = env.startSynap(BenchPersistenceMode.EVERYSEC);
        try (FailoverAppender appender = new FailoverAppender(cluster.members(), ROOM);
                SubscriberGroup first = new SubscriberGroup(env, groupSize);
                SubscriberGroup second = new SubscriberGroup(env, groupSize)) {
            // The appender keeps writing numbered events to the stream ("room"). awaitNext() waits for the next
            // acknowledged event and returns its number.
            var _ = appender.awaitNext();
            BenchServer leader = moveToFollowers(cluster, first, second, appender);
            for (int kill = 1; kill <= kills; kill++) {
                leader.process().kill();
                awaitDelivery(appender.awaitNext(), first, second);
                leader.restart(env.children(), FailoverClient.TIMEOUT);
                // Waits until the restarted member serves writes again.
                var _ = KvFailoverClient.SYNAP.awaitWrite(List.of(leader));
                leader = moveToFollowers(cluster, first, second, appender);
                env.printProgress("kill %d of %d", kill, kills);
            }
            awaitDelivery(appender.finish(), first, second);
            List<CheckedSubscriber> all = Stream.concat(first.subscribers.stream(), second.subscribers.stream())
                    .toList();
            report(env, CheckedSubscriber.check(all, appender.acknowledged()));
            env.note("%d leader kills, each with %,d subscribers on followers", kills, all.size());
        }
    }

    /**
     * Connects one subscriber group to each follower, and returns the leader. A group that is already on a follower
     * keeps its connections.
     */
    private static BenchServer moveToFollowers(
            BenchServer cluster, SubscriberGroup first, SubscriberGroup second, FailoverAppender appender)
            throws IOException, InterruptedException {
        for (int attempt = 0; attempt < ELECTIONS_MAX; attempt++) {
            BenchServer leader = KvFailoverClient.SYNAP.awaitLeader(cluster.members());
            List<BenchServer> followers = cluster.membersExcept(leader);
            if (first.port == followers.getLast().httpPort()
                    || second.port == followers.getFirst().httpPort()) {
                followers = followers.reversed();
            }
            first.connect(followers.getFirst().httpPort());
            second.connect(followers.getLast().httpPort());
            awaitDelivery(appender.awaitNext(), first, second);
            if (KvFailoverClient.SYNAP.isLeader(leader)) {
                return leader;
            }
        }
        throw new MeasurementException("the leader keeps changing without a kill");
    }

    private static void awaitDelivery(int eventNumber, SubscriberGroup... groups)
            throws IOException, InterruptedException {
        for (SubscriberGroup group : groups) {
            BooleanSupplier delivered = () -> group.subscribers.stream()
                    .allMatch(each ->
                            each.hasReached(eventNumber) || each.failure().isPresent());
            if (!group.loop.orElseThrow().await(delivered, FailoverClient.TIMEOUT)) {
                throw new MeasurementException("a connected subscriber has not received event " + eventNumber);
            }
        }
    }

    private static void report(BenchmarkEnvironment env, CheckedSubscriber.Totals totals) {
        if (totals.lost() + totals.repeated() + totals.reordered() > 0) {
            throw new MeasurementException("events did not arrive once and in order: " + totals);
        }
        env.synapMetric(METRIC_ID_PREFIX + "disconnected", "disconnected", "connections")
                .unguarded()
                .add((double) totals.disconnected());
        env.synapMetric(METRIC_ID_PREFIX + "deliveries", "checked", "deliveries")
                .higherIsBetter()
                .unguarded()
                .add((double) totals.deliveries());
        env.synapMetric(METRIC_ID_PREFIX + "lost", "lost", "deliveries").add((double) totals.lost());
        env.synapMetric(METRIC_ID_PREFIX + "repeated", "repeated", "deliveries").add((double) totals.repeated());
        env.synapMetric(METRIC_ID_PREFIX + "reordered", "reordered", "deliveries")
                .add((double) totals.reordered());
    }

    /** The subscribers of one member. */
    private static final class SubscriberGroup implements AutoCloseable {
        private final BenchmarkEnvironment env;
        private final List<CheckedSubscriber> subscribers;
        private Optional<WebSocketEventLoop> loop = Optional.empty();
        private int port;

        SubscriberGroup(BenchmarkEnvironment env, long count) {
            this.env = env;
            subscribers = Stream.generate(CheckedSubscriber::new).limit(count).toList();
        }

        /** Resumes all subscriptions at this port, unless all are connected to it. */
        void connect(int httpPort) throws IOException {
            Optional<String> failure = subscribers.stream()
                    .flatMap(each -> each.failure().stream())
                    .findFirst();
            failure.ifPresent(reason -> env.note("a subscriber was disconnected: %s", reason));
            if (httpPort != port || failure.isPresent()) {
                close();
                port = httpPort;
                loop = Optional.of(new WebSocketEventLoop(port));
                for (CheckedSubscriber each : subscribers) {
                    var _ = loop.get().open("/ws/streams/" + ROOM + "?" + each.resume(), "", each);
                }
            }
        }

        @Override
        public void close() throws IOException {
            if (loop.isPresent()) {
                loop.get().close();
            }
        }
    }
}
