package io.synap.bench.guard;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkResultsFile;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.report.PerformanceTarget;
import io.synap.bench.report.SampleSeries;
import io.synap.bench.report.SuiteResults;
import io.synap.bench.system.MachineInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class RegressionGuardTest {
    private static final MachineInfo MACHINE = new MachineInfo("CPU", 2, "Linux", "25", "Redis", "ext4", "2026-01-02");

    @Test
    void severityFollowsTheTimeForAnOperation() {
        assertThat(throughput(100, 84)).isEqualTo(RegressionSeverity.FINE);
        assertThat(throughput(100, 83)).isEqualTo(RegressionSeverity.WARNING);
        assertThat(throughput(100, 80)).isEqualTo(RegressionSeverity.FAILURE);
        assertThat(throughput(100, 66)).isEqualTo(RegressionSeverity.CRITICAL);
        assertThat(throughput(100, 300)).isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void whereLessIsBetterMoreIsWorse() {
        SuiteResults before = results(figure("x", MetricDirection.LOWER, 1.0, SampleSeries.NONE));

        assertThat(RegressionGuard.compare(before, results(figure("x", MetricDirection.LOWER, 1.25, SampleSeries.NONE)))
                        .worst())
                .isEqualTo(RegressionSeverity.FAILURE);
        assertThat(RegressionGuard.compare(before, results(figure("x", MetricDirection.LOWER, 0.4, SampleSeries.NONE)))
                        .worst())
                .isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void aSlowerMachineWithTheSameRatioIsNotARegression() {
        SuiteResults before = results(figure("x", MetricDirection.HIGHER, 200, SampleSeries.of(100)));
        SuiteResults now = results(figure("x", MetricDirection.HIGHER, 100, SampleSeries.of(50)));

        assertThat(RegressionGuard.compare(before, now).worst()).isEqualTo(RegressionSeverity.FINE);
    }

    @Test
    void failedRowsAndMissingFiguresAreReported() {
        SuiteResults before = results(figure("x", MetricDirection.HIGHER, 200, SampleSeries.NONE));
        SuiteResults now = new SuiteResults(MACHINE, "", List.of(new BenchmarkRowResult.Failed("row", "no")));
        RegressionGuard.Report report = RegressionGuard.compare(before, now);

        assertThat(report.worst()).isEqualTo(RegressionSeverity.FAILURE);
        assertThat(report.render()).isEqualTo("row: the measurement FAILED\nx: not measured in the new results\n");
    }

    @Test
    void commandAnswersWithTheExitCode(@TempDir Path folder) throws IOException {
        Path base = folder.resolve("base.json");
        Path worse = folder.resolve("worse.json");
        BenchmarkResultsFile.write(results(figure("x", MetricDirection.HIGHER, 100, SampleSeries.NONE)), base);
        BenchmarkResultsFile.write(results(figure("x", MetricDirection.HIGHER, 40, SampleSeries.NONE)), worse);
        StringWriter out = new StringWriter();
        CommandLine command = new CommandLine(new CompareResultsCommand()).setOut(new PrintWriter(out));

        assertThat(command.execute(base.toString(), base.toString())).isZero();
        assertThat(command.execute(base.toString(), worse.toString())).isEqualTo(4);
        assertThat(out.toString()).contains("+150.0 % cost  CRITICAL");
    }

    private static RegressionSeverity throughput(double before, double now) {
        return RegressionGuard.compare(
                        results(figure("x", MetricDirection.HIGHER, before, SampleSeries.NONE)),
                        results(figure("x", MetricDirection.HIGHER, now, SampleSeries.NONE)))
                .worst();
    }

    private static BenchmarkMetric figure(String id, MetricDirection better, double ours, SampleSeries theirs) {
        return new BenchmarkMetric(
                id, id, "unit", better, PerformanceTarget.none(), true, SampleSeries.of(ours), "Redis", theirs);
    }

    private static SuiteResults results(BenchmarkMetric figure) {
        return new SuiteResults(
                MACHINE, "", List.of(new BenchmarkRowResult.Measured("row", List.of(figure), List.of())));
    }
}
