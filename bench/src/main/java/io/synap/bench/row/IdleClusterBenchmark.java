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
 * The overhead of an idle node: alone, and in a cluster of one, two and three shard groups of three. Each further group
 * adds the same to every node, so the first two clusters predict the third. Confined to the measuring thread.
 */
public final class IdleClusterBenchmark implements BenchmarkScenario {
    private static final int MEMBERS = 3;
    private static final int GROUPS = 3;

    /** The cluster that the model is extended to: 99 nodes. */
    private static final int MANY_GROUPS = 33;

    private static final int MESSAGES = 1_000;
    private static final String MESSAGE = "x".repeat(100);
    private static final Duration FORWARDING = Duration.ofSeconds(1);
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);

    /** All are means of the nodes, except for the last one. */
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
    private final Map<Integer, Map<Cost, Double>> byNodes = new TreeMap<>();

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assume(
                ExecutableFinder.installed(TcpSocketStats.PROGRAM),
                TcpSocketStats.PROGRAM + " is not installed (package iproute2)");
        Path folder = env.newFolder(env.ours());
        try {
            var _ = start(env, folder, "single", 1);
            observe(env);
            nodes.removeFirst().close();
            for (int group = 1; group <= GROUPS; group++) {
                List<RestartableSynapNode> members = start(env, folder, "g" + group + "n", MEMBERS);
                if (group > 1) {
                    join(members, group);
                }
                observe(env);
            }
        } finally {
            nodes.forEach(RestartableSynapNode::close);
        }
        int measured = GROUPS * MEMBERS;
        int many = MANY_GROUPS * MEMBERS;
        for (Cost cost : Cost.values()) {
            for (int count : byNodes.keySet()) {
                add(env, cost, "" + count, count == 1 ? "single server" : count + " nodes", at(cost, count));
            }
            add(env, cost, measured + ".predicted", measured + " nodes, predicted", line(cost, 2, GROUPS));
            add(env, cost, many + ".predicted", many + " nodes, predicted", line(cost, GROUPS, MANY_GROUPS));
            env.curve(curve(cost));
        }
        env.note(
                "a prediction is the line through the figures of 3 and 6 nodes; that for %d nodes is the line"
                        + " through 3 and 9",
                many);
    }

    private static void add(BenchmarkEnvironment env, Cost cost, String id, String title, double value) {
        env.own(cost.id() + "." + id, cost.title + ", " + title, cost.unit)
                .unguarded()
                .add(value);
    }

    private List<RestartableSynapNode> start(BenchmarkEnvironment env, Path folder, String prefix, int count)
            throws IOException, InterruptedException {
        List<RestartableSynapNode> added = ((SynapLauncher) env.ours())
                .nodes(ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, folder), prefix, count);
        nodes.addAll(added);
        RestartableSynapNode.start(added);
        var _ = RestartableSynapNode.leader(added);
        return added;
    }

    /** The group gets one shard, which is enough for the others to depend on it. */
    private void join(List<RestartableSynapNode> members, int group) {
        String list = members.stream().map(RestartableSynapNode::member).collect(Collectors.joining(","));
        try (SynapClient client =
                SynapClient.connect("127.0.0.1:" + nodes.getFirst().httpPort())) {
            SynapClient patient = client.within(COMMAND_TIMEOUT);
            patient.command("cluster.add_group", Arguments.none().text("nodes", list))
                    .thenCompose(_ -> patient.command(
                            "cluster.move",
                            Arguments.none().integer("shard", group).integer("group", group)))
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException e) {
            throw new MeasurementException("group " + group + " was not added: " + e.getCause(), e);
        }
    }

    private void observe(BenchmarkEnvironment env) throws IOException, InterruptedException {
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
        double idleBytes = idle.kilobytesPerSecond() * nodes.size() * (System.nanoTime() - beginNanos) / 1e6;
        costs.put(Cost.PUBLISH, Math.max(0, sent - idleBytes) / MESSAGES);
        byNodes.put(nodes.size(), costs);
        env.say("%d measured", nodes.size());
    }

    /** Nobody subscribes. The connection is closed before the count, so that its replies are not counted. */
    private void publish() throws IOException, InterruptedException {
        try (BenchRespClient client = RestartableSynapNode.leader(nodes.subList(0, Math.min(MEMBERS, nodes.size())))
                .server()
                .connect()) {
            for (int i = 0; i < MESSAGES; i++) {
                client.text("PUBLISH", "news", MESSAGE);
            }
        }
        Thread.sleep(FORWARDING);
    }

    /** The cost with some groups, on the line through the costs with one and with the known number of groups. */
    private double line(Cost cost, int knownGroups, int groups) {
        double one = at(cost, MEMBERS);
        return one + (at(cost, knownGroups * MEMBERS) - one) / (knownGroups - 1) * (groups - 1);
    }

    private double at(Cost cost, int count) {
        return Objects.requireNonNull(Objects.requireNonNull(byNodes.get(count)).get(cost));
    }

    private LineChartData curve(Cost cost) {
        List<LineChartData.Point> points = byNodes.keySet().stream()
                .map(count -> new LineChartData.Point(count, at(cost, count)))
                .toList();
        return new LineChartData(
                cost.id(),
                cost.title + " as the cluster grows",
                new LineChartData.Axis("cluster", "nodes", false),
                new LineChartData.Axis(cost.title, cost.unit, false),
                List.of(new LineChartData.Line(SynapLauncher.NAME, points)));
    }
}
