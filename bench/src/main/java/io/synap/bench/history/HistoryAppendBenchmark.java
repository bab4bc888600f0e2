package io.synap.bench.history;

import io.synap.bench.broker.BrokerBenchClient;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.PageCache;
import io.synap.bench.system.ProcFsReader;
import java.io.IOException;
import java.util.List;

/**
 * Measures the append throughput of a stream (a "room") while its older events are sealed, that is, moved from memory
 * to history files on disk. Each round appends a fixed number of events, which bounds disk usage. It ends when they
 * are on the disk, because otherwise the next target would pay for writing them. Confined to the measuring thread.
 */
public final class HistoryAppendBenchmark implements BenchmarkScenario {
    private static final int PUBLISHERS = 4;
    private static final int BATCH = 100;
    private static final String TITLE = "append, pipeline 100, everysec";

    private final List<BenchmarkTarget<BrokerBenchClient>> targets;

    /**
     * Creates the benchmark.
     *
     * @param targets the first must be the room with history
     */
    public HistoryAppendBenchmark(List<BenchmarkTarget<BrokerBenchClient>> targets) {
        this.targets = targets;
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        long events = HistoryRooms.events(env, 10);
        env.startTargets(targets, BenchPersistenceMode.EVERYSEC);
        for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(0, targets)) {
            env.printProgress("warming %s", target.name());
            var _ = destination(env, target).create();
            // Kafka's hot path runs once per request, so its JIT warm-up needs many small requests.
            var _ = append(env, target, events / 5, 1);
            var _ = append(env, target, events, BATCH);
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(round, targets)) {
                // Files that are still being written would slow down the next target.
                var _ = HistoryRooms.awaitSealed(env.server(targets.getFirst()));
                long pid = env.server(target).pid();
                long writtenBefore = ProcFsReader.diskWrittenBytes(pid);
                OperationCost cost = append(env, target, events, BATCH);
                HistoryRooms.recordCost(env, "history.append", TITLE, target.name(), cost);
                env.versusPeers("history.append.disk", TITLE, "bytes to disk/event")
                        .unguarded()
                        .add(target.name(), (ProcFsReader.diskWrittenBytes(pid) - writtenBefore) / (double) events);
            }
        }
        long appended = events / 5 + events * (env.rounds() + 1);
        for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(0, targets)) {
            // Synap's room without history drops old events, so its length cannot be verified.
            boolean isTrimmed = target.source().equals(env.synap()) && !target.equals(targets.getFirst());
            if (!isTrimmed) {
                destination(env, target).awaitMessageCount(appended);
            }
        }
        env.note(
                "%d publishers; Synap's history files have %.0f bytes for each event",
                PUBLISHERS, HistoryRooms.awaitSealed(env.server(targets.getFirst())) / appended);
    }

    private static BrokerDestination destination(BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target) {
        return new BrokerDestination(target.client(), env.server(target).port(), target.id());
    }

    private static OperationCost append(
            BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target, long events, int batch)
            throws IOException, InterruptedException {
        BenchServer server = env.server(target);
        try (ConnectionPool pool = destination(env, target).connect(PUBLISHERS, 0, batch)) {
            CpuStopwatch watch = new CpuStopwatch(server::cpuMicros);
            var _ = pool.publish(events);
            PageCache.sync(env.children(), env.dataFolder(server));
            return watch.costPerOperation(events);
        }
    }
}
