package io.synap.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.report.BenchScenarioResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GaugeDriftTest {
    private static final int SAMPLES = 30;
    private static final int SEEDS = 500;

    @Test
    void steadyHeapGrowthIsDetectedAsALeakDespiteNoiseAndSpikes() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            assertThat(grows(LeakGauge.HEAP, i -> 30 + 0.2 * i + 0.2 * random.nextGaussian() + (i % 11 == 3 ? 40 : 0)))
                    .as("seed %d", seed)
                    .isTrue();
        }
    }

    @Test
    void fileCountGrowingWithEverySampleIsReportedAsALeak() {
        assertThat(grows(LeakGauge.FILES, i -> 80 + i)).isTrue();
    }

    @Test
    void flatHeapUsageWithNoiseAndSpikesIsNotReportedAsALeak() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            assertThat(grows(LeakGauge.HEAP, _ -> 30 + random.nextGaussian() + (random.nextInt(10) == 0 ? 40 : 0)))
                    .as("seed %d", seed)
                    .isFalse();
        }
    }

    @Test
    void slightHeapGrowthAmidLargeOscillationsIsNotReportedAsALeak() {
        assertThat(grows(LeakGauge.HEAP, i -> 30 + 0.2 * i + 9 * Math.sin(2.0 * i)))
                .isFalse();
    }

    @Test
    void singleJumpInResidentMemoryIsNotALeak() {
        for (int at = 0; at < SAMPLES; at++) {
            int step = at;
            assertThat(grows(LeakGauge.RESIDENT, i -> i < step ? 300 : 400))
                    .as("step at %d", at)
                    .isFalse();
        }
    }

    @Test
    void sawtoothDiskUsageFromWalTruncationIsNotALeak() {
        assertThat(grows(LeakGauge.DISK, i -> 50 + 20 * (i % 7))).isFalse();
    }

    @Test
    void heapGrowthFromRaftLogCacheIsToleratedOnlyInACluster() {
        List<Double> filling =
                IntStream.range(0, SAMPLES).mapToObj(i -> 30 + 0.5 * i).toList();
        GaugeDrift drift = GaugeDrift.of(LeakGauge.HEAP, filling).orElseThrow();

        assertThat(drift.indicatesLeak(true)).isFalse();
        assertThat(drift.indicatesLeak(false)).isTrue();
    }

    @Test
    void tooFewSamplesYieldNoDriftEstimate() {
        assertThat(GaugeDrift.of(LeakGauge.HEAP, List.of(10.0, 20.0, 30.0))).isEmpty();
    }

    @Test
    void heapLeakFailsTheSoakTestEvenIfAServerRestartLaterFreesTheMemory() {
        GaugeDriftTracker driftTracker = new GaugeDriftTracker();
        for (int i = 0; i < 2 * SAMPLES; i++) {
            Optional<String> process = Optional.of(i < SAMPLES ? "first" : "second");
            driftTracker.add(new GaugeDriftTracker.Sample(
                    i, "n0", process, Map.of(LeakGauge.HEAP, i < SAMPLES ? 30.0 + i : 30)));
        }
        SoakPlan plan =
                new SoakPlan(Duration.ofHours(1), Duration.ZERO, 1, 100, Optional.empty(), true, false, false, 1);
        SoakContext run = new SoakContext(
                plan, List.of(), new SoakOutageWindows(), new SoakFindings(_ -> {}), new SoakLatencyRecorder());

        List<BenchScenarioResult> rows =
                new SoakVerdict(run, driftTracker, stretch -> List.of("Leaked in " + stretch)).rows();

        assertThat(rows.getLast())
                .isEqualTo(new BenchScenarioResult.Failed(
                        "soak", "heap after GC of first keeps growing: 34.0, 44.0, 54.0 MiB [Leaked in first]"));
    }

    private static boolean grows(LeakGauge gauge, IntToDoubleFunction sample) {
        List<Double> samples =
                IntStream.range(0, SAMPLES).mapToDouble(sample).boxed().toList();
        return GaugeDrift.of(gauge, samples).orElseThrow().indicatesLeak(false);
    }
}
