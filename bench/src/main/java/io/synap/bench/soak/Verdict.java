package io.synap.bench.soak;

import io.synap.bench.report.Better;
import io.synap.bench.report.Figure;
import io.synap.bench.report.RowResult;
import io.synap.bench.report.Series;
import io.synap.bench.report.Target;
import io.synap.bench.soak.Findings.Kind;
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
 * The result of a run that has ended, as rows of a report. Confined to the measuring thread.
 *
 * @param grownClasses names the classes that have grown on the heap in a stretch
 */
record Verdict(Run run, Watch watch, Function<String, List<String>> grownClasses) {
    /** A client skips steps at twice this delay. So its latency stops growing, and would pass as flat. */
    private static final double P99_MILLIS_MAX = 1_000;

    List<RowResult> rows() {
        List<RowResult> rows = new ArrayList<>(List.of(load(), drift()));
        List<String> faults = run.findings().faults();
        if (!faults.isEmpty()) {
            rows.add(new RowResult.Failed("soak", String.join("; ", faults)));
        }
        return rows;
    }

    private RowResult load() {
        List<Figure> figures = new ArrayList<>(List.of(
                count(Kind.STEP, "steps", "steps", Better.HIGHER),
                count(Kind.SKIPPED, "skipped, more than 2 s late", "steps", Better.LOWER),
                count(Kind.INTERRUPTED, "failed around a kill", "steps", Better.LOWER),
                count(Kind.ERROR, "errors", "errors", Better.LOWER),
                count(Kind.VERIFIED, "acknowledged and found again", "writes", Better.HIGHER),
                count(Kind.EXCUSED, "lost at a kill, as allowed", "writes", Better.LOWER),
                count(Kind.LOST, "acknowledged and lost", "writes", Better.LOWER),
                count(Kind.SERVER_KILL, "servers killed", "kills", Better.HIGHER),
                count(Kind.CLIENT_KILL, "clients killed", "kills", Better.HIGHER)));
        if (run.plan().night()) {
            figures.add(count(Kind.TICK, "ticks that have run", "ticks", Better.HIGHER));
            figures.add(count(Kind.REQUEST, "requests that add up", "records", Better.HIGHER));
            figures.add(count(Kind.INCIDENT, "incidents with one alert", "incidents", Better.HIGHER));
        }
        run.latencies().byFamily().entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(family ->
                        figures.add(latency(family.getKey(), family.getValue().getValueAtPercentile(99) / 1e3)));
        if (run.findings().count(Kind.SERVER_KILL) > 0) {
            double millis = run.latencies().longestDisturbedMicros() / 1e3;
            figures.add(figure("kill.wait", "longest step around a kill", "ms", millis));
        }
        Plan plan = run.plan();
        String promise = plan.syncsWrites()
                ? "a kill may lose only messages of channels"
                : "a kill may lose the writes of its last second, and messages of channels";
        return new RowResult.Measured("load", figures, List.of(plan.describe() + "; " + promise));
    }

    private Figure latency(String family, double p99Millis) {
        if (p99Millis > P99_MILLIS_MAX && run.latencies().canBeJudged()) {
            String text = ": the servers do not keep up with the rate; p99 is " + Math.round(p99Millis) + " ms";
            run.findings().fault(Kind.LATE, family + text);
        }
        return figure(family + ".p99", "step of " + family + ", p99", "ms", p99Millis);
    }

    private RowResult drift() {
        List<Figure> figures = new ArrayList<>();
        Set<String> stretches = new LinkedHashSet<>();
        List<String> unjudged = new ArrayList<>();
        for (Gauge gauge : Gauge.values()) {
            List<Watch.Judged> judged = watch.judge(gauge);
            judged.forEach(each -> stretches.add(each.stretch()));
            judged.stream()
                    .filter(each -> each.drift().grows(run.plan().nodes() > 1))
                    .forEach(this::fault);
            judged.stream()
                    .map(Watch.Judged::drift)
                    .max(Comparator.comparingDouble(Drift::growth))
                    .ifPresentOrElse(
                            worst -> {
                                figures.add(figure(gauge.id(), gauge.title(), gauge.unit(), worst.last()));
                                figures.add(figure(
                                        gauge.id() + ".growth",
                                        gauge.title() + ", growth",
                                        gauge.unit(),
                                        worst.growth()));
                            },
                            () -> unjudged.add(gauge.title()));
        }
        List<String> notes = new ArrayList<>();
        if (!stretches.isEmpty()) {
            notes.add("judged: " + String.join(", ", stretches) + "; the figures are of the one that has grown most");
        }
        if (!unjudged.isEmpty()) {
            notes.add("not judged, because no process has " + Drift.SAMPLES_MIN + " samples after its warm-up: "
                    + String.join("; ", unjudged));
        }
        return new RowResult.Measured(
                "drift",
                figures,
                notes,
                Stream.of(Gauge.values())
                        .map(watch::curve)
                        .filter(curve -> !curve.lines().isEmpty())
                        .toList());
    }

    private void fault(Watch.Judged judged) {
        Drift drift = judged.drift();
        String text = String.format(
                Locale.ROOT,
                "%s of %s keeps growing: %.1f, %.1f, %.1f %s",
                drift.gauge().title(),
                judged.stretch(),
                drift.first(),
                drift.middle(),
                drift.last(),
                drift.gauge().unit());
        String classes = drift.gauge() == Gauge.HEAP ? " " + grownClasses.apply(judged.stretch()) : "";
        run.findings().fault(Kind.DRIFT, text + classes);
    }

    private Figure count(Kind kind, String title, String unit, Better better) {
        Target target = kind == Kind.LOST || kind == Kind.ERROR ? new Target.Own(0) : Target.none();
        String id = "soak." + kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
        return new Figure(
                id,
                title,
                unit,
                better,
                target,
                false,
                Series.of((double) run.findings().count(kind)),
                "",
                Series.NONE);
    }

    private static Figure figure(String id, String title, String unit, double value) {
        return new Figure(
                "soak." + id, title, unit, Better.LOWER, Target.none(), false, Series.of(value), "", Series.NONE);
    }
}
