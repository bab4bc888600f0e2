package io.synap.bench.row;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.load.OpenLoopGenerator;
import java.time.Duration;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class MaxRateSearchTest {
    private static final double PLENTY = Double.MAX_VALUE;

    /**
     * Runs the search with a simulated server and load generator that saturate at the given rates. Each step has one
     * long pause.
     */
    private static MaxRateSearch climb(double serverRate, double generatorRate) {
        MaxRateSearch rateSearch = new MaxRateSearch(10_000);
        while (!rateSearch.isDone()) {
            long late = rateSearch.rate() > generatorRate ? 40 : 0;
            long waiting = rateSearch.rate() > serverRate ? 50 : 1;
            rateSearch.record(new OpenLoopGenerator.Outcome(nanos(late + waiting), nanos(late), 1, rateSearch.rate()));
        }
        return rateSearch;
    }

    private static Histogram nanos(long millis) {
        Histogram histogram = new Histogram(3);
        histogram.recordValueWithCount(Duration.ofMillis(millis).toNanos(), 90);
        histogram.recordValueWithCount(Duration.ofMillis(200).toNanos(), 10);
        return histogram;
    }

    @Test
    void findsMaxServerRateWithinNinePercent() {
        for (double rate : new double[] {10_000, 79_000, 81_000, 700_000}) {
            MaxRateSearch rateSearch = climb(rate, PLENTY);
            assertThat(rateSearch.sustained()).isBetween(rate / 1.091, rate);
            assertThat(rateSearch.limit()).isEqualTo(MaxRateSearch.Limit.SERVER);
        }
    }

    @Test
    void distinguishesGeneratorBottleneckFromServerBottleneck() {
        assertThat(climb(150_000, 100_000).limit()).isEqualTo(MaxRateSearch.Limit.GENERATOR);
        assertThat(climb(100_000, 150_000).limit()).isEqualTo(MaxRateSearch.Limit.SERVER);
    }

    @Test
    void searchTerminatesWhenServerSustainsNoneOrAllOfTheTriedRates() {
        assertThat(climb(9_000, PLENTY).sustained()).isZero();
        assertThat(climb(PLENTY, PLENTY).limit()).isEqualTo(MaxRateSearch.Limit.NONE);
    }
}
