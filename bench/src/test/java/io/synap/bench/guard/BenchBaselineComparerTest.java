package io.synap.bench.guard;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.report.BenchSamples;
import io.synap.bench.report.BenchScenarioResult;
import io.synap.bench.report.BenchSuiteResults;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkResultsFile;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.report.PerformanceTarget;
import io.synap.bench.system.MachineInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BenchBaselineComparerTest {
    private static final MachineInfo MACHINE = new MachineInfo("CPU", 2, "Linux", "25", "Redis", "ext4", "2026-01-02");

    @Test
    void largerThroughputDropYieldsHigherRegressionSeverity() {
        assertThat(throughput(100, 84)).isEqualTo(RegressionSeverity.FINE);
        assertThat(throughput(100, 83)).isEqualTo(RegressionSeverity.WARNING);
        assertThat(throughput(100, 80)).isEqualTo(RegressionSeverity.FAILURE);
        assertThat(throughput(100, 66)).isEqualTo(RegressionSeverity.CRITICAL);
        assertThat(throughput(100, 300)).isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void risingMetricIsARegressionWhenLowerValuesAreBetter() {
        BenchSuiteResults before = results(figure("x", MetricDirection.LOWER, 1.0, BenchSamples.NONE));

        assertThat(BenchBaselineComparer.compare(
                                before, results(figure("x", MetricDirection.LOWER, 1.25, BenchSamples.NONE)))
                        .worst())
                .isEqualTo(RegressionSeverity.FAILURE);
        assertThat(BenchBaselineComparer.compare(
                                before, results(figure("x", MetricDirection.LOWER, 0.4, BenchSamples.NONE)))
                        .worst())
                .isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void throughputDropIsNoRegressionIfCompetitorDropsByTheSameFactor() {
        BenchSuiteResults before = results(figure("x", MetricDirection.HIGHER, 200, BenchSamples.of(100)));
        BenchSuiteResults now = results(figure("x", MetricDirection.HIGHER, 100, BenchSamples.of(50)));

        assertThat(BenchBaselineComparer.compare(before, now).worst()).isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void failedScenariosAndMissingMetricsAreReported() {
        BenchSuiteResults before = results(figure("x", MetricDirection.HIGHER, 200, BenchSamples.NONE));
        BenchSuiteResults now =
                new BenchSuiteResults(MACHINE, "", List.of(new BenchScenarioResult.Failed("row", "no")));
        BenchBaselineComparer.Report report = BenchBaselineComparer.compare(before, now);

        assertThat(report.worst()).isEqualTo(RegressionSeverity.FAILURE);
        assertThat(report.render()).isEqualTo("row: the measurement FAILED\nx: not measured in the new results\n");
    }

    @Test
    void compareCommandExitCodeReflectsSeverity(@TempDir Path folder) throws IOException {
        Path base = folder.resolve("base.json");
        Path worse = folder.resolve("worse.json");
        BenchmarkResultsFile.write(results(figure("x", MetricDirection.HIGHER, 100, BenchSamples.NONE)), base);
        BenchmarkResultsFile.write(results(figure("x", MetricDirection.HIGHER, 40, BenchSamples.NONE)), worse);
        StringWriter out = new StringWriter();
        CommandLine command = new CommandLine(new BenchCompareCommand()).setOut(new PrintWriter(out));

        assertThat(command.execute(base.toString(), base.toString())).isZero();
        assertThat(command.execute(base.toString(), worse.toString())).isEqualTo(4);
        assertThat(out.toString()).contains("+150.0 % cost  CRITICAL");
    }

    private static RegressionSeverity throughput(double before, double now) {
        return BenchBaselineComparer.compare(
                        results(figure("x", MetricDirection.HIGHER, before, BenchSamples.NONE)),
                        results(figure("x", MetricDirection.HIGHER, now, BenchSamples.NONE)))
                .worst();
    }

    private static BenchmarkMetric figure(
            String id, MetricDirection metricDirection, double ours, BenchSamples theirs) {
        return new BenchmarkMetric(
                id,
                id,
                "unit",
                metricDirection,
                PerformanceTarget.none(),
                true,
                BenchSamples.of(ours),
                "Redis",
                theirs);
    }

    private static BenchSuiteResults results(BenchmarkMetric figure) {
        return new BenchSuiteResults(
                MACHINE, "", List.of(new BenchScenarioResult.Measured("row", List.of(figure), List.of())));
    }
}
