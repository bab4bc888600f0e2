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
 * The diff of two analyses. The lists have the greatest differences first. Immutable.
 *
 * @param partial whether an analysis was partial or had more patterns than its inventory, or a list is cut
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
    /** Chance exceeds it for one in 1,000 patterns. */
    private static final double DEVIATIONS_MIN = 3.3;

    private static final double DURATION_FACTOR_MIN = 1.25;
    private static final int DURATIONS_MIN = 20;

    record Counts(long before, long after) {}

    /** @param factor of its share of all records; null if it has appeared or vanished */
    record PatternChange(
            String patternId,
            String template,
            String category,
            long before,
            long after,
            @Nullable Double factor) {}

    /** @param factor of the median or of p95, whichever has changed more */
    record DurationChange(
            String patternId,
            String template,
            String name,
            AnalysisComparisonInput.Timing earlierTiming,
            AnalysisComparisonInput.Timing timing,
            double factor) {}

    /** A pattern is the same if it has the same id at present, or else the same template. */
    static AnalysisComparison of(
            String id,
            AnalysisComparisonInput after,
            String earlier,
            AnalysisComparisonInput before,
            UnaryOperator<String> presentId) {
        Map<String, AnalysisComparisonInput.Item> later = byKey(after, presentId);
        Map<String, String> ofTemplate = new HashMap<>();
        after.patterns().forEach(each -> ofTemplate.putIfAbsent(each.template(), presentId.apply(each.id())));
        Map<String, String> keys = new HashMap<>();
        for (AnalysisComparisonInput.Item each : before.patterns()) {
            String own = presentId.apply(each.id());
            keys.put(each.id(), later.containsKey(own) ? own : ofTemplate.getOrDefault(each.template(), own));
        }
        UnaryOperator<String> earlierKey = each -> keys.getOrDefault(each, each);
        Map<String, AnalysisComparisonInput.Item> former = byKey(before, earlierKey);
        List<PatternChange> appeared = new ArrayList<>();
        List<PatternChange> vanished = new ArrayList<>();
        List<PatternChange> changed = new ArrayList<>();
        later.forEach((key, item) -> {
            AnalysisComparisonInput.Item old = former.get(key);
            if (old == null && item.count() > before.unlistedMax()) {
                appeared.add(new PatternChange(key, item.template(), item.category(), 0, item.count(), null));
            } else if (old != null) {
                change(key, old, (double) before.records(), item, (double) after.records())
                        .ifPresent(changed::add);
            }
        });
        former.forEach((key, old) -> {
            if (!later.containsKey(key) && old.count() > after.unlistedMax()) {
                vanished.add(new PatternChange(key, old.template(), old.category(), old.count(), 0, null));
            }
        });
        List<DurationChange> durations = durations(before, earlierKey, after, presentId, later);
        boolean isCut = Stream.of(appeared, vanished, changed, durations).anyMatch(each -> each.size() > LISTED_MAX);
        return new AnalysisComparison(
                id,
                earlier,
                new Counts(before.records(), after.records()),
                greatest(appeared),
                greatest(vanished),
                greatest(changed),
                classes(before, after),
                durations.stream().limit(LISTED_MAX).toList(),
                isCut || before.partial() || after.partial() || before.unlistedMax() + after.unlistedMax() > 0);
    }

    private static Map<String, AnalysisComparisonInput.Item> byKey(
            AnalysisComparisonInput inventory, UnaryOperator<String> key) {
        Map<String, AnalysisComparisonInput.Item> items = new LinkedHashMap<>();
        for (AnalysisComparisonInput.Item each : inventory.patterns()) {
            items.merge(
                    key.apply(each.id()),
                    each,
                    (one, other) -> new AnalysisComparisonInput.Item(
                            one.id(), one.template(), one.count() + other.count(), one.category()));
        }
        return items;
    }

    /** The test of two proportions keeps out what chance explains. */
    private static Optional<PatternChange> change(
            String key,
            AnalysisComparisonInput.Item old,
            double oldRecords,
            AnalysisComparisonInput.Item item,
            double records) {
        double before = old.count() / oldRecords;
        double after = item.count() / records;
        double both = (old.count() + item.count()) / (oldRecords + records);
        double deviation = Math.sqrt(both * (1 - both) * (1 / oldRecords + 1 / records));
        if (spread(after / before) < SHARE_FACTOR_MIN || Math.abs(after - before) < DEVIATIONS_MIN * deviation) {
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

    private static double spread(double factor) {
        return Math.max(factor, 1 / factor);
    }

    private static List<PatternChange> greatest(List<PatternChange> changes) {
        return changes.stream()
                .sorted(Comparator.comparingLong(each -> -Math.abs(each.after() - each.before())))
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
            UnaryOperator<String> presentId,
            Map<String, AnalysisComparisonInput.Item> later) {
        Map<List<String>, AnalysisComparisonInput.Timing> former = new HashMap<>();
        before.durations()
                .forEach(each -> former.putIfAbsent(List.of(earlierKey.apply(each.patternId()), each.name()), each));
        List<DurationChange> changes = new ArrayList<>();
        for (AnalysisComparisonInput.Timing timing : after.durations()) {
            String key = presentId.apply(timing.patternId());
            AnalysisComparisonInput.Timing old = former.get(List.of(key, timing.name()));
            AnalysisComparisonInput.Item pattern = later.get(key);
            if (old == null || pattern == null || Math.min(old.count(), timing.count()) < DURATIONS_MIN) {
                continue;
            }
            double median = factor(old.p50Ms(), timing.p50Ms());
            double slow = factor(old.p95Ms(), timing.p95Ms());
            double factor = spread(median) >= spread(slow) ? median : slow;
            if (spread(factor) >= DURATION_FACTOR_MIN) {
                changes.add(new DurationChange(
                        key, pattern.template(), timing.name(), old, timing, BottleneckDetector.rounded(factor)));
            }
        }
        changes.sort(Comparator.comparingDouble(each -> -spread(each.factor())));
        return changes;
    }

    private static double factor(double before, double after) {
        return (after == 0 ? BottleneckDetector.ZERO_MILLIS : after)
                / (before == 0 ? BottleneckDetector.ZERO_MILLIS : before);
    }
}
