package io.synap.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SampleSeriesTest {
    @Test
    void medianIsTheMiddleOrTheMeanOfTheTwoInTheMiddle() {
        assertThat(SampleSeries.of(9, 1, 5).median()).hasValue(5);
        assertThat(SampleSeries.of(9, 1, 5, 6).median()).hasValue(5.5);
        assertThat(SampleSeries.NONE.median()).isEmpty();
    }

    @Test
    void quantilesAreNearestRanks() {
        SampleSeries series = SampleSeries.of(4, 3, 2, 1);
        assertThat(series.quantile(0.5)).hasValue(2);
        assertThat(series.quantile(0.51)).hasValue(3);
        assertThat(series.quantile(1)).hasValue(4);
        assertThat(SampleSeries.NONE.quantile(0.99)).isEmpty();
    }

    @Test
    void ratioIsOfMediansAndJudgedByDirection() {
        BenchmarkMetric fast = ExampleResults.figure(
                "a.throughput",
                MetricDirection.HIGHER,
                new PerformanceTarget.Ratio(2),
                SampleSeries.of(1, 40, 50),
                SampleSeries.of(20));
        assertThat(fast.ratio()).hasValue(2);
        assertThat(fast.mark()).isEqualTo(BenchmarkMetric.Mark.PASS);

        BenchmarkMetric dear = ExampleResults.figure(
                "a.cpu",
                MetricDirection.LOWER,
                new PerformanceTarget.Ratio(0.6),
                SampleSeries.of(0.7),
                SampleSeries.of(1));
        assertThat(dear.mark()).isEqualTo(BenchmarkMetric.Mark.MISS);

        BenchmarkMetric alone = ExampleResults.figure(
                "a.cpu",
                MetricDirection.LOWER,
                new PerformanceTarget.Ratio(0.6),
                SampleSeries.of(0.7),
                SampleSeries.NONE);
        assertThat(alone.ratio()).isEmpty();
        assertThat(alone.mark()).isEqualTo(BenchmarkMetric.Mark.NOT_JUDGED);

        BenchmarkMetric start = ExampleResults.figure(
                "start",
                MetricDirection.LOWER,
                new PerformanceTarget.Own(1500),
                SampleSeries.of(1500),
                SampleSeries.NONE);
        assertThat(start.mark()).isEqualTo(BenchmarkMetric.Mark.PASS);
    }
}
