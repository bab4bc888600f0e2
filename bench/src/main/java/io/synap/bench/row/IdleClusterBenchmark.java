package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.report.LineChartData;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.TcpSocketStats;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/**
 * Measures the overhead of an idle node: standalone, and in clusters of one, two and three shard groups of three
 * members. The cost per node grows linearly with the groups, so the first two clusters predict the third. Confined to
 * the measuring thread.
 */
public final class IdleClusterBenchmark implements BenchmarkScenario {
    private static final int MEMBERS_PER_GROUP = 3;
    private static final int GROUPS = 3;
    private static final int MESSAGES = 1_000;
    private static final String MESSAGE = "x".repeat(100);
    private static final Duration FORWARDING_WAIT = Duration.ofSeconds(1);
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);

    /** The measured costs. All but {@code PUBLISH} are means per node. */
    private enum Cost {
        CPU("idle CPU", "% of a core"),
        RESIDENT("resident", "MiB"),
        THREADS("threads", "threads"),
        SOCKETS("connections", "sockets"),
        TRAFFIC("idle traffic", "kB/s sent"),
        PUBLISH("PUBLISH of 100 bytes, between nodes", "B each");

        private final String title;
        private final String unit;

        Cost(String title, String unit) {
            this.title = title;
            this.unit = unit;
        }

        String id() {
            return "scaling.nodes." + name().toLowerCase(Locale.ROOT);
        }
    }

    private final List<RestartableSynapNode> nodes = new ArrayList<>();
    private final Map<Integer, Map<Cost, Double>> costsByNodeCount = new TreeMap<>();

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assume(
                ExecutableFinder.isInstalled(TcpSocketStats.PROGRAM),
                TcpSocketStats.PROGRAM + " is not installed (package iproute2)");
        Path folder = env.newFolder(env.synap());
        try {
            var _ = start(env, folder, "single", 1);
            measureCurrentCluster(env);
            nodes.removeFirst().close();
            for (int group = 1; group <= GROUPS; group++) {
                List<RestartableSynapNode> members = start(env, folder, "g" + group + "n", MEMBERS_PER_GROUP);
                if (group > 1) {
                    addShardGroup(members, group);
                }
                measureCurrentCluster(env);
            }
        } finally {
            nodes.forEach(RestartableSynapNode::close);
        }
        int measuredNodes = GROUPS * MEMBERS_PER_GROUP;
        for (Cost cost : Cost.values()) {
            for (int count : costsByNodeCount.keySet()) {
                recordMetric(
                        env,
                        cost,
                        "" + count,
                        count == 1 ? "single server" : count + " nodes",
                        measuredCost(cost, count));
            }
            recordMetric(env, cost, measuredNodes + ".predicted", measuredNodes + " nodes, predicted", predict(cost));
            env.addChart(curve(cost));
        }
        env.note("a prediction is the line through the figures of 3 and 6 nodes");
    }

    private static void recordMetric(BenchmarkEnvironment env, Cost cost, String id, String title, double value) {
        env.synapMetric(cost.id() + "." + id, cost.title + ", " + title, cost.unit)
                .unguarded()
                .add(value);
    }

    private List<RestartableSynapNode> start(BenchmarkEnvironment env, Path folder, String prefix, int count)
            throws IOException, InterruptedException {
        List<RestartableSynapNode> added = ((SynapLauncher) env.synap())
                .createNodes(ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, folder), prefix, count);
        nodes.addAll(added);
        RestartableSynapNode.start(added);
        var _ = RestartableSynapNode.awaitLeader(added);
        return added;
    }

    /** Adds a shard group and moves one shard to it, which is enough to make the other groups depend on it. */
    private void addShardGroup(List<RestartableSynapNode> members, int group) {
        String list = members.stream().map(RestartableSynapNode::member).collect(Collectors.joining(","));
        try (SynapClient client =
                SynapClient.connect("127.0.0.1:" + nodes.getFirst().httpPort())) {
            SynapClient adminClient = client.within(COMMAND_TIMEOUT);
            adminClient
                    .command("cluster.add_group", Arguments.none().text("nodes", list))
                    .thenCompose(_ -> adminClient.command(
                            "cluster.move",
                            Arguments.none().integer("shard", group).integer("group", group)))
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException e) {
            throw new MeasurementException("group " + group + " was not added: " + e.getCause(), e);
        }
    }

    private void measureCurrentCluster(BenchmarkEnvironment env) throws IOException, InterruptedException {
        Duration steady = env.settings().steady();
        IdleNodeCost idle = IdleNodeCost.measure(env.children(), List.of(nodes), steady, steady);
        Map<Cost, Double> costs = new EnumMap<>(Cost.class);
        costs.put(Cost.CPU, idle.cpuPercent());
        costs.put(Cost.RESIDENT, idle.residentMib());
        costs.put(Cost.THREADS, idle.threads());
        costs.put(Cost.SOCKETS, idle.sockets());
        costs.put(Cost.TRAFFIC, idle.kilobytesPerSecond());
        Set<Long> pids = new HashSet<>();
        for (RestartableSynapNode node : nodes) {
            pids.add(node.server().pid());
        }
        TcpSocketStats before = TcpSocketStats.of(env.children(), pids);
        long beginNanos = System.nanoTime();
        publish();
        long sent = TcpSocketStats.of(env.children(), pids).sentSince(before);
        // Estimates the background traffic during the publishing, in order to subtract it. Kilobytes per second times
        // milliseconds gives bytes.
        double idleBytes = idle.kilobytesPerSecond() * nodes.size() * (System.nanoTime() - beginNanos) / 1e6;
        costs.put(Cost.PUBLISH, Math.max(0, sent - idleBytes) / MESSAGES);
        costsByNodeCount.put(nodes.size(), costs);
        env.printProgress("%d measured", nodes.size());
    }

    /**
     * Publishes to a channel without subscribers. The connection is closed before traffic is sampled, so its replies
     * are not counted.
     */
    private void publish() throws IOException, InterruptedException {
        try (BenchRespClient client = RestartableSynapNode.awaitLeader(
                        nodes.subList(0, Math.min(MEMBERS_PER_GROUP, nodes.size())))
                .server()
                .connect()) {
            for (int i = 0; i < MESSAGES; i++) {
                client.text("PUBLISH", "news", MESSAGE);
            }
        }
        Thread.sleep(FORWARDING_WAIT);
    }

    /** Extrapolates the cost linearly to {@link #GROUPS} groups, from the measurements with one group and with two. */
    private double predict(Cost cost) {
        double singleGroupCost = measuredCost(cost, MEMBERS_PER_GROUP);
        return singleGroupCost + (measuredCost(cost, 2 * MEMBERS_PER_GROUP) - singleGroupCost) * (GROUPS - 1);
    }

    private double measuredCost(Cost cost, int count) {
        return Objects.requireNonNull(
                Objects.requireNonNull(costsByNodeCount.get(count)).get(cost));
    }

    private LineChartData curve(Cost cost) {
        List<LineChartData.Point> points = costsByNodeCount.keySet().stream()
                .map(count -> new LineChartData.Point(count, measuredCost(cost, count)))
                .toList();
        return new LineChartData(
                cost.id(),
                cost.title + " as the cluster grows",
                new LineChartData.Axis("cluster", "nodes", /* logarithmic= */ false),
                new LineChartData.Axis(cost.title, cost.unit, /* logarithmic= */ false),
                List.of(new LineChartData.Line(SynapLauncher.NAME, points)));
    }
}
