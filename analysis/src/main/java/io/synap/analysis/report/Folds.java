package io.synap.analysis.report;

import io.synap.analysis.anomaly.Anomalies;
import io.synap.analysis.anomaly.Sensitivity;
import io.synap.analysis.classify.Classification;
import io.synap.analysis.classify.Classifier;
import io.synap.analysis.classify.Severity;
import io.synap.analysis.correlation.Correlations;
import io.synap.analysis.duration.Bottlenecks;
import io.synap.analysis.parse.Chars;
import io.synap.analysis.pattern.KnownPatterns;
import io.synap.analysis.pattern.PatternSummary;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.records.Selection.Progress;
import io.synap.analysis.store.LogStore;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Accumulates all parts of a result from records. Confined to one thread. */
final class Folds {
    /** Of the most frequent patterns, and again of those that report errors, and of the critical ones. */
    private static final int TOP_PATTERNS = 25;

    private static final int TOP_FINDINGS = 20;
    private static final Duration COMPARING_MAX = Duration.ofMinutes(1);

    private final KnownPatterns known;
    private final Classifier classifier;
    /** By the present id of their pattern. */
    private final Map<String, List<String>> correctedIds;

    private final Map<String, Classification> classified = new HashMap<>();
    private final Tally tally = new Tally();
    private final Bottlenecks bottlenecks;
    private final Anomalies anomalies;
    private final Correlations correlations;

    Folds(LogStore store, String project, KnownPatterns known) {
        this.known = known;
        classifier = Classifier.of(store, project);
        correctedIds = classifier.correctedIds().stream().collect(Collectors.groupingBy(known::idOf));
        bottlenecks = new Bottlenecks(known);
        correlations = new Correlations(known, Correlations.Options.ERRORS);
        ZoneId zone = ZoneId.of(store.catalogue().project(project).timeZone());
        anomalies = new Anomalies(known, Anomalies.Options.of(Sensitivity.MEDIUM, zone));
    }

    void add(Found record) {
        tally.add(record);
        bottlenecks.add(record);
        // The heap has no capacity for the series of further patterns.
        Found counted = tally.counts(record.patternId()) ? record : record.withPattern("");
        anomalies.add(counted);
        correlations.add(counted);
    }

    long lines() {
        return tally.lines;
    }

    /** @param partial why not all records were added; null if they were */
    Calculation.Result result(double completion, @Nullable String partial) {
        List<Tally.Counted> patterns = tally.patterns(known);
        Bottlenecks.Result durations = bottlenecks.result(Integer.MAX_VALUE);
        Anomalies.Result unusual = anomalies.result(Progress.within(COMPARING_MAX));
        Correlations.Result linked = correlations.result(Progress.within(COMPARING_MAX));
        List<String> limits = new ArrayList<>(omissions(durations));
        limits.addAll(unusual.limitsReached());
        limits.addAll(linked.limitsReached());
        Map<String, Long> classes = new TreeMap<>();
        double confident = 0;
        for (Tally.Counted each : patterns) {
            if (classOf(each).reportsError()) {
                classes.merge(classOf(each).category().text(), each.count, Long::sum);
                confident += classOf(each).confidence() * (double) each.count;
            }
        }
        double reporting = classes.values().stream().mapToLong(count -> count).sum();
        boolean isEmpty = tally.all.count == 0;
        Report.Summary summary = new Report.Summary(
                tally.all.count,
                tally.lines,
                tally.errors,
                patterns.size(),
                unusual.total(),
                linked.total(),
                isEmpty ? null : tally.all.firstMillis,
                isEmpty ? null : tally.all.lastMillis,
                tally.levels(),
                classes,
                partial,
                limits);
        Report report = new Report(
                summary,
                Report.Quality.of(tally.accuracy(), completion, classes.isEmpty() ? null : confident / reporting),
                top(patterns),
                unusual.findings().stream().limit(TOP_FINDINGS).toList(),
                linked.correlations().stream().limit(TOP_FINDINGS).toList(),
                durations.bottlenecks().stream().limit(TOP_FINDINGS).toList(),
                tally.timeline());
        return new Calculation.Result(report, inventory(summary, patterns, durations));
    }

    private Classification classOf(Tally.Counted pattern) {
        return classified.computeIfAbsent(pattern.id, id -> {
            List<String> ids = new ArrayList<>(List.of(id));
            ids.addAll(correctedIds.getOrDefault(id, List.of()));
            return classifier.classify(ids, pattern.template, pattern.level.text(), pattern.example);
        });
    }

    private List<String> omissions(Bottlenecks.Result durations) {
        List<String> omissions = new ArrayList<>();
        if (tally.uncounted > 0) {
            omissions.add(tally.uncounted + " records have none of the first " + Tally.PATTERNS_MAX
                    + " patterns, and no anomalies or correlations of theirs were looked for.");
        }
        if (durations.omittedDurations() > 0) {
            omissions.add(durations.omittedDurations() + " durations belong to none of the first " + durations.series()
                    + " series.");
        }
        return omissions;
    }

    /** Without those that a user has hidden. */
    private List<Report.TopPattern> top(List<Tally.Counted> patterns) {
        List<Tally.Counted> shown = patterns.stream()
                .filter(each ->
                        !known.find(each.id).map(PatternSummary::ignored).orElse(false))
                .toList();
        List<Tally.Counted> errors =
                shown.stream().filter(each -> classOf(each).reportsError()).toList();
        Stream<Tally.Counted> critical =
                errors.stream().filter(each -> classOf(each).severity() == Severity.CRITICAL);
        return Stream.of(shown.stream(), errors.stream(), critical)
                .flatMap(each -> each.limit(TOP_PATTERNS))
                .distinct()
                .map(each -> new Report.TopPattern(
                        each.id,
                        each.template,
                        each.count,
                        each.level.text(),
                        each.firstMillis,
                        each.lastMillis,
                        Chars.cut(each.example, Tally.TEXT_CHARS_MAX),
                        classOf(each).category(),
                        classOf(each).severity(),
                        classOf(each).confidence(),
                        classOf(each).evidence()))
                .toList();
    }

    private Inventory inventory(Report.Summary summary, List<Tally.Counted> patterns, Bottlenecks.Result durations) {
        long unlisted = patterns.size() > Inventory.PATTERNS_MAX ? patterns.get(Inventory.PATTERNS_MAX).count : 0;
        return new Inventory(
                summary.records(),
                summary.partial() != null,
                patterns.stream()
                        .limit(Inventory.PATTERNS_MAX)
                        .map(each -> new Inventory.Item(
                                each.id,
                                each.template,
                                each.count,
                                classOf(each).category().text()))
                        .toList(),
                Math.max(unlisted, tally.uncounted),
                summary.classes(),
                durations.bottlenecks().stream()
                        .map(each -> new Inventory.Timing(
                                each.patternId(), each.name(), each.count(), each.p50Ms(), each.p95Ms(), each.p99Ms()))
                        .toList());
    }
}
