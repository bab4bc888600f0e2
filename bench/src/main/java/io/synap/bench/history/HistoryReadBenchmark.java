package io.synap.bench.history;

import io.synap.bench.broker.BrokerBenchClient;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.PageCache;
import io.synap.bench.system.ProcFsReader;
import java.io.IOException;
import java.util.List;

/**
 * Measures one consumer's sequential reads of a stream from disk, with a cold and a warm page cache. Confined to the
 * measuring thread.
 */
public final class HistoryReadBenchmark implements BenchmarkScenario {
    private final List<BenchmarkTarget<BrokerBenchClient>> targets;

    /**
     * Creates the benchmark.
     *
     * @param targets the first must be Synap
     */
    public HistoryReadBenchmark(List<BenchmarkTarget<BrokerBenchClient>> targets) {
        this.targets = targets;
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        long events = HistoryRooms.events(env, 10);
        var _ = env.start(
                targets.stream().map(BenchmarkTarget::source).toList(),
                BenchPersistenceMode.EVERYSEC,
                options -> options.withSettings(HistoryRooms.MEMORY_MAX));
        for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(0, targets)) {
            env.printProgress("filling and warming %s", target.name());
            var _ = HistoryRooms.fill(env.server(target), destination(env, target), events);
            HistoryRooms.warmReads(env.server(target), destination(env, target), events, env.warmUp(target.source()));
        }
        var _ = HistoryRooms.awaitSealed(env.server(targets.getFirst()));
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(round, targets)) {
                PageCache.evict(env.children(), env.dataFolder(env.server(target)));
                read(env, target, events, "cold");
                read(env, target, events, "warm");
            }
        }
    }

    private static BrokerDestination destination(BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target) {
        return new BrokerDestination(target.client(), env.server(target).port(), "orders");
    }

    private static void read(
            BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target, long events, String cache)
            throws IOException, InterruptedException {
        BenchServer server = env.server(target);
        long before = ProcFsReader.diskReadBytes(server.pid());
        OperationCost cost = HistoryRooms.read(server, destination(env, target), events);
        String id = "history.read." + cache;
        String title = "read in order, " + cache + " page cache";
        HistoryRooms.recordCost(env, id, title, target.name(), cost);
        env.versusPeers(id + ".disk", "from the disk, " + cache + " page cache", "bytes/event")
                .unguarded()
                .add(target.name(), (ProcFsReader.diskReadBytes(server.pid()) - before) / (double) events);
    }
}
