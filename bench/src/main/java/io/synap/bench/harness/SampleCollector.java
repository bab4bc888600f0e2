package io.synap.bench.harness;

import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.report.PerformanceTarget;
import io.synap.bench.report.SampleSeries;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.RedisLauncher;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.MeasurementException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the samples of a row's metrics for each server, round by round. Confined to the measuring thread. */
public final class SampleCollector {
    private final Map<String, Map<String, List<Double>>> byContestant = new LinkedHashMap<>();

    public void add(String contestant, String id, double value) {
        byContestant
                .computeIfAbsent(contestant, _ -> new HashMap<>())
                .computeIfAbsent(id, _ -> new ArrayList<>())
                .add(value);
    }

    /** A metric compared with Redis and checked by the regression guard. */
    public BenchmarkMetric figure(String id, String title, String unit, MetricDirection better) {
        return new BenchmarkMetric(
                id,
                title,
                unit,
                better,
                PerformanceTargets.of(id),
                true,
                ours(id),
                "Redis",
                series(RedisLauncher.NAME, id));
    }

    /** A metric compared with Redis that varies too much for the guard. */
    public BenchmarkMetric unguarded(String id, String title, String unit, MetricDirection better) {
        return new BenchmarkMetric(
                id,
                title,
                unit,
                better,
                PerformanceTargets.of(id),
                false,
                ours(id),
                "Redis",
                series(RedisLauncher.NAME, id));
    }

    /**
     * Repeats each metric that is compared with Redis for the other servers that have samples of it. Their ids contain
     * the server's name before the last part: {@code p64.set.p64.valkey.throughput}.
     */
    public List<BenchmarkMetric> forEachPeer(List<BenchmarkMetric> figures) {
        List<BenchmarkMetric> all = new ArrayList<>();
        for (BenchmarkMetric figure : figures) {
            List<BenchmarkMetric> others = byContestant.keySet().stream()
                    .filter(peer -> figure.peer().equals("Redis")
                            && !peer.equals(SynapLauncher.NAME)
                            && !peer.equals(RedisLauncher.NAME))
                    .filter(peer -> !series(peer, figure.id()).samples().isEmpty())
                    .map(peer -> beside(figure, peer))
                    .toList();
            if (others.isEmpty() || !figure.theirs().samples().isEmpty()) {
                all.add(figure);
            }
            all.addAll(others);
        }
        return all;
    }

    private BenchmarkMetric beside(BenchmarkMetric figure, String peer) {
        String id = insert(peer, figure.id());
        PerformanceTarget target = isValkey(peer) ? figure.target() : PerformanceTargets.of(id);
        return new BenchmarkMetric(
                id,
                figure.title(),
                figure.unit(),
                figure.better(),
                target,
                figure.guarded(),
                figure.ours(),
                BenchServerProvider.title(peer),
                series(peer, figure.id()));
    }

    /** The targets beside Redis also apply beside Valkey. */
    private static boolean isValkey(String peer) {
        return BenchmarkTarget.id(peer).startsWith("valkey");
    }

    /** A metric of Synap only. */
    public BenchmarkMetric own(String id, String title, String unit, MetricDirection better) {
        return new BenchmarkMetric(
                id, title, unit, better, PerformanceTargets.of(id), true, ours(id), "", SampleSeries.NONE);
    }

    /** A metric of Synap only that varies too much for the guard. */
    public BenchmarkMetric ownUnguarded(String id, String title, String unit, MetricDirection better) {
        return new BenchmarkMetric(
                id, title, unit, better, PerformanceTargets.of(id), false, ours(id), "", SampleSeries.NONE);
    }

    /**
     * One metric for each of the other servers, checked by the guard. The server's name is inserted before the last
     * part of the id: {@code queue.everysec.rabbitmq-quorum.throughput}. The samples have the id without it. If there
     * are no other servers, the result is one metric of Synap.
     */
    public List<BenchmarkMetric> beside(
            List<String> peers, String id, String title, String unit, MetricDirection better) {
        List<BenchmarkMetric> figures = new ArrayList<>();
        for (String peer : peers) {
            if (!series(peer, id).samples().isEmpty()) {
                String full = insert(peer, id);
                PerformanceTarget target =
                        PerformanceTargets.of(isValkey(peer) ? full.replace(".valkey", ".redis") : full);
                figures.add(
                        new BenchmarkMetric(full, title, unit, better, target, true, ours(id), peer, series(peer, id)));
            }
        }
        return figures.isEmpty() ? List.of(own(id, title, unit, better)) : figures;
    }

    /** The median of samples that must exist. */
    public double median(String contestant, String id) {
        return series(contestant, id)
                .median()
                .orElseThrow(() -> new MeasurementException("no sample of " + id + " for " + contestant));
    }

    private static String insert(String peer, String id) {
        int last = id.lastIndexOf('.');
        return id.substring(0, last) + '.' + BenchmarkTarget.id(peer) + id.substring(last);
    }

    private SampleSeries ours(String id) {
        return series(SynapLauncher.NAME, id);
    }

    private SampleSeries series(String contestant, String id) {
        return new SampleSeries(byContestant.getOrDefault(contestant, Map.of()).getOrDefault(id, List.of()));
    }
}
