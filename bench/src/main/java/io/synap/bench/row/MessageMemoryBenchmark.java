package io.synap.bench.row;

import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

/** The resident memory per stored message or event, for each server. Confined to the measuring thread. */
final class MessageMemoryBenchmark implements BenchmarkRow {
    private static final int CONNECTIONS = 4;
    private static final int BATCH = 512;
    private static final double BYTES_PER_KIB = 1024;
    /**
     * The other servers store only a fifth, because they are measured for information only, and the slowest takes a
     * minute for a million.
     */
    private static final long PEER_SHARE = 5;

    private final String group;
    private final String item;
    private final List<BenchmarkTarget> entrants;

    /**
     * @param group the first part of the ids of its metrics
     */
    MessageMemoryBenchmark(String group, String item, List<BenchmarkTarget> entrants) {
        this.group = group;
        this.item = item;
        this.entrants = entrants;
    }

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        long ours = stage.settings().keys();
        long theirs = ours / PEER_SHARE;
        for (BenchmarkTarget benchmarkTarget :
                stage.turns(0, entrants, each -> each.source().name())) {
            measure(stage, benchmarkTarget, benchmarkTarget.equals(entrants.getFirst()) ? ours : theirs, samples);
        }
        List<BenchmarkMetric> figures = new ArrayList<>();
        figures.add(samples.own(
                group + ".memory.bytes",
                String.format(Locale.ROOT, "%,d %s", ours, item),
                "B each",
                MetricDirection.LOWER));
        if (entrants.size() > 1) {
            figures.addAll(samples.beside(
                    BenchmarkTarget.peers(entrants),
                    group + ".memory.each",
                    "memory of " + item,
                    "B each",
                    MetricDirection.LOWER));
        }
        return new BenchmarkRowResult.Measured(
                name(), figures, List.of(String.format(Locale.ROOT, "the other servers have %,d %s", theirs, item)));
    }

    private void measure(
            BenchmarkEnvironment stage, BenchmarkTarget benchmarkTarget, long count, SampleCollector samples)
            throws IOException, InterruptedException {
        List<BenchmarkTarget> alone = List.of(benchmarkTarget);
        try (ServersUnderTest serversUnderTest =
                stage.start(BenchmarkTarget.sources(alone), PersistenceMode.EVERYSEC, UnaryOperator.identity())) {
            BenchmarkTarget.Running one =
                    BenchmarkTarget.running(alone, serversUnderTest).getFirst();
            String object = one.object(name());
            int port = one.server().port();
            one.client().create(port, object);
            long emptyKib = one.server().residentKib();
            try (ConnectionPool connectionPool = ConnectionPool.of(
                    CONNECTIONS,
                    0,
                    BATCH,
                    () -> one.client().publisher(port, object),
                    () -> one.client().taker(port, object, BATCH))) {
                var _ = connectionPool.publish(count);
            }
            one.requireHeld(object, count);
            double each = (one.server().residentKib() - emptyKib) * BYTES_PER_KIB / count;
            samples.add(one.name(), group + ".memory.bytes", each);
            samples.add(one.name(), group + ".memory.each", each);
            stage.say(String.format(
                    Locale.ROOT, "%-16s %.1f B for each of %,d; %,d KiB empty", one.name(), each, count, emptyKib));
        }
    }
}
