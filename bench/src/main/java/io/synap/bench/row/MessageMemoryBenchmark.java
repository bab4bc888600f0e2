package io.synap.bench.row;

import io.synap.bench.broker.BrokerBenchClient;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** The resident memory per stored message or event, for each server. Confined to the measuring thread. */
public record MessageMemoryBenchmark(String suite, String item, List<BenchmarkTarget<BrokerBenchClient>> targets)
        implements BenchmarkScenario {
    private static final double BYTES_PER_KIB = 1024;
    /**
     * The other servers store only a fifth, because they are measured for information only, and the slowest takes a
     * minute for a million.
     */
    private static final long PEER_COUNT_DIVISOR = 5;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        long synapCount = env.settings().keys();
        long peerCount = synapCount / PEER_COUNT_DIVISOR;
        String title = String.format(Locale.ROOT, "%,d %s", synapCount, item);
        for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(0, targets)) {
            double bytesPerItem =
                    measureBytesPerItem(env, target, target.equals(targets.getFirst()) ? synapCount : peerCount);
            env.synapMetric(suite + ".memory.bytes", title, "B each").add(target.name(), bytesPerItem);
            if (targets.size() > 1) {
                env.versusPeers(suite + ".memory.each", "memory of " + item, "B each")
                        .add(target.name(), bytesPerItem);
            }
            env.stopAll();
        }
        env.note("the other servers have %,d %s", peerCount, item);
    }

    private static double measureBytesPerItem(
            BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target, long count)
            throws IOException, InterruptedException {
        env.startTargets(List.of(target), BenchPersistenceMode.EVERYSEC);
        BenchServer server = env.server(target);
        BrokerDestination destination =
                new BrokerDestination(target.client(), server.port(), "memory-" + target.id()).create();
        long emptyKib = server.residentKib();
        destination.fill(count, BrokerDestination.FILL_BATCH);
        destination.awaitMessageCount(count);
        double bytesPerItem = (server.residentKib() - emptyKib) * BYTES_PER_KIB / count;
        env.printProgress("%-16s %.1f B for each of %,d; %,d KiB empty", target.name(), bytesPerItem, count, emptyKib);
        return bytesPerItem;
    }
}
