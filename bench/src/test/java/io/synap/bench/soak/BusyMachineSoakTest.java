package io.synap.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the verdict for a one-hour soak run on three nodes with a kill every three minutes. */
class BusyMachineSoakTest {
    @Test
    void growthOfAnyMetricFailsTheRunButLatencyMayGrowOnABusyMachine() {
        for (LeakGauge gauge : LeakGauge.values()) {
            assertThat(faultsWithGrowing(gauge, false))
                    .singleElement()
                    .asString()
                    .startsWith(gauge.title() + " of n0");
            assertThat(faultsWithGrowing(gauge, true)).hasSize(gauge.isLatency() ? 0 : 1);
        }
    }

    @Test
    void longRunFailsIfItHasTooFewSamplesForLeakDetection() {
        assertThat(faults(hour(true), new GaugeDriftTracker()))
                .singleElement()
                .asString()
                .startsWith("not judged");
    }

    @Test
    void runFailsIfMostScheduledOperationsWereSkipped() {
        SoakContext run = hour(true);
        run.findings().add(Kind.STEP, 10);
        run.findings().add(Kind.SKIPPED, 11);

        assertThat(faults(run, new GaugeDriftTracker())).anyMatch(fault -> fault.contains("most steps were skipped"));
    }

    @Test
    void failedOperationsAreToleratedOnlyIfTheyAreRareAndTheMachineIsBusy() {
        assertThat(faultsWithFailures(4, true)).isEmpty();
        assertThat(faultsWithFailures(5, true)).containsExactly("keys: 5 steps failed without a kill");
        assertThat(faultsWithFailures(1, false)).hasSize(1);
    }

    @Test
    void leaderIsKilledOnlyInSecondHalfOfRun() {
        SoakPlan plan = hour(true).plan();

        assertThat(IntStream.range(0, plan.killTimes().size())
                        .filter(plan::killsLeader)
                        .mapToObj(index -> plan.killTimes().get(index).toMinutes()))
                .containsExactly(30L, 36L, 42L, 48L, 54L);
    }

    @Test
    void dataDirectoryUsageIsReportedPerFileType(@TempDir Path folder) throws IOException {
        for (String name : List.of(
                "log-1.segment", "log-2.segment", "snapshot-1.snapshot", "history/a", "consensus/g/log_1", "LOCK")) {
            Files.createDirectories(folder.resolve(name).getParent());
            Files.write(folder.resolve(name), new byte[1 << 18]);
        }

        assertThat(DataFolderUsage.of(folder))
                .isEqualTo(Map.of(
                        LeakGauge.DISK,
                        1.5,
                        LeakGauge.DISK_FILES,
                        6.0,
                        LeakGauge.WAL,
                        0.5,
                        LeakGauge.WAL_FILES,
                        2.0,
                        LeakGauge.SNAPSHOTS,
                        0.25,
                        LeakGauge.SNAPSHOT_FILES,
                        1.0,
                        LeakGauge.HISTORY,
                        0.25,
                        LeakGauge.HISTORY_FILES,
                        1.0,
                        LeakGauge.RAFT,
                        0.25,
                        LeakGauge.RAFT_FILES,
                        1.0));
    }

    private static List<String> faultsWithGrowing(LeakGauge growing, boolean busy) {
        GaugeDriftTracker driftTracker = new GaugeDriftTracker();
        for (int minute = 10; minute < 60; minute++) {
            Map<LeakGauge, Double> values = new EnumMap<>(LeakGauge.class);
            for (LeakGauge gauge : LeakGauge.values()) {
                values.put(gauge, gauge == growing ? 10.0 * (minute - 9) : 100);
            }
            driftTracker.add(new GaugeDriftTracker.Sample(minute, "n0", Optional.of("n0"), values));
        }
        return faults(hour(busy), driftTracker);
    }

    /** The failures are followed by a hundred steps that succeed. */
    private static List<String> faultsWithFailures(int failures, boolean busy) {
        SoakContext run = hour(busy);
        CountDownLatch end = new CountDownLatch(failures + 100);
        AtomicInteger steps = new AtomicInteger();
        new FixedRateLoadRunner("keys", 10_000, false, () -> {
                    end.countDown();
                    if (steps.incrementAndGet() <= failures) {
                        throw new IOException("no leader");
                    }
                })
                .run(run, end);
        return run.findings().faults();
    }

    private static List<String> faults(SoakContext run, GaugeDriftTracker driftTracker) {
        var _ = new SoakVerdict(run, driftTracker, _ -> List.of()).rows();
        return run.findings().faults();
    }

    private static SoakContext hour(boolean busy) {
        SoakPlan plan = new SoakPlan(
                Duration.ofHours(1),
                Duration.ofMinutes(10),
                3,
                20,
                Optional.of(Duration.ofMinutes(3)),
                true,
                false,
                busy,
                1);
        return new SoakContext(
                plan, List.of(), new SoakOutageWindows(), new SoakFindings(_ -> {}), new SoakLatencyRecorder());
    }
}
