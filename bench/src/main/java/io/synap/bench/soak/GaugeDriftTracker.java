package io.synap.bench.soak;

import io.synap.bench.report.LineChartData;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The samples of a run, and their drift. Confined to the measuring thread. */
final class GaugeDriftTracker {
    /**
     * The gauges of a node, or of the clients, at one moment.
     *
     * @param line the node, or the clients
     * @param stretch samples are compared only within one process in one role; empty if this one is not judged
     */
    record Sample(double minutes, String line, Optional<String> stretch, Map<LeakGauge, Double> values) {}

    /** The drift of one gauge in one stretch. */
    record PeriodDrift(String stretch, GaugeDrift drift) {}

    private final List<Sample> samples = new ArrayList<>();

    void add(Sample sample) {
        samples.add(sample);
    }

    /** One for each stretch that has enough samples. */
    List<PeriodDrift> judge(LeakGauge gauge) {
        Map<String, List<Double>> stretches = new LinkedHashMap<>();
        for (Sample sample : samples) {
            Double value = sample.values().get(gauge);
            if (value != null && sample.stretch().isPresent()) {
                stretches
                        .computeIfAbsent(sample.stretch().get(), _ -> new ArrayList<>())
                        .add(value);
            }
        }
        List<PeriodDrift> judged = new ArrayList<>();
        stretches.forEach((stretch, values) ->
                GaugeDrift.of(gauge, values).ifPresent(drift -> judged.add(new PeriodDrift(stretch, drift))));
        return judged;
    }

    LineChartData curve(LeakGauge gauge) {
        Map<String, List<LineChartData.Point>> lines = new LinkedHashMap<>();
        for (Sample sample : samples) {
            Double value = sample.values().get(gauge);
            if (value != null) {
                lines.computeIfAbsent(sample.line(), _ -> new ArrayList<>())
                        .add(new LineChartData.Point(sample.minutes(), value));
            }
        }
        return new LineChartData(
                "soak." + gauge.id(),
                gauge.title() + " over time",
                LineChartData.TIME,
                new LineChartData.Axis(gauge.title(), gauge.unit(), false),
                lines.entrySet().stream()
                        .map(line -> new LineChartData.Line(line.getKey(), line.getValue()))
                        .toList());
    }
}
