package io.synap.bench.guard;

import io.synap.bench.report.BenchScenarioResult;
import io.synap.bench.report.BenchSuiteResults;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.MetricDirection;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;

/**
 * Compares new results with a stored baseline. If both have a ratio to Redis, the ratios are compared, because they are
 * valid across machines; otherwise Synap's metrics are compared. Thread-safe, no state.
 */
public final class BenchBaselineComparer {
    private BenchBaselineComparer() {}

    /**
     * The comparison of one metric that is checked for regressions.
     *
     * @param compared "ratio" if the values are ratios to another server, "own" if they are Synap's absolute values
     * @param worseBy the relative cost increase; a negative value is an improvement
     */
    public record Finding(String id, String compared, double before, double now, double worseBy) {
        public RegressionSeverity severity() {
            // The epsilon makes a throughput drop from 1.00 to 0.80 count as a 25 % cost increase despite rounding
            // errors.
            return RegressionSeverity.of(worseBy + 1e-9);
        }
    }

    /** All findings, and the rows that failed or were not measured in the new results. */
    public record Report(List<Finding> findings, List<String> failedRows, List<String> notMeasured) {
        public RegressionSeverity worst() {
            RegressionSeverity worst = failedRows.isEmpty() ? RegressionSeverity.FINE : RegressionSeverity.FAILURE;
            for (Finding finding : findings) {
                worst = finding.severity().compareTo(worst) > 0 ? finding.severity() : worst;
            }
            return worst;
        }

        public String render() {
            StringBuilder text = new StringBuilder();
            for (Finding finding : findings) {
                text.append(String.format(
                                Locale.ROOT,
                                "%-32s %-6s %12.3f -> %12.3f  %+7.1f %% cost  %s",
                                finding.id(),
                                finding.compared(),
                                finding.before(),
                                finding.now(),
                                100 * finding.worseBy(),
                                finding.severity().label())
                        .stripTrailing());
                text.append('\n');
            }
            failedRows.forEach(row -> text.append(row).append(": the measurement FAILED\n"));
            notMeasured.forEach(id -> text.append(id).append(": not measured in the new results\n"));
            return text.toString();
        }
    }

    public static Report compare(BenchSuiteResults baseline, BenchSuiteResults current) {
        List<Finding> findings = new ArrayList<>();
        List<String> notMeasured = new ArrayList<>();
        baseline.metrics().filter(BenchmarkMetric::guarded).forEach(before -> {
            Optional<Finding> finding = current.metric(before.id()).flatMap(now -> compare(before, now));
            finding.ifPresentOrElse(findings::add, () -> notMeasured.add(before.id()));
        });
        List<String> failed = current.rows().stream()
                .filter(BenchScenarioResult.Failed.class::isInstance)
                .map(BenchScenarioResult::row)
                .toList();
        return new Report(findings, failed, notMeasured);
    }

    private static Optional<Finding> compare(BenchmarkMetric before, BenchmarkMetric now) {
        boolean ratios = before.ratio().isPresent() && now.ratio().isPresent();
        OptionalDouble old = ratios ? before.ratio() : before.ours().median();
        OptionalDouble recent = ratios ? now.ratio() : now.ours().median();
        if (old.isEmpty() || recent.isEmpty() || old.getAsDouble() == 0) {
            return Optional.empty();
        }
        double factor = recent.getAsDouble() / old.getAsDouble();
        double worseBy = (before.better() == MetricDirection.HIGHER ? 1 / factor : factor) - 1;
        String compared = ratios ? "ratio" : "own";
        return Optional.of(new Finding(before.id(), compared, old.getAsDouble(), recent.getAsDouble(), worseBy));
    }
}
