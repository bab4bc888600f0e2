package io.synap.bench.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.bench.system.MachineInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RegressionVerdictTest {
    private static final MachineInfo MACHINE =
            new MachineInfo("CPU", 2, "Linux", "25", "Redis 7", "ext4", "2026-01-02");
    private static final Map<String, String> VERSIONS = Map.of("redis", "Redis 7");
    private static final RegressionTrialResult BROKEN =
            new RegressionTrialResult.Failed(true, "error reply: <b>`@all`</b>\nmore");

    @Test
    void workloadWithoutRegressionNeedsOnlyOneRun() {
        assertThat(verdict(RegressionSeverity.CRITICAL).isUndecided()).isTrue();
        assertThat(afterCpu(1.05).isUndecided()).isFalse();
    }

    @Test
    void slowdownRelativeToRedisIsAtMostAWarningForHttpWebSocketAndLogWorkloads() {
        RegressionVerdict.Rules brief =
                new RegressionVerdict.Rules(3, RegressionSeverity.CRITICAL, RegressionSeverity.WARNING);
        RegressionVerdict.Rules full =
                new RegressionVerdict.Rules(3, RegressionSeverity.CRITICAL, RegressionSeverity.CRITICAL);

        for (RegressionWorkload family : RegressionWorkload.ALL) {
            boolean isAnother = List.of("http", "ws", "logs").contains(family.name());
            assertThat(family.rules(brief))
                    .isEqualTo(
                            isAnother
                                    ? new RegressionVerdict.Rules(
                                            3, RegressionSeverity.CRITICAL, RegressionSeverity.FINE)
                                    : brief);
            assertThat(family.rules(full)).isEqualTo(isAnother ? brief : full);
        }
    }

    @Test
    void severityIsDecidedByTwoOfThreeRuns() {
        assertThat(afterCpu(1.9).isUndecided()).isTrue();
        assertThat(afterCpu(1.9, 1.0).isUndecided()).isTrue();
        assertThat(afterCpu(1.9, 1.0, 1.0).severity()).isEqualTo(RegressionSeverity.FINE);
        assertThat(afterCpu(1.3, 1.3).isUndecided()).isFalse();
        assertThat(afterCpu(1.3, 1.3).severity()).isEqualTo(RegressionSeverity.FAILURE);
        assertThat(afterCpu(1.15).isUndecided()).isTrue();
        assertThat(afterCpu(1.15, 1.3, 1.6).severity()).isEqualTo(RegressionSeverity.FAILURE);
        assertThat(afterCpu(1.22, 1.3, 1.1).severity()).isEqualTo(RegressionSeverity.WARNING);
        assertThat(afterCpu(1.5, 1.6).severity()).isEqualTo(RegressionSeverity.CRITICAL);
    }

    @Test
    void cpuSlowdownInOneRunAndWallTimeSlowdownInAnotherAreNotARegression() {
        assertThat(verdict(RegressionSeverity.FINE, run(1.4, 1, 1), run(1, 1.4, 1), run(1, 1, 1))
                        .severity())
                .isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void slowdownWithWideConfidenceIntervalIsNotARegression() {
        assertThat(new CostRatioEstimate(1.4, 1.05, 1.9, 20).severity()).isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void severityOfSlowdownVersusStoredBaselineIsCappedAtConfiguredMaximum() {
        RegressionTrialResult drifted = run(1, 1, 1.3);

        assertThat(verdict(RegressionSeverity.WARNING, drifted).isUndecided()).isFalse();
        assertThat(verdict(RegressionSeverity.WARNING, drifted).severity()).isEqualTo(RegressionSeverity.WARNING);
        assertThat(verdict(RegressionSeverity.CRITICAL, drifted).isUndecided()).isTrue();
        assertThat(verdict(RegressionSeverity.CRITICAL, drifted, drifted).severity())
                .isEqualTo(RegressionSeverity.FAILURE);
        assertThat(verdict(RegressionSeverity.FINE, drifted).severity()).isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void exitCodeDistinguishesABrokenNewBuildFromABrokenBaselineBuild() {
        RegressionTrialResult other = new RegressionTrialResult.Failed(false, "unknown command");
        RegressionTrialResult fine = run(1, 1, 1);

        assertThat(report(verdict(RegressionSeverity.FINE, BROKEN, BROKEN)).exitCode())
                .isEqualTo(3);
        assertThat(report(verdict(RegressionSeverity.FINE, BROKEN, fine, fine)).exitCode())
                .isZero();
        assertThat(report(verdict(RegressionSeverity.FINE, other, other, other)).exitCode())
                .isEqualTo(RegressionReport.NOT_COMPARED);
    }

    @Test
    void tableMarkdownAndJsonReportsShowTheVerdict() throws IOException {
        RegressionReport report = report(afterCpu(1.3).withRun(BROKEN).withRun(run(1.3, 1, 1)));

        assertThat(report.table()).contains("1.30 (1.25-1.35), 1.30 (1.25-1.35)", "short suite: FAILURE");
        assertThat(report.markdown())
                .contains("| FAILURE |", "- `kv: this build failed: error reply: <b>'@all'</b> more`\n");
        JsonNode json = new ObjectMapper().readTree(report.json());
        assertThat(json.path("severity").asText()).isEqualTo("failure");
        assertThat(json.at("/families/0/runs/2/cpu/factor").asDouble()).isEqualTo(1.3);
    }

    @Test
    void baselineFileStoresMedianCpuRatiosPerSuiteAndCompetitorVersion(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("baseline.json");
        RegressionVerdict three = verdict(RegressionSeverity.FINE, run(1, 1, 0.4), run(1, 1, 0.9), run(1, 1, 0.5));
        CpuRatioBaseline.read(file, "short").update(List.of(three), MACHINE, VERSIONS);
        CpuRatioBaseline.read(file, "full").update(List.of(afterCpu(1)), MACHINE, VERSIONS);

        CpuRatioBaseline stored = CpuRatioBaseline.read(file, "short");
        assertThat(stored.machine()).contains(CpuRatioBaseline.machineType(MACHINE));
        assertThat(stored.ratios("kv", VERSIONS)).isEqualTo(Map.of("redis", 0.5));
        assertThat(stored.ratios("kv", Map.of("redis", "Redis 8"))).isEmpty();

        Files.writeString(file, "{");
        assertThatThrownBy(() -> CpuRatioBaseline.read(file, "short")).hasMessageContaining("is not JSON");
    }

    private static RegressionReport report(RegressionVerdict verdict) {
        return new RegressionReport("short", "HEAD", MACHINE, List.of(verdict), List.of());
    }

    private static RegressionVerdict afterCpu(double... factors) {
        return verdict(
                RegressionSeverity.CRITICAL,
                DoubleStream.of(factors).mapToObj(cpu -> run(cpu, 1, 1)).toArray(RegressionTrialResult[]::new));
    }

    private static RegressionVerdict verdict(RegressionSeverity driftMax, RegressionTrialResult... runs) {
        return new RegressionVerdict(
                "kv",
                List.of(runs),
                Map.of("redis", 1.0),
                new RegressionVerdict.Rules(3, RegressionSeverity.CRITICAL, driftMax));
    }

    private static RegressionTrialResult run(double cpu, double time, double redis) {
        return new RegressionTrialResult.Measured(
                new PairedRun.Result(about(cpu), about(time), 1, cpu), Map.of("redis", about(redis)));
    }

    private static CostRatioEstimate about(double factor) {
        return new CostRatioEstimate(factor, factor - 0.05, factor + 0.05, 50);
    }
}
