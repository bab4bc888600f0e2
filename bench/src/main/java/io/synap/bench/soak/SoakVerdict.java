package io.synap.bench.soak;

import io.synap.bench.report.BenchSamples;
import io.synap.bench.report.BenchScenarioResult;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.report.PerformanceTarget;
import io.synap.bench.soak.SoakFindings.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Evaluates a finished soak test, and builds two report rows: "load" with counters and latencies, and "drift" with the
 * growth of each gauge over time, which indicates leaks. Growth is evaluated per period, such as the time of one
 * process in one role. Confined to the measuring thread.
 *
 * @param grownClasses returns the classes whose heap usage grew in a period
 */
record SoakVerdict(SoakContext run, GaugeDriftTracker driftTracker, Function<String, List<String>> grownClasses) {
    /**
     * The limit for the p99 latency. Clients skip steps that are two seconds late, so an overloaded server's latency
     * stops growing there, and the check for growth alone would miss the overload.
     */
    private static final double P99_MILLIS_MAX = 1_000;

    /**
     * Builds the report. Building the two rows can add faults to the findings; if there are any faults, a third, failed
     * row lists them.
     */
    List<BenchScenarioResult> rows() {
        List<BenchScenarioResult> rows = new ArrayList<>(List.of(loadRow(), driftRow()));
        List<String> faults = run.findings().faults();
        if (!faults.isEmpty()) {
            rows.add(new BenchScenarioResult.Failed("soak", String.join("; ", faults)));
        }
        return rows;
    }

    /** Builds the counters and latencies, and records a fault if the servers did not keep up with the rate. */
    private BenchScenarioResult loadRow() {
        List<BenchmarkMetric> metrics = new ArrayList<>(List.of(
                counterMetric(Kind.STEP, "steps", "steps", MetricDirection.HIGHER),
                counterMetric(Kind.SKIPPED, "skipped, more than 2 s late", "steps", MetricDirection.LOWER),
                counterMetric(Kind.INTERRUPTED, "failed around a kill", "steps", MetricDirection.LOWER),
                counterMetric(Kind.ERROR, "errors", "errors", MetricDirection.LOWER),
                counterMetric(Kind.VERIFIED, "acknowledged and found again", "writes", MetricDirection.HIGHER),
                counterMetric(Kind.EXCUSED, "lost at a kill, as allowed", "writes", MetricDirection.LOWER),
                counterMetric(Kind.LOST, "acknowledged and lost", "writes", MetricDirection.LOWER),
                counterMetric(Kind.SERVER_KILL, "servers killed", "kills", MetricDirection.HIGHER),
                counterMetric(Kind.CLIENT_KILL, "clients killed", "kills", MetricDirection.HIGHER)));
        if (run.plan().night()) {
            metrics.add(counterMetric(Kind.TICK, "ticks that have run", "ticks", MetricDirection.HIGHER));
            metrics.add(counterMetric(Kind.REQUEST, "requests that add up", "records", MetricDirection.HIGHER));
            metrics.add(counterMetric(Kind.INCIDENT, "incidents with one alert", "incidents", MetricDirection.HIGHER));
        }
        if (run.plan().busyMachine()) {
            metrics.add(counterMetric(Kind.FAILED, "failed without a kill", "steps", MetricDirection.LOWER));
            metrics.add(counterMetric(Kind.ELECTION, "elections without a kill", "elections", MetricDirection.LOWER));
            if (run.findings().count(Kind.SKIPPED) > run.findings().count(Kind.STEP)) {
                run.findings().fault(Kind.LATE, "the servers do not keep up with the rate; most steps were skipped");
            }
        }
        run.latencies().byWorkload().entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(workload -> metrics.add(checkLatencyAndCreateMetric(
                        workload.getKey(), workload.getValue().getValueAtPercentile(99) / 1e3)));
        if (run.findings().count(Kind.SERVER_KILL) > 0) {
            double millis = run.latencies().outageLatencyMicrosMax() / 1e3;
            metrics.add(metric("kill.wait", "longest step around a kill", "ms", millis));
        }
        SoakPlan plan = run.plan();
        String guarantee = plan.syncsWrites()
                ? "a kill may lose only messages of channels"
                : "a kill may lose the writes of its last second, and messages of channels";
        return new BenchScenarioResult.Measured("load", metrics, List.of(plan.describe() + "; " + guarantee));
    }

