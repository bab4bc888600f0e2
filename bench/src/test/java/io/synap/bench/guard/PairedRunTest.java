package io.synap.bench.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.synap.bench.system.ThreadCpuSampler;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

/** Two simulated servers on a machine whose speed changes, with a simulated clock. */
class PairedRunTest {
    private static final long SEED = 7;
    private static final long SLICE_NANOS = 5_000_000;

    private final SplittableRandom random = new SplittableRandom(SEED);
    private long now;
    private double machine = 1;

    @Test
    void comparingEquallyFastServersReportsNoRegressionDespiteMeasurementNoise() throws Exception {
        for (int i = 0; i < 100; i++) {
            PairedRun.Result result = compare(server(1, 0, 0));
            assertThat(List.of(result.cpu().severity(), result.time().severity()))
                    .as("seed %d", SEED)
                    .containsOnly(RegressionSeverity.FINE);
        }
    }

    @Test
    void thirtyPercentMoreCpuThanBaselineIsRatedAFailingRegression() throws Exception {
        CostRatioEstimate cpu = compare(server(1.3, 0, 0)).cpu();

        assertThat(cpu.factor()).as("seed %d", SEED).isCloseTo(1.3, within(0.05));
        assertThat(cpu.severity()).isEqualTo(RegressionSeverity.FAILURE);
    }

    @Test
    void serverThatWaitsIdlyIsRatedSlowerInWallTimeButNotInCpuTime() throws Exception {
        PairedRun.Result result = compare(server(1, SLICE_NANOS * 4, 0));

        assertThat(result.cpu().severity()).as("seed %d", SEED).isEqualTo(RegressionSeverity.FINE);
        assertThat(result.time().severity()).isEqualTo(RegressionSeverity.CRITICAL);
    }

    @Test
    void lateJitCompilationIsNotMistakenForARegression() throws Exception {
        long compiledAt = MeasurementDurations.SHORT
                .warmUpMax()
                .minus(MeasurementDurations.SHORT.window())
                .toNanos();

        assertThat(compare(server(1, 0, compiledAt)).cpu().isSuspect())
                .as("seed %d", SEED)
                .isFalse();
    }

    @Test
    void confidenceIntervalOfTheMedianUsesTheRanksOfTheStatisticalSignTest() {
        double[] ranks = DoubleStream.iterate(100, rank -> rank - 1).limit(100).toArray();

        assertThat(CostRatioEstimate.of(ranks)).isEqualTo(new CostRatioEstimate(50.5, 40, 61, 100));
        assertThat(CostRatioEstimate.of(2)).isEqualTo(new CostRatioEstimate(2, 2, 2, 1));
    }

    private PairedRun.Result compare(PairedRun.Side second) throws IOException, InterruptedException {
        return new PairedRun(server(1, 0, 0), second, () -> now).compare(MeasurementDurations.SHORT);
    }

    private PairedRun.Side server(double factor, long waitNanos, long compiledAt) {
        long[] cpu = new long[2];
        FixedWorkLoadGenerator.Slice slice = () -> {
            machine = Math.clamp(machine * random.nextDouble(0.9, 1.11), 1, 3);
            double disturbance = random.nextInt(10) == 0 ? 3 : random.nextDouble(0.9, 1.1);
            boolean compiling = now < compiledAt;
            long nanos = (long) (SLICE_NANOS * factor * machine * disturbance * (compiling ? 2 : 1));
            cpu[0] += nanos;
            cpu[1] += compiling ? nanos : 0;
            now += nanos + waitNanos;
            return 1_000;
        };
        return new PairedRun.Side(slice, () -> new ThreadCpuSampler.Reading(cpu[0], cpu[1]));
    }
}
