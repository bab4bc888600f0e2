package io.synap.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BenchSamplesTest {
    @Test
    void medianIsComputedForOddAndEvenSampleCounts() {
        assertThat(BenchSamples.of(9, 1, 5).median()).hasValue(5);
        assertThat(BenchSamples.of(9, 1, 5, 6).median()).hasValue(5.5);
        assertThat(BenchSamples.NONE.median()).isEmpty();
    }

    @Test
    void quantilesAreComputedByTheNearestRankMethod() {
        BenchSamples benchSamples = BenchSamples.of(4, 3, 2, 1);
        assertThat(benchSamples.quantile(0.5)).hasValue(2);
        assertThat(benchSamples.quantile(0.51)).hasValue(3);
        assertThat(benchSamples.quantile(1)).hasValue(4);
        assertThat(BenchSamples.NONE.quantile(0.99)).isEmpty();
    }

    @Test
    void performanceTargetIsAMinimumForThroughputAndAMaximumForCost() {
        BenchmarkMetric fast = ExampleResults.figure(
                "a.throughput",
                MetricDirection.HIGHER,
                new PerformanceTarget.Ratio(2),
                BenchSamples.of(1, 40, 50),
                BenchSamples.of(20));
        assertThat(fast.ratio()).hasValue(2);
        assertThat(fast.mark()).isEqualTo(BenchmarkMetric.Mark.PASS);

        BenchmarkMetric dear = ExampleResults.figure(
                "a.cpu",
                MetricDirection.LOWER,
                new PerformanceTarget.Ratio(0.6),
                BenchSamples.of(0.7),
                BenchSamples.of(1));
        assertThat(dear.mark()).isEqualTo(BenchmarkMetric.Mark.MISS);

        BenchmarkMetric alone = ExampleResults.figure(
                "a.cpu",
                MetricDirection.LOWER,
                new PerformanceTarget.Ratio(0.6),
                BenchSamples.of(0.7),
                BenchSamples.NONE);
        assertThat(alone.ratio()).isEmpty();
        assertThat(alone.mark()).isEqualTo(BenchmarkMetric.Mark.NOT_JUDGED);

        BenchmarkMetric start = ExampleResults.figure(
                "start",
                MetricDirection.LOWER,
                new PerformanceTarget.Own(1500),
                BenchSamples.of(1500),
                BenchSamples.NONE);
        assertThat(start.mark()).isEqualTo(BenchmarkMetric.Mark.PASS);
    }
}
