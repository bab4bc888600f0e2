package io.synap.bench.memory;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The growth of resident memory for values of log-normal sizes, by data size and number of databases. Confined to the
 * measuring thread.
 *
 * @param id the prefix of the metric ids
 */
public record MixedValuesBenchmark(String id) implements BenchmarkScenario {
    private static final List<Integer> DATA_MIB = List.of(16, 128, 512, 2048);
    private static final int QUICK_DATA_MIB_MAX = 128;
    private static final double MIB = 1 << 20;

    /** The target allows Synap this multiple of a peer's growth, and a fixed excess. */
    private static final double PEER_FACTOR = 1.2;

    private record Phase(String name, int medianBytes) {}

    private static final List<Phase> PHASES =
            List.of(new Phase("filled", 700), new Phase("larger", 2800), new Phase("smaller", 350));

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        List<Double> excessesMib = new ArrayList<>();
        for (int dataMib : DATA_MIB) {
            if (dataMib <= QUICK_DATA_MIB_MAX || !env.settings().quick()) {
                excessesMib.addAll(measureCell(env, dataMib, 1));
                excessesMib.addAll(measureCell(env, dataMib, 16));
            }
        }
        excessesMib.stream()
                .max(Double::compare)
                .ifPresent(env.synapMetric(id + ".excess", "greatest excess over 1.2 × a peer", "MiB")
                        .unguarded()::add);
    }

    /** Runs the phases on fresh servers, and returns Synap's excess over each peer in each phase. */
    private List<Double> measureCell(BenchmarkEnvironment env, int dataMib, int databases)
            throws IOException, InterruptedException {
        List<BenchServer> servers = env.start(BenchPersistenceMode.NONE);
        ResidentGrowth growth = new ResidentGrowth(env, servers);
        List<Double> excessesMib = new ArrayList<>();
        try (ServerConnections connections = ServerConnections.open(servers)) {
            MixedValues values = new MixedValues(connections.all(), databases, (long) dataMib << 20);
            for (Phase phase : PHASES) {
                values.shiftTo(phase.medianBytes());
                String cell = "%s.mib-%d.db-%d.%s.growth".formatted(id, dataMib, databases, phase.name());
                String title = String.format(Locale.ROOT, "%,d MiB, %d DB, %s", dataMib, databases, phase.name());
                Map<String, Double> bytes = growth.measure();
                double ownMib = bytes.getOrDefault(SynapLauncher.NAME, Double.NaN) / MIB;
                bytes.forEach((server, grown) -> {
                    env.versusRedis(cell, title, "MiB").add(server, grown / MIB);
                    env.printProgress("%-32s %-8s %,.0f MiB", title, server, grown / MIB);
                    if (!server.equals(SynapLauncher.NAME)) {
                        excessesMib.add(ownMib - PEER_FACTOR * grown / MIB);
                    }
                });
            }
            for (BenchServer server : servers) {
                requireKeyCount(server, values.keyCount());
            }
        }
        env.stopAll();
        return excessesMib;
    }

    private static void requireKeyCount(BenchServer server, long expected) throws IOException {
        long keys = server.info("keyspace").values().stream()
                .mapToLong(line -> Long.parseLong(line.replaceFirst("keys=(\\d+).*", "$1")))
                .sum();
        if (keys != expected) {
            throw new MeasurementException("%s has %d keys, expected %d".formatted(server.name(), keys, expected));
        }
    }
}