    private BenchmarkMetric checkLatencyAndCreateMetric(String workload, double p99Millis) {
        if (p99Millis > P99_MILLIS_MAX
                && run.latencies().hasEnoughSamples()
                && !run.plan().busyMachine()) {
            String text = ": the servers do not keep up with the rate; p99 is " + Math.round(p99Millis) + " ms";
            run.findings().fault(Kind.LATE, workload + text);
        }
        return metric(workload + ".p99", "step of " + workload + ", p99", "ms", p99Millis);
    }

    /**
     * Reports the period with the largest growth for each gauge, and records a fault for each leak. {@code stretch()}
     * is the name of a period.
     */
    private BenchScenarioResult driftRow() {
        List<BenchmarkMetric> metrics = new ArrayList<>();
        Set<String> periods = new LinkedHashSet<>();
        List<String> undersampled = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        for (LeakGauge gauge : LeakGauge.values()) {
            if (run.plan().nodes() == 1 && (gauge == LeakGauge.RAFT || gauge == LeakGauge.RAFT_FILES)) {
                continue;
            }
            List<GaugeDriftTracker.PeriodDrift> drifts = driftTracker.drifts(gauge);
            drifts.forEach(each -> periods.add(each.stretch()));
            drifts.stream()
                    .filter(each -> each.drift().indicatesLeak(run.plan().nodes() > 1))
                    .forEach(each -> reportGrowth(each, notes));
            drifts.stream()
                    .map(GaugeDriftTracker.PeriodDrift::drift)
                    .max(Comparator.comparingDouble(GaugeDrift::growth))
                    .ifPresentOrElse(
                            worst -> {
                                metrics.add(metric(gauge.id(), gauge.title(), gauge.unit(), worst.last()));
                                metrics.add(metric(
                                        gauge.id() + ".growth",
                                        gauge.title() + ", growth",
                                        gauge.unit(),
                                        worst.growth()));
                            },
                            () -> undersampled.add(gauge.title()));
        }
        if (!periods.isEmpty()) {
            notes.add("judged: " + String.join(", ", periods) + "; the figures are of the one that has grown most");
        }
        if (!undersampled.isEmpty()) {
            String text = "not judged, because no process has " + GaugeDrift.SAMPLES_MIN
                    + " samples after its warm-up: " + String.join("; ", undersampled);
            notes.add(text);
            if (run.plan().requiresAllGauges()) {
                run.findings().fault(Kind.DRIFT, text);
            }
        }
        return new BenchScenarioResult.Measured(
                "drift",
                metrics,
                notes,
                Stream.of(LeakGauge.values())
                        .map(driftTracker::curve)
                        .filter(chartData -> !chartData.lines().isEmpty())
                        .toList());
    }

    private void reportGrowth(GaugeDriftTracker.PeriodDrift periodDrift, List<String> notes) {
        GaugeDrift drift = periodDrift.drift();
        String text = String.format(
                Locale.ROOT,
                "%s of %s keeps growing: %.1f, %.1f, %.1f %s",
                drift.gauge().title(),
                periodDrift.stretch(),
                drift.first(),
                drift.middle(),
                drift.last(),
                drift.gauge().unit());
        if (drift.gauge().isLatency() && run.plan().busyMachine()) {
            notes.add(text + "; no fault on a busy machine");
            return;
        }
        String classes = drift.gauge() == LeakGauge.HEAP || drift.gauge() == LeakGauge.OBJECTS
                ? " " + grownClasses.apply(periodDrift.stretch())
                : "";
        run.findings().fault(Kind.DRIFT, text + classes);
    }

    private BenchmarkMetric counterMetric(Kind kind, String title, String unit, MetricDirection metricDirection) {
        PerformanceTarget target =
                kind == Kind.LOST || kind == Kind.ERROR ? new PerformanceTarget.Own(0) : PerformanceTarget.none();
        String id = "soak." + kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
        return new BenchmarkMetric(
                id,
                title,
                unit,
                metricDirection,
                target,
                /* guarded= */ false,
                BenchSamples.of((double) run.findings().count(kind)),
                "",
                BenchSamples.NONE);
    }

    private static BenchmarkMetric metric(String id, String title, String unit, double value) {
        return new BenchmarkMetric(
                "soak." + id,
                title,
                unit,
                MetricDirection.LOWER,
                PerformanceTarget.none(),
                /* guarded= */ false,
                BenchSamples.of(value),
                "",
                BenchSamples.NONE);
    }
}
