package io.synap.bench.soak;

import io.synap.bench.report.LineChartData;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Collects the gauge samples of a soak test, and computes each gauge's drift: its growth over time, which can indicate
 * a leak. Confined to the measuring thread.
 */
final class GaugeDriftTracker {
    /**
     * The gauge values of a node, or of the clients, at one moment.
     *
     * @param line the chart series: a node name, or the clients
     * @param stretch the period within which samples are comparable, such as one process in one role; empty to
     *     exclude the sample from leak detection
     */
    record Sample(double minutes, String line, Optional<String> stretch, Map<LeakGauge, Double> values) {}

    /** The drift of one gauge in one period. */
    record PeriodDrift(String stretch, GaugeDrift drift) {}

    private final List<Sample> samples = new ArrayList<>();

    void add(Sample sample) {
        samples.add(sample);
    }

    /** Returns the gauge's drift in each period that has enough samples. */
    List<PeriodDrift> drifts(LeakGauge gauge) {
        Map<String, List<Double>> samplesByPeriod = new LinkedHashMap<>();
        for (Sample sample : samples) {
            Double value = sample.values().get(gauge);
            if (value != null && sample.stretch().isPresent()) {
                samplesByPeriod
                        .computeIfAbsent(sample.stretch().get(), _ -> new ArrayList<>())
                        .add(value);
            }
        }
        List<PeriodDrift> drifts = new ArrayList<>();
        samplesByPeriod.forEach((stretch, values) ->
                GaugeDrift.of(gauge, values).ifPresent(drift -> drifts.add(new PeriodDrift(stretch, drift))));
        return drifts;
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
                new LineChartData.Axis(gauge.title(), gauge.unit(), /* logarithmic= */ false),
                lines.entrySet().stream()
                        .map(line -> new LineChartData.Line(line.getKey(), line.getValue()))
                        .toList());
    }
}
