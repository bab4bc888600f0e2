package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.GrowingSynapCluster;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.Collections;
import java.util.List;

/**
 * Grows a cluster from three nodes to nine under a {@link CheckedGrowthLoad}. It only starts processes, and sends no
 * administrative command. Confined to the measuring thread.
 */
public final class ClusterGrowthBenchmark implements BenchmarkScenario {
    private static final String ID = "cluster.growth.";
    private static final int GROUPS = 3;
    private static final int KEYS = 50_000;
    private static final double SPREAD_PERCENT_MAX = 20;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        try (var cluster = GrowingSynapCluster.withGrid(
                        env.synap(), env.newFolder(env.synap()), "cluster.auto_rebalance=true");
                var load = new CheckedGrowthLoad(cluster.addGroup())) {
            load.start((int) env.settings().count(KEYS));
            List<Long> bytes = List.of();
            for (int number = 2; number <= GROUPS; number++) {
                long beginNanos = System.nanoTime();
                List<RestartableSynapNode> members = cluster.addGroup();
                add(env, "added." + number, "group " + number + ": start until added", "s", secondsSince(beginNanos));
                load.subscribeAt(members);
                bytes = cluster.awaitRebalance();
                double seconds = secondsSince(beginNanos);
                add(env, "balanced." + number, "group " + number + ": start until balanced", "s", seconds);
            }
            for (int number = 1; number <= GROUPS; number++) {
                double megabytes = bytes.get(number - 1) / 1e6;
                add(env, "bytes." + number, "data of group " + number, "MB", megabytes);
            }
            add(env, "spread", "largest group above the smallest", "%", checkedSpreadPercent(bytes));
            report(env, load.finish(cluster.groups().getLast()));
            cluster.logLines("WARN").forEach(line -> env.printProgress("%s", line));
            cluster.logLines("ERROR").forEach(line -> env.note("%s", line));
        }
    }

    private static void report(BenchmarkEnvironment env, CheckedGrowthLoad.Totals totals) {
        if (totals.writesLost() + totals.eventsLost() + totals.eventsDisordered() > 0) {
            throw new MeasurementException("acknowledged data is lost, repeated or reordered: " + totals);
        }
        add(env, "writes.lost", "acknowledged writes lost", "keys", totals.writesLost());
        add(env, "events.lost", "room events lost", "events", totals.eventsLost());
        add(env, "messages.lost", "pub/sub deliveries lost", "messages", totals.messagesLost());
        add(env, "failed", "failed requests", "requests", totals.failures().size());
        add(env, "latency.max", "slowest request", "ms", totals.slowestMillis());
        totals.failures().stream().distinct().limit(5).forEach(each -> env.note("a request failed: %s", each));
        env.note(
                "checked: %,d keys, %,d room events, %,d pub/sub deliveries",
                totals.writes(), totals.events(), totals.messages());
    }

    private static double secondsSince(long beginNanos) {
        return (System.nanoTime() - beginNanos) / 1e9;
    }

    /** Returns by how many percent the largest shard group's data exceeds the smallest's, and fails above the limit. */
    private static double checkedSpreadPercent(List<Long> bytes) {
        double percent = 100.0 * Collections.max(bytes) / Collections.min(bytes) - 100;
        if (percent > SPREAD_PERCENT_MAX) {
            throw new MeasurementException("data is unbalanced across shard groups: " + bytes);
        }
        return percent;
    }

    private static void add(BenchmarkEnvironment env, String id, String title, String unit, double value) {
        env.synapMetric(ID + id, title, unit).unguarded().add(value);
        env.printProgress("%s: %,.2f %s", title, value, unit);
    }
}
