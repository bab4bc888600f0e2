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
    private static final String ID = "cluster.grid.";
    private static final int GROUPS = 3;
    private static final int PROJECTED_GROUPS = 33;
    private static final Duration SETTLE = Duration.ofSeconds(15);

    /** A multiple of the periods of the polls and of the grid's heartbeats. */
    private static final Duration WINDOW = Duration.ofSeconds(30);

    private static final Duration QUICK = Duration.ofSeconds(10);

    /** The costs per node with three nodes (one shard group) and with nine ({@link #GROUPS} groups). */
    private record Costs(IdleNodeCost three, IdleNodeCost nine) {}

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        env.assumeInstalled(TcpSocketStats.PROGRAM);
        singleServer(env);
        Costs withoutGrid;
        try (var cluster = GrowingSynapCluster.withoutGrid(env.synap(), env.newFolder(env.synap()))) {
            withoutGrid = grow(env, cluster, "without");
        }
        Costs withGrid;
        try (var cluster = GrowingSynapCluster.withGrid(env.synap(), env.newFolder(env.synap()))) {
            withGrid = grow(env, cluster, "with");
        }
        add(
                env,
                "between.ratio",
                "idle traffic between groups, 9 nodes, with the grid to without",
                "×",
                withGrid.nine().groupKilobytesPerSecond() / withoutGrid.nine().groupKilobytesPerSecond());
        env.note("the figures for 99 nodes are projected, on the line through those of 3 and 9 nodes");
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
            add(env, "single.threads", "threads, single server", "threads", (double) node.threads());
            add(
                    env,
                    "single.resident",
                    "resident, single server",
                    "MiB",
                    node.server().residentKib() / 1024.0);
        }
        if (countLoadedClasses(log, "io.synap.") == 0) {
            throw new MeasurementException("the JVM has not logged the classes that it loaded");
        }
        add(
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

    private static Costs grow(BenchmarkEnvironment env, GrowingSynapCluster cluster, String grid)
            throws IOException, InterruptedException {
        long beginNanos = System.nanoTime();
        var _ = cluster.addGroup();
        double seconds = (System.nanoTime() - beginNanos) / 1e9;
        add(env, "start." + grid, "start of 3 nodes until a leader, " + grid + " the grid", "s", seconds);
        IdleNodeCost three = observe(env, cluster);
        for (int group = 2; group <= GROUPS; group++) {
            var _ = cluster.addGroup();
            // Moves shard N to group N. One shard is enough to make the other groups communicate with this one.
            cluster.move(group, group);
        }
        Costs costs = new Costs(three, observe(env, cluster));
        report(env, costs, grid, "resident", "resident", "MiB", IdleNodeCost::residentMib);
        report(env, costs, grid, "threads", "threads", "threads", IdleNodeCost::threads);
        report(env, costs, grid, "cpu", "idle CPU", "% of a core", IdleNodeCost::cpuPercent);
        report(
                env,
                costs,
                grid,
                "between",
                "idle traffic to other groups",
                "kB/s sent",
                IdleNodeCost::groupKilobytesPerSecond);
        return costs;
    }

    private static IdleNodeCost observe(BenchmarkEnvironment env, GrowingSynapCluster cluster)
            throws IOException, InterruptedException {
        boolean quick = env.settings().quick();
        return IdleNodeCost.measure(env.children(), cluster.groups(), quick ? QUICK : SETTLE, quick ? QUICK : WINDOW);
    }

    private static void report(
            BenchmarkEnvironment env,
            Costs costs,
            String grid,
            String id,
            String title,
            String unit,
            ToDoubleFunction<IdleNodeCost> cost) {
        double three = cost.applyAsDouble(costs.three());
        double nine = cost.applyAsDouble(costs.nine());
        // Extrapolates linearly in the number of groups.
        double projected = three + Math.max(0, nine - three) / (GROUPS - 1) * (PROJECTED_GROUPS - 1);
        String variant = ", " + grid + " the grid";
        add(env, id + ".3." + grid, title + ", 3 nodes" + variant, unit, three);
        add(env, id + ".9." + grid, title + ", 9 nodes" + variant, unit, nine);
        add(env, id + ".99." + grid, title + ", 99 nodes, projected" + variant, unit, projected);
    }

    private static void add(BenchmarkEnvironment env, String id, String title, String unit, double value) {
        env.synapMetric(ID + id, title, unit).unguarded().add(value);
        env.printProgress("%s: %,.2f %s", title, value, unit);
    }
}
