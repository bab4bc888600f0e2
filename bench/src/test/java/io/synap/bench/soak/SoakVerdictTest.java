package io.synap.bench.soak;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.synap.bench.soak.SoakFindings.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class SoakVerdictTest {
    private final SoakPlan plan =
            new SoakPlan(Duration.ofHours(1), Duration.ZERO, 3, 160, Optional.empty(), true, false, false, 1);
    private final SoakContext run = new SoakContext(
            plan, List.of(), new SoakOutageWindows(), new SoakFindings(_ -> {}), new SoakLatencyRecorder());

    @Test
    void soakRunFailsIfTwoPercentOfAWorkloadsOperationsAreOverASecondLate() {
        samples(GaugeDrift.SAMPLES_MIN);
        steps("keys", 98, 20, false);
        steps("keys", 2, 1_100, false);
        steps("queue", 100, 900, false);

        assertThat(faults()).singleElement().asString().startsWith("keys: the servers do not keep up");
    }

    @Test
    void slowOperationsAreToleratedDuringWarmUpAroundServerKillsOrWhenRare() {
        steps("keys", 100, 1_900, false);
        samples(GaugeDrift.SAMPLES_MIN);
        steps("keys", 100, 1_900, true);
        steps("keys", 199, 20, false);
        steps("keys", 1, 1_900, false);

        assertThat(faults()).isEmpty();
    }

    @Test
    void slowOperationsDoNotFailARunWithTooFewMetricSamples() {
        samples(GaugeDrift.SAMPLES_MIN - 1);
        steps("keys", 100, 1_900, false);

        assertThat(faults()).isEmpty();
    }

    @Test
    void operationsSkippedAfterAStallAreRecordedInTheLatencyHistogram() {
        samples(1);
        CountDownLatch end = new CountDownLatch(1);
        Duration stall = Duration.ofMillis(2_200);
        SoakLoad stallsOnce = () -> {
            if (run.findings().count(Kind.STEP) == 0) {
                long began = System.nanoTime();
                await().atMost(Duration.ofMinutes(1)).until(() -> System.nanoTime() - began > stall.toNanos());
            } else {
                end.countDown();
            }
        };

        new FixedRateLoadRunner("keys", 100, true, stallsOnce).run(run, end);

        assertThat(run.findings().count(Kind.SKIPPED)).isPositive();
        long recorded = requireNonNull(run.latencies().byWorkload().get("keys")).getTotalCount();
        assertThat(recorded).isEqualTo(2 + run.findings().count(Kind.SKIPPED));
    }

    private void samples(int count) {
        for (int i = 0; i < count; i++) {
            run.latencies().resume(true);
        }
    }

    private void steps(String family, int count, long millis, boolean aroundKill) {
        long due = System.nanoTime();
        for (int i = 0; i < count; i++) {
            run.latencies().record(family, due, due + millis * 1_000_000, aroundKill);
        }
    }

    private List<String> faults() {
        var _ = new SoakVerdict(run, new GaugeDriftTracker(), _ -> List.of()).rows();
        return run.findings().faults();
    }
}
