package io.synap.bench.memory;

import io.synap.bench.broker.BenchmarkPayload;
import io.synap.bench.broker.BrokerBenchClient;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.RedisListBenchClient;
import io.synap.bench.broker.SynapQueueBenchClient;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * The growth of resident memory for one deep queue, and for many queues with a message each. Peers use lists. Confined
 * to the measuring thread.
 *
 * @param id the prefix of the metric ids
 */
public record QueueMemoryBenchmark(String id) implements BenchmarkScenario {
    private static final int QUEUES = 50_000;
    private static final int PIPELINE = 100;

    @FunctionalInterface
    private interface Filler {
        void fill(BenchServer server, long count) throws IOException, InterruptedException;
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        measureGrowth(env, "messages", env.settings().keys(), QueueMemoryBenchmark::fillOneQueue);
        measureGrowth(env, "queues", env.settings().count(QUEUES), QueueMemoryBenchmark::fillManyQueues);
    }

    private void measureGrowth(BenchmarkEnvironment env, String items, long count, Filler filler)
            throws IOException, InterruptedException {
        List<BenchServer> servers = env.start(
                env.providers(),
                BenchPersistenceMode.EVERYSEC,
                options -> options.withSettings("limits.queues_max=" + 2 * QUEUES));
        ResidentGrowth growth = new ResidentGrowth(env, servers);
        for (BenchServer server : servers) {
            filler.fill(server, count);
        }
        String title = String.format(Locale.ROOT, "%,d %s", count, items);
        growth.measure().forEach((server, bytes) -> {
            env.versusRedis(id + "." + items + ".bytes", title, "B each").add(server, bytes / count);
            env.printProgress("%-20s %-8s %,.0f B each", title, server, bytes / count);
        });
        env.stopAll();
    }

    private static BrokerBenchClient client(BenchServer server) {
        return server.name().equals(SynapLauncher.NAME) ? new SynapQueueBenchClient() : new RedisListBenchClient();
    }

    private static void fillOneQueue(BenchServer server, long messages) throws IOException, InterruptedException {
        BrokerDestination queue = new BrokerDestination(client(server), server.port(), "deep").create();
        queue.fill(messages, BrokerDestination.FILL_BATCH);
        queue.awaitMessageCount(messages);
    }

    private static void fillManyQueues(BenchServer server, long queues) throws IOException, InterruptedException {
        boolean isSynap = server.name().equals(SynapLauncher.NAME);
        byte[] payload = BenchmarkPayload.copy();
        try (BenchRespClient connection = server.connect()) {
            BenchRespRequest request = connection.request();
            for (long first = 0; first < queues; first += PIPELINE) {
                long end = Math.min(first + PIPELINE, queues);
                for (long queue = first; queue < end; queue++) {
                    String name = "queue:" + queue;
                    if (isSynap) {
                        request.command("QCREATE", name);
                    }
                    request.begin(3).argument(isSynap ? "QPUBLISH" : "RPUSH");
                    request.argument(name).argument(payload);
                }
                connection.send();
                for (long reply = 0; reply < (end - first) * (isSynap ? 2 : 1); reply++) {
                    connection.skipReply();
                }
            }
        }
        if (client(server).messageCount(server.port(), "queue:" + (queues - 1)) != 1) {
            throw new MeasurementException(server.name() + " has lost the message of its last queue");
        }
    }
}
