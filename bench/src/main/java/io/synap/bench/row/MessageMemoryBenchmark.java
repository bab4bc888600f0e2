package io.synap.bench.row;

import io.synap.bench.broker.BrokerClient;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** The resident memory per stored message or event, for each server. Confined to the measuring thread. */
public record MessageMemoryBenchmark(String suite, String item, List<BenchmarkTarget<BrokerClient>> targets)
        implements BenchmarkRow {
    private static final double BYTES_PER_KIB = 1024;
    /**
     * The other servers store only a fifth, because they are measured for information only, and the slowest takes a
     * minute for a million.
     */
    private static final long PEER_SHARE = 5;

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        long ours = stage.settings().keys();
        long theirs = ours / PEER_SHARE;
        String title = String.format(Locale.ROOT, "%,d %s", ours, item);
        for (BenchmarkTarget<BrokerClient> target : stage.targetTurns(0, targets)) {
            double each = bytesEach(stage, target, target.equals(targets.getFirst()) ? ours : theirs);
            stage.own(suite + ".memory.bytes", title, "B each").add(target.name(), each);
            if (targets.size() > 1) {
                stage.versusPeers(suite + ".memory.each", "memory of " + item, "B each")
                        .add(target.name(), each);
            }
            stage.stopAll();
        }
        stage.note("the other servers have %,d %s", theirs, item);
    }

    private static double bytesEach(BenchmarkEnvironment stage, BenchmarkTarget<BrokerClient> target, long count)
            throws IOException, InterruptedException {
        stage.startTargets(List.of(target), PersistenceMode.EVERYSEC);
        BenchServer server = stage.server(target);
        BrokerDestination destination =
                new BrokerDestination(target.client(), server.port(), "memory-" + target.id()).create();
        long emptyKib = server.residentKib();
        destination.fill(count, BrokerDestination.FILL_BATCH);
        destination.requireHeld(count);
        double each = (server.residentKib() - emptyKib) * BYTES_PER_KIB / count;
        stage.say("%-16s %.1f B for each of %,d; %,d KiB empty", target.name(), each, count, emptyKib);
        return each;
    }
}
