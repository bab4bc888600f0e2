package io.synap.bench.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.bench.system.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VerdictTest {
    private static final Machine MACHINE = new Machine("CPU", 2, "Linux", "25", "Redis 7", "ext4", "2026-01-02");
    private static final Map<String, String> VERSIONS = Map.of("redis", "Redis 7");
    private static final Run BROKEN = new Run.Failed(true, "error reply: <b>`@all`</b>\nmore");

    @Test
    void aFamilyThatIsFineRunsOnce() {
        assertThat(verdict(Severity.CRITICAL).isOpen()).isTrue();
        assertThat(afterCpu(1.05).isOpen()).isFalse();
    }

    @Test
    void driftFromAnotherLoadOfRedisOnlyWarnsInTheFullSuite() {
        Verdict.Rules brief = new Verdict.Rules(3, Severity.CRITICAL, Severity.WARNING);
        Verdict.Rules full = new Verdict.Rules(3, Severity.CRITICAL, Severity.CRITICAL);

        for (Family family : Family.ALL) {
            boolean isAnother = List.of("http", "ws", "logs").contains(family.name());
            assertThat(family.rules(brief))
                    .isEqualTo(isAnother ? new Verdict.Rules(3, Severity.CRITICAL, Severity.FINE) : brief);
            assertThat(family.rules(full)).isEqualTo(isAnother ? brief : full);
        }
    }

    @Test
    void twoOfThreeRunsDecide() {
        assertThat(afterCpu(1.9).isOpen()).isTrue();
        assertThat(afterCpu(1.9, 1.0).isOpen()).isTrue();
        assertThat(afterCpu(1.9, 1.0, 1.0).severity()).isEqualTo(Severity.FINE);
        assertThat(afterCpu(1.3, 1.3).isOpen()).isFalse();
        assertThat(afterCpu(1.3, 1.3).severity()).isEqualTo(Severity.FAILURE);
        assertThat(afterCpu(1.15).isOpen()).isTrue();
        assertThat(afterCpu(1.15, 1.3, 1.6).severity()).isEqualTo(Severity.FAILURE);
        assertThat(afterCpu(1.22, 1.3, 1.1).severity()).isEqualTo(Severity.WARNING);
        assertThat(afterCpu(1.5, 1.6).severity()).isEqualTo(Severity.CRITICAL);
    }

    @Test
    void runsMustAgreeOnTheSameMeasure() {
        assertThat(verdict(Severity.FINE, run(1.4, 1, 1), run(1, 1.4, 1), run(1, 1, 1))
                        .severity())
                .isEqualTo(Severity.FINE);
    }

    @Test
    void anUncertainSlowdownDoesNotCount() {
        assertThat(new Estimate(1.4, 1.05, 1.9, 20).severity()).isEqualTo(Severity.FINE);
    }

    @Test
    void driftWarnsOrFailsOrIsOnlyShown() {
        Run drifted = run(1, 1, 1.3);

        assertThat(verdict(Severity.WARNING, drifted).isOpen()).isFalse();
        assertThat(verdict(Severity.WARNING, drifted).severity()).isEqualTo(Severity.WARNING);
        assertThat(verdict(Severity.CRITICAL, drifted).isOpen()).isTrue();
        assertThat(verdict(Severity.CRITICAL, drifted, drifted).severity()).isEqualTo(Severity.FAILURE);
        assertThat(verdict(Severity.FINE, drifted).severity()).isEqualTo(Severity.FINE);
    }

    @Test
    void onlyThisBuildFailsByBreakingTwice() {
        Run other = new Run.Failed(false, "unknown command");
        Run fine = run(1, 1, 1);

        assertThat(report(verdict(Severity.FINE, BROKEN, BROKEN)).exitCode()).isEqualTo(3);
        assertThat(report(verdict(Severity.FINE, BROKEN, fine, fine)).exitCode())
                .isZero();
        assertThat(report(verdict(Severity.FINE, other, other, other)).exitCode())
                .isEqualTo(GuardReport.NOT_COMPARED);
    }

    @Test
    void allFormsShowTheResult() throws IOException {
        GuardReport report = report(afterCpu(1.3).with(BROKEN).with(run(1.3, 1, 1)));

        assertThat(report.table()).contains("1.30 (1.25-1.35), 1.30 (1.25-1.35)", "short suite: FAILURE");
        assertThat(report.markdown())
                .contains("| FAILURE |", "- `kv: this build failed: error reply: <b>'@all'</b> more`\n");
        JsonNode json = new ObjectMapper().readTree(report.json());
        assertThat(json.path("severity").asText()).isEqualTo("failure");
        assertThat(json.at("/families/0/runs/2/cpu/factor").asDouble()).isEqualTo(1.3);
    }

    @Test
    void theBaselineKeepsRatiosForEachSuiteAndVersion(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("baseline.json");
        Verdict three = verdict(Severity.FINE, run(1, 1, 0.4), run(1, 1, 0.9), run(1, 1, 0.5));
        Baseline.read(file, "short").update(List.of(three), MACHINE, VERSIONS);
        Baseline.read(file, "full").update(List.of(afterCpu(1)), MACHINE, VERSIONS);

        Baseline stored = Baseline.read(file, "short");
        assertThat(stored.machine()).contains(Baseline.kind(MACHINE));
        assertThat(stored.ratios("kv", VERSIONS)).isEqualTo(Map.of("redis", 0.5));
        assertThat(stored.ratios("kv", Map.of("redis", "Redis 8"))).isEmpty();

        Files.writeString(file, "{");
        assertThatThrownBy(() -> Baseline.read(file, "short")).hasMessageContaining("is not JSON");
    }

    private static GuardReport report(Verdict verdict) {
        return new GuardReport("short", "HEAD", MACHINE, List.of(verdict), List.of());
    }

    private static Verdict afterCpu(double... factors) {
        return verdict(
                Severity.CRITICAL,
                DoubleStream.of(factors).mapToObj(cpu -> run(cpu, 1, 1)).toArray(Run[]::new));
    }

    private static Verdict verdict(Severity driftMax, Run... runs) {
        return new Verdict(
                "kv", List.of(runs), Map.of("redis", 1.0), new Verdict.Rules(3, Severity.CRITICAL, driftMax));
    }

    private static Run run(double cpu, double time, double redis) {
        return new Run.Measured(new Duel.Result(about(cpu), about(time), 1, cpu), Map.of("redis", about(redis)));
    }

    private static Estimate about(double factor) {
        return new Estimate(factor, factor - 0.05, factor + 0.05, 50);
    }
}
