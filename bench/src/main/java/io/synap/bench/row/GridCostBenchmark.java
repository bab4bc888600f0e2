package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.GrowingSynapCluster;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.TcpSocketStats;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Measures the overhead of the "grid", the optional embedded Hazelcast cluster that connects all nodes. It compares
 * idle nodes with the grid off and on, in one and in three shard groups of three nodes, and also measures a standalone
 * server. Confined to the measuring thread.
 */
public final class GridCostBenchmark implements BenchmarkScenario {
    private static final String METRIC_ID_PREFIX = "cluster.grid.";
    private static final int GROUPS = 3;
    private static final Duration SETTLE = Duration.ofSeconds(15);

    /**
     * The measurement duration. It is a multiple of the nodes' polling and heartbeat intervals, so it covers whole
     * periods.
     */
    private static final Duration WINDOW = Duration.ofSeconds(30);

    private static final Duration QUICK_RUN_DURATION = Duration.ofSeconds(10);

    /** The costs per node with three nodes (one shard group) and with nine ({@link #GROUPS} groups). */
    private record Costs(IdleNodeCost threeNodes, IdleNodeCost nineNodes) {}

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        env.assumeInstalled(TcpSocketStats.PROGRAM);
        singleServer(env);
        Costs withoutGrid;
        try (var cluster = GrowingSynapCluster.withoutGrid(env.synap(), env.newFolder(env.synap()))) {
            withoutGrid = growAndMeasure(env, cluster, "without");
        }
        Costs withGrid;
        try (var cluster = GrowingSynapCluster.withGrid(env.synap(), env.newFolder(env.synap()))) {
            withGrid = growAndMeasure(env, cluster, "with");
        }
        recordMetric(
                env,
                "between.ratio",
                "idle traffic between groups, 9 nodes, with the grid to without",
                "×",
                withGrid.nineNodes().groupKilobytesPerSecond()
                        / withoutGrid.nineNodes().groupKilobytesPerSecond());
    }

    /**
     * Counts the Hazelcast classes that a standalone server loads. With none, the grid costs it no memory, threads or
     * startup time.
     */
    private static void singleServer(BenchmarkEnvironment env) throws IOException, InterruptedException {
        Path folder = env.newFolder(env.synap());
        Path log = folder.resolve("classes.log");
        ServerLaunchOptions options = ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, folder)
                .withJavaOption(GrowingSynapCluster.JAVA_OPTIONS)
                .withJavaOption("-Xlog:class+load:file=" + log + ":none:filecount=0");
        try (RestartableSynapNode node =
                SynapLauncher.of(env.synap()).createNodes(options, "single", 1).getFirst()) {
            RestartableSynapNode.start(List.of(node));
            recordMetric(env, "single.threads", "threads, single server", "threads", (double) node.threads());
            recordMetric(
                    env,
                    "single.resident",
                    "resident, single server",
                    "MiB",
                    node.server().residentKib() / 1024.0);
        }
        if (countLoadedClasses(log, "io.synap.") == 0) {
            throw new MeasurementException("the JVM has not logged the classes that it loaded");
        }
        recordMetric(
                env,
                "single.classes",
                "Hazelcast classes, single server",
                "classes",
                countLoadedClasses(log, "com.hazelcast."));
    }

    private static double countLoadedClasses(Path log, String prefix) throws IOException {
        try (Stream<String> lines = Files.lines(log, StandardCharsets.ISO_8859_1)) {
            return (double) lines.filter(line -> line.startsWith(prefix)).count();
        }
    }

    private static Costs growAndMeasure(BenchmarkEnvironment env, GrowingSynapCluster cluster, String withOrWithout)
            throws IOException, InterruptedException {
        long beginNanos = System.nanoTime();
        var _ = cluster.addGroup();
        double seconds = (System.nanoTime() - beginNanos) / 1e9;
        recordMetric(
                env,
                "start." + withOrWithout,
                "start of 3 nodes until a leader, " + withOrWithout + " the grid",
                "s",
                seconds);
        IdleNodeCost threeNodes = observe(env, cluster);
        for (int group = 2; group <= GROUPS; group++) {
            var _ = cluster.addGroup();
            // Moves shard N to group N. One shard is enough to make the other groups communicate with this one.
            cluster.moveShard(group, group);
        }
        Costs costs = new Costs(threeNodes, observe(env, cluster));
        report(env, costs, withOrWithout, "resident", "resident", "MiB", IdleNodeCost::residentMib);
        report(env, costs, withOrWithout, "threads", "threads", "threads", IdleNodeCost::threads);
        report(env, costs, withOrWithout, "cpu", "idle CPU", "% of a core", IdleNodeCost::cpuPercent);
        report(
                env,
                costs,
                withOrWithout,
                "between",
                "idle traffic to other groups",
                "kB/s sent",
                IdleNodeCost::groupKilobytesPerSecond);
        return costs;
    }

    private static IdleNodeCost observe(BenchmarkEnvironment env, GrowingSynapCluster cluster)
            throws IOException, InterruptedException {
        boolean quick = env.settings().quick();
        return IdleNodeCost.measure(
                env.children(),
                cluster.groups(),
                quick ? QUICK_RUN_DURATION : SETTLE,
                quick ? QUICK_RUN_DURATION : WINDOW);
    }

    private static void report(
            BenchmarkEnvironment env,
            Costs costs,
            String withOrWithout,
            String id,
            String title,
            String unit,
            ToDoubleFunction<IdleNodeCost> cost) {
        double threeNodes = cost.applyAsDouble(costs.threeNodes());
        double nineNodes = cost.applyAsDouble(costs.nineNodes());
        String variant = ", " + withOrWithout + " the grid";
        recordMetric(env, id + ".3." + withOrWithout, title + ", 3 nodes" + variant, unit, threeNodes);
        recordMetric(env, id + ".9." + withOrWithout, title + ", 9 nodes" + variant, unit, nineNodes);
    }

    private static void recordMetric(BenchmarkEnvironment env, String id, String title, String unit, double value) {
        env.synapMetric(METRIC_ID_PREFIX + id, title, unit).unguarded().add(value);
        env.printProgress("%s: %,.2f %s", title, value, unit);
    }
}
