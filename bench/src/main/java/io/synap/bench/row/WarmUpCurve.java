package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.report.BenchSamples;
import io.synap.bench.report.LineChartData;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The throughput of a fresh server over time. Confined to the measuring thread. */
final class WarmUpCurve {
    /** The fraction of the steady throughput at which the server counts as warm. */
    private static final double WARM_FRACTION = 0.8;

    private static final Duration WINDOW = Duration.ofMillis(4_500);
    private static final int EARLY_SECONDS = 30;
    private static final int STEADY_WINDOWS = 5;

    /** Runs the load for a time, and returns its operations per second. */
    interface Load {
        double run(Duration window) throws IOException, InterruptedException;
    }

    /** One point per window, placed at the window's end time. */
    private final List<LineChartData.Point> points = new ArrayList<>();

    void record(Duration duration, Load load) throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (System.nanoTime() - start < duration.toNanos()) {
            double rate = load.run(WINDOW);
            points.add(new LineChartData.Point((System.nanoTime() - start) / 1e9, rate));
        }
    }

    /** Reports the warm-up metrics and chart, if a curve was recorded. */
    void report(BenchmarkEnvironment env, String id, double measuredRate) {
        if (points.isEmpty()) {
            return;
        }
        // The steady throughput is the higher of the benchmark's result and the median of the last windows. The result
        // can be lower, because the compared servers are running by then.
        BenchSamples last = new BenchSamples(points.reversed().stream()
                .limit(STEADY_WINDOWS)
                .map(LineChartData.Point::y)
                .toList());
        double steady = Math.max(measuredRate, last.median().orElseThrow());
        points.reversed().stream()
                .filter(point -> point.x() <= EARLY_SECONDS)
                .findFirst()
                .ifPresent(point -> env.synapMetric(id + ".early", "warm-up: throughput at 30 s", "% of steady")
                        .higherIsBetter()
                        .unguarded()
                        .add(100 * point.y() / steady));
        points.stream()
                .filter(point -> point.y() >= WARM_FRACTION * steady)
                .findFirst()
                .ifPresent(point -> env.synapMetric(id + ".time", "warm-up: time to 80 % of steady throughput", "s")
                        .unguarded()
                        .add(Math.ceil(point.x())));
        env.addChart(new LineChartData(
                id,
                "Warm-up",
                new LineChartData.Axis("time under load", "s", /* logarithmic= */ false),
                new LineChartData.Axis("throughput", "op/s", /* logarithmic= */ false),
                List.of(new LineChartData.Line(env.synap().name(), points))));
    }
}
