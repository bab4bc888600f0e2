package io.synap.logs.analysis.report;

import io.synap.logs.analysis.duration.BottleneckDetector;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The diff of two analyses. Each list has the largest differences first. Immutable.
 *
 * @param partial whether an analysis was partial or had more patterns than it stored, or a list is truncated
 */
record AnalysisComparison(
        String id,
        String earlier,
        Counts records,
        List<PatternChange> appeared,
        List<PatternChange> vanished,
        List<PatternChange> changed,
        Map<String, Counts> classes,
        List<DurationChange> durations,
        boolean partial) {
    private static final int LISTED_MAX = 100;
    private static final double SHARE_FACTOR_MIN = 2;

    /** The z-score threshold for a significant change (p = 0.001). */
    private static final double Z_SCORE_MIN = 3.3;

    private static final double DURATION_FACTOR_MIN = 1.25;
    private static final int DURATION_SAMPLES_MIN = 20;

    record Counts(long before, long after) {}

    /** @param factor the ratio by which the pattern's share of all records changed; null if it appeared or vanished */
    record PatternChange(
            String patternId,
            String template,
            String category,
            long before,
            long after,
            @Nullable Double factor) {}

    /** @param factor the ratio of the medians or of the p95 values, whichever changed more */
    record DurationChange(
            String patternId,
            String template,
            String name,
            AnalysisComparisonInput.Timing earlierTiming,
            AnalysisComparisonInput.Timing timing,
            double factor) {}

    /**
     * Compares two analyses, matching patterns by current id or else by template. An analysis stores only its most
     * frequent patterns, and {@code unlistedMax} bounds the count of any other. A pattern counts as appeared or
     * vanished only above that bound.
     *
     * @param currentId maps a possibly outdated pattern id to the current one
     */
    static AnalysisComparison of(
            String id,
            AnalysisComparisonInput after,
            String earlier,
            AnalysisComparisonInput before,
            UnaryOperator<String> currentId) {
        Map<String, AnalysisComparisonInput.Item> laterPatterns = byKey(after, currentId);
        Map<String, String> idByTemplate = new HashMap<>();
        after.patterns().forEach(entry -> idByTemplate.putIfAbsent(entry.template(), currentId.apply(entry.id())));
        Map<String, String> keys = new HashMap<>();
        for (AnalysisComparisonInput.Item entry : before.patterns()) {
            String resolvedId = currentId.apply(entry.id());
            keys.put(
                    entry.id(),
                    laterPatterns.containsKey(resolvedId)
                            ? resolvedId
                            : idByTemplate.getOrDefault(entry.template(), resolvedId));
        }
        UnaryOperator<String> earlierKey = patternId -> keys.getOrDefault(patternId, patternId);
        Map<String, AnalysisComparisonInput.Item> earlierPatterns = byKey(before, earlierKey);
        List<PatternChange> appeared = new ArrayList<>();
        List<PatternChange> vanished = new ArrayList<>();
        List<PatternChange> changed = new ArrayList<>();
        laterPatterns.forEach((key, item) -> {
            AnalysisComparisonInput.Item old = earlierPatterns.get(key);
            if (old == null && item.count() > before.unlistedMax()) {
                appeared.add(new PatternChange(key, item.template(), item.category(), 0, item.count(), null));
            } else if (old != null) {
                change(key, old, (double) before.records(), item, (double) after.records())
                        .ifPresent(changed::add);
            }
        });
        earlierPatterns.forEach((key, old) -> {
            if (!laterPatterns.containsKey(key) && old.count() > after.unlistedMax()) {
                vanished.add(new PatternChange(key, old.template(), old.category(), old.count(), 0, null));
            }
        });
        List<DurationChange> durations = durations(before, earlierKey, after, currentId, laterPatterns);
        boolean isTruncated =
                Stream.of(appeared, vanished, changed, durations).anyMatch(list -> list.size() > LISTED_MAX);
        return new AnalysisComparison(
                id,
                earlier,
                new Counts(before.records(), after.records()),
                largestChanges(appeared),
                largestChanges(vanished),
                largestChanges(changed),
                classes(before, after),
                durations.stream().limit(LISTED_MAX).toList(),
                isTruncated || before.partial() || after.partial() || before.unlistedMax() + after.unlistedMax() > 0);
    }

    private static Map<String, AnalysisComparisonInput.Item> byKey(
            AnalysisComparisonInput input, UnaryOperator<String> key) {
        Map<String, AnalysisComparisonInput.Item> items = new LinkedHashMap<>();
        for (AnalysisComparisonInput.Item entry : input.patterns()) {
            items.merge(
                    key.apply(entry.id()),
                    entry,
                    (one, other) -> new AnalysisComparisonInput.Item(
                            one.id(), one.template(), one.count() + other.count(), one.category()));
        }
        return items;
    }

    /** Returns a change only if it is large enough and passes a two-proportion z-test. */
    private static Optional<PatternChange> change(
            String key,
            AnalysisComparisonInput.Item old,
            double oldRecords,
            AnalysisComparisonInput.Item item,
            double records) {
        double before = old.count() / oldRecords;
        double after = item.count() / records;
        double pooled = (old.count() + item.count()) / (oldRecords + records);
        double deviation = Math.sqrt(pooled * (1 - pooled) * (1 / oldRecords + 1 / records));
        if (foldChange(after / before) < SHARE_FACTOR_MIN || Math.abs(after - before) < Z_SCORE_MIN * deviation) {
            return Optional.empty();
        }
        return Optional.of(new PatternChange(
                key,
                item.template(),
                item.category(),
                old.count(),
                item.count(),
                BottleneckDetector.rounded(after / before)));
    }

    private static double foldChange(double factor) {
        return Math.max(factor, 1 / factor);
    }

    private static List<PatternChange> largestChanges(List<PatternChange> changes) {
        return changes.stream()
                .sorted(Comparator.comparingLong(entry -> -Math.abs(entry.after() - entry.before())))
                .limit(LISTED_MAX)
                .toList();
    }

    private static Map<String, Counts> classes(AnalysisComparisonInput before, AnalysisComparisonInput after) {
        Map<String, Counts> classes = new TreeMap<>();
        Stream.concat(before.classes().keySet().stream(), after.classes().keySet().stream())
                .forEach(name -> classes.put(
                        name,
                        new Counts(
                                before.classes().getOrDefault(name, 0L),
                                after.classes().getOrDefault(name, 0L))));
        return classes;
    }

    private static List<DurationChange> durations(
            AnalysisComparisonInput before,
            UnaryOperator<String> earlierKey,
            AnalysisComparisonInput after,
            UnaryOperator<String> currentId,
            Map<String, AnalysisComparisonInput.Item> laterPatterns) {
        Map<List<String>, AnalysisComparisonInput.Timing> earlierTimings = new HashMap<>();
        before.durations()
                .forEach(entry ->
                        earlierTimings.putIfAbsent(List.of(earlierKey.apply(entry.patternId()), entry.name()), entry));
        List<DurationChange> changes = new ArrayList<>();
        for (AnalysisComparisonInput.Timing timing : after.durations()) {
            String key = currentId.apply(timing.patternId());
            AnalysisComparisonInput.Timing old = earlierTimings.get(List.of(key, timing.name()));
            AnalysisComparisonInput.Item pattern = laterPatterns.get(key);
            if (old == null || pattern == null || Math.min(old.count(), timing.count()) < DURATION_SAMPLES_MIN) {
                continue;
            }
            double medianFactor = factor(old.p50Ms(), timing.p50Ms());
            double p95Factor = factor(old.p95Ms(), timing.p95Ms());
            double factor = foldChange(medianFactor) >= foldChange(p95Factor) ? medianFactor : p95Factor;
            if (foldChange(factor) >= DURATION_FACTOR_MIN) {
                changes.add(new DurationChange(
                        key, pattern.template(), timing.name(), old, timing, BottleneckDetector.rounded(factor)));
            }
        }
        changes.sort(Comparator.comparingDouble(entry -> -foldChange(entry.factor())));
        return changes;
    }

    /** Returns the ratio of two durations, replacing 0 with a small positive value. */
    private static double factor(double before, double after) {
        return (after == 0 ? BottleneckDetector.ZERO_MILLIS : after)
                / (before == 0 ? BottleneckDetector.ZERO_MILLIS : before);
    }
}
