package io.synap.bench.row;

import io.synap.bench.failover.KvFailoverClient;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.ProcFsReader;
import io.synap.bench.system.ServerCpuClock;
import io.synap.bench.system.TcpSocketStats;
import io.synap.bench.system.ThreadCpuSampler;
import io.synap.bench.websocket.RoomFanoutLoad;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Measures the leader's socket count and CPU share when room subscribers are spread over the cluster. Confined to the
 * measuring thread.
 */
public final class ClusterFanoutBenchmark implements BenchmarkScenario {
    private static final String ID = "cluster.subscribers.";
    private static final String ROOM = "bench";
    private static final String PATH = "/ws/streams/" + ROOM + "?from=next";
    private static final int FOLLOWER_SUBSCRIBERS = 5_000;
    private static final int CLUSTER_SUBSCRIBERS = 3_000;
    private static final int EVENTS_PER_SECOND = 10;
    private static final int WARM_UP_SECONDS = 15;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(TcpSocketStats.PROGRAM);
        env.assume(
                ProcFsReader.openFilesMax() > FOLLOWER_SUBSCRIBERS + 1_000,
                "it needs more than 6,000 open files (ulimit -n)");
        BenchServer leader = env.startSynap(BenchPersistenceMode.EVERYSEC);
        try (BenchRespClient client = leader.connect()) {
            RoomFanoutLoad.Appender appender = data -> client.text("XADD", ROOM, "*", "data", data);
            appender.append("creates the room");
            measureSockets(env, leader, appender);
            measureDeliveryCpu(env, leader, appender);
        }
        if (!KvFailoverClient.SYNAP.isLeader(leader)) {
            throw new MeasurementException("the leader has changed during the measurement");
        }
    }

    private static void measureSockets(BenchmarkEnvironment env, BenchServer leader, RoomFanoutLoad.Appender appender)
            throws IOException, InterruptedException {
        int count = (int) env.settings().count(FOLLOWER_SUBSCRIBERS);
        Set<Long> pid = Set.of(leader.pid());
        int before = TcpSocketStats.of(env.children(), pid).count();
        try (RoomFanoutLoad load = load(leader.membersExcept(leader))) {
            load.connect(count, PATH);
            requireComplete(load.measure(1, Duration.ofSeconds(1), appender, leader::cpuMicros));
            String title = String.format(Locale.ROOT, "added on the leader by %,d subscribers on followers", count);
            env.synapMetric(ID + "sockets", title, "sockets")
                    .unguarded()
                    .add(TcpSocketStats.of(env.children(), pid).count() - before);
        }
    }

    private static void measureDeliveryCpu(
            BenchmarkEnvironment env, BenchServer leader, RoomFanoutLoad.Appender appender)
            throws IOException, InterruptedException {
        int count = (int) env.settings().count(CLUSTER_SUBSCRIBERS);
        ServerCpuClock leaderCpu = withoutJit(List.of(leader));
        ServerCpuClock clusterCpu = withoutJit(leader.members());
        try (RoomFanoutLoad load = load(leader.members())) {
            load.connect(count, PATH);
            requireComplete(load.measure(
                    EVENTS_PER_SECOND,
                    Duration.ofSeconds(env.settings().count(WARM_UP_SECONDS)),
                    appender,
                    clusterCpu));
            for (int round = 0; round < env.rounds(); round++) {
                CpuStopwatch watch = new CpuStopwatch(leaderCpu);
                RoomFanoutLoad.Outcome outcome =
                        load.measure(EVENTS_PER_SECOND, env.settings().steady(), appender, clusterCpu);
                requireComplete(outcome);
                double micros = outcome.cost().serverMicros();
                env.synapMetric(ID + "leader-share", "leader's share of delivery CPU", "%")
                        .add(100 * watch.costPerOperation(outcome.deliveries()).serverMicros() / micros);
                env.synapMetric(ID + "cpu", "append and deliver, all members", "µs CPU/delivery")
                        .add(micros);
                env.synapMetric(ID + "p99", "delivery latency, p99", "ms")
                        .unguarded()
                        .add(outcome.latencyNanos().getValueAtPercentile(99) / 1e6);
            }
        }
        env.note("CPU and latency: %,d WebSockets on all members, %d events/s", count, EVENTS_PER_SECOND);
    }

    private static RoomFanoutLoad load(List<BenchServer> members) throws IOException {
        return new RoomFanoutLoad(members.stream().map(BenchServer::httpPort).toList());
    }

    private static ServerCpuClock withoutJit(List<BenchServer> members) {
        ThreadCpuSampler sampler = new ThreadCpuSampler(members.stream()
                .map(member -> Path.of("/proc", Long.toString(member.process().pid())))
                .toList());
        return () -> sampler.read().work() / 1_000;
    }

    private static void requireComplete(RoomFanoutLoad.Outcome outcome) {
        if (outcome.lost() != 0) {
            throw new MeasurementException(outcome.lost() + " deliveries are missing");
        }
    }
}
