package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Finds the times in which most values of a duration were high. Each of them can be within the tail that the duration always has.
 * It compares the mean logarithms of steps of time. Confined to one thread.
 */
final class SlowdownDetector {

    private static final int STEPS_MAX = 400;
    private static final int STEPS_MIN = 12;
    private static final int VALUES_MIN = 5;
    private static final double FACTOR_MIN = 3;

    private static final class Step {
        final LogCountBucket records = new LogCountBucket();
        double logs;
        double squares;

        Step addAll(Step other) {
            records.addAll(other.records);
            logs += other.logs;
            squares += other.squares;
            return this;
        }

        double mean() {
            return logs / (double) records.count;
        }
    }

    /** Its steps double in width when there are too many. */
    private static final class Course {
        Map<Long, Step> steps = new HashMap<>();
        long widthMillis = 1000;
        long records;

        void add(Found record, double log) {
            Step step = steps.computeIfAbsent(Math.floorDiv(record.timeMillis(), widthMillis), _ -> new Step());
            step.records.add(record);
            step.logs += log;
            step.squares += log * log;
            records++;
            while (steps.size() > STEPS_MAX) {
                widen();
            }
        }

        private void widen() {
            Map<Long, Step> narrow = steps;
            steps = new HashMap<>();
            narrow.forEach((number, each) -> steps.merge(number >> 1, each, Step::addAll));
            widthMillis *= 2;
        }

        /** In steps that are wide enough to be judged. */
        List<Step> inOrder() {
            while (steps.size() > 2 && records < (long) VALUES_MIN * steps.size()) {
                widen();
            }
            return steps.entrySet().stream()
                    .sorted(Map.Entry.comparingByKey())
                    .map(Map.Entry::getValue)
                    .toList();
        }
    }

    /** A long history must not widen the steps of the examined range. */
    private final Course history = new Course();

    private final Course examined = new Course();
    private final AnomalyDetector.Options options;

    SlowdownDetector(AnomalyDetector.Options options) {
        this.options = options;
    }

    /** @param amount above 0 */
    void add(Found record, double amount) {
        (record.timeMillis() < options.fromMillis() ? history : examined).add(record, Math.log(amount));
    }

    /** @param durations how many are examined */
    List<AnomalyFinding> findings(LogCountSeries pattern, String name, String unit, int durations) {
        List<Step> all = Stream.concat(history.inOrder().stream(), examined.inOrder().stream())
                .toList();
        if (all.size() < STEPS_MIN) {
            return List.of();
        }
        // Without a history, the median of the range is what is usual.
        int usualSteps = history.steps.size() >= STEPS_MIN ? history.steps.size() : all.size();
        double[] means = all.stream().limit(usualSteps).mapToDouble(Step::mean).toArray();
        double usual = RobustStatistics.median(means);
        double between = RobustStatistics.spread(means, usual);
        Step whole = all.stream().limit(usualSteps).reduce(new Step(), Step::addAll);
        double variance = Math.max(0, whole.squares / (double) whole.records.count - whole.mean() * whole.mean());
        double deviations = options.sensitivity().deviations((double) durations * all.size());
        double[] margins = all.stream()
                .mapToDouble(each -> Math.sqrt(between * between + variance / (double) each.records.count))
                .map(each -> Math.max(Math.log(FACTOR_MIN), deviations * each))
                .toArray();
        double[] scores = new double[all.size()];
        Arrays.setAll(
                scores,
                i -> all.get(i).records.count < VALUES_MIN ? 0 : (all.get(i).mean() - usual) / margins[i]);
        List<AnomalyEpisode> episodes = AnomalyEpisode.of(scores);
        double habit = AnomalyEpisode.recurrenceThreshold(
                episodes, i -> Math.exp(all.get(i).mean()), deviations / 2);
        List<AnomalyFinding> found = new ArrayList<>();
        for (AnomalyEpisode each : episodes) {
            Step peak = all.get(each.peak());
            Measure measure = new Measure(
                    scores[each.peak()],
                    Math.exp(peak.mean()),
                    Math.exp(usual),
                    Math.max(habit, Math.exp(usual + margins[each.peak()])));
            if (measure.observed() >= habit) {
                found.add(pattern.finding(
                        Kind.VALUE,
                        all.get(each.first()).records.firstMillis,
                        all.get(each.last()).records.lastMillis + 1,
                        measure,
                        peak.records,
                        name + " was typically " + AnomalyTextFormat.number(measure.observed()) + unit + " in "
                                + peak.records.count
                                + " records in a row where about " + AnomalyTextFormat.number(measure.expected())
                                + " is usual; the threshold is " + AnomalyTextFormat.number(measure.threshold())
                                + ", which its variation at other times does not reach."));
            }
        }
        return found;
    }
}
