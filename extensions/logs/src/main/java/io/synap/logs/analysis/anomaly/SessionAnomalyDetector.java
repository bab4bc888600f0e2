package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds sessions with an unusual mix of patterns: a usual step is missing, two steps that exclude each other are both there, or
 * there are far too many records. Of too many sessions it keeps a sample by the hash of their names. Confined to one thread.
 */
final class SessionAnomalyDetector {
    private static final int SESSIONS_MAX = 30_000;
    private static final int PATTERNS_MAX = 32;
    private static final int SESSIONS_MIN = 30;

    private static final class Session {
        final String name;
        final LogCountBucket all = new LogCountBucket();
        final List<LogCountSeries> patterns = new ArrayList<>(4);
        /** A bit for each of the most common patterns. */
        long steps;

        Session(String name) {
            this.name = name;
        }
    }

    private final Map<String, Session> sessions = new HashMap<>();
    private final String attribute;
    private final AnomalySensitivity sensitivity;
    private final Set<String> limits;
    /** A session is kept if its hash starts with so many zeros. */
    private int zeros;

    SessionAnomalyDetector(String attribute, AnomalySensitivity sensitivity, Set<String> limits) {
        this.attribute = attribute;
        this.sensitivity = sensitivity;
        this.limits = limits;
    }

    void add(Found record, LogCountSeries pattern) {
        String name = AnomalyTextFormat.cut(
                switch (attribute) {
                    case "trace_id" -> record.entry().traceId();
                    case "thread" -> record.entry().thread();
                    default -> record.entry().fields().getOrDefault(attribute, "");
                });
        if (name.isEmpty() || !isKept(name)) {
            return;
        }
        Session session = sessions.computeIfAbsent(name, Session::new);
        session.all.add(record);
        if (session.patterns.size() < PATTERNS_MAX && !session.patterns.contains(pattern)) {
            session.patterns.add(pattern);
        }
        while (sessions.size() > SESSIONS_MAX) {
            zeros++;
            sessions.keySet().removeIf(each -> !isKept(each));
            limits.add("There are more than " + SESSIONS_MAX + " sessions; a sample of them was examined.");
        }
    }

    private boolean isKept(String name) {
        return Long.numberOfLeadingZeros(name.hashCode() * 0x9E3779B97F4A7C15L) >= zeros;
    }

    List<AnomalyFinding> findings(long startMillis, long endMillis) {
        if (sessions.size() < SESSIONS_MIN) {
            return List.of();
        }
        // A session at either end of the records can be incomplete.
        long[] lengths = sessions.values().stream()
                .mapToLong(each -> each.all.lastMillis - each.all.firstMillis)
                .sorted()
                .toArray();
        long margin = 2 * lengths[lengths.length * 95 / 100];
        List<Session> whole = sessions.values().stream()
                .filter(each ->
                        each.all.lastMillis > startMillis + margin && each.all.firstMillis < endMillis - 1 - margin)
                .toList();
        Map<String, AnomalyFinding> found = new HashMap<>();
        if (whole.size() >= SESSIONS_MIN) {
            rules(
                    whole.stream()
                            .filter(each -> each.patterns.size() < PATTERNS_MAX)
                            .toList(),
                    found);
            sizes(whole, found);
        }
        return List.copyOf(found.values());
    }

    private static List<LogCountSeries> markSteps(List<Session> all) {
        Map<LogCountSeries, Integer> counts = new HashMap<>();
        all.forEach(session -> session.patterns.forEach(each -> counts.merge(each, 1, Integer::sum)));
        List<LogCountSeries> steps = counts.entrySet().stream()
                .filter(each -> each.getValue() >= SESSIONS_MIN)
                .sorted(Map.Entry.<LogCountSeries, Integer>comparingByValue()
                        .reversed()
                        .thenComparing(each -> each.getKey().id))
                .limit(Long.SIZE)
                .map(Map.Entry::getKey)
                .toList();
        for (Session session : all) {
            session.steps = session.patterns.stream()
                    .mapToInt(steps::indexOf)
                    .filter(step -> step >= 0)
                    .mapToLong(step -> 1L << step)
                    .sum();
        }
        return steps;
    }

    private void rules(List<Session> all, Map<String, AnomalyFinding> found) {
        List<LogCountSeries> steps = markSteps(all);
        int[][] both = new int[steps.size()][steps.size()];
        for (Session session : all) {
            for (long one = session.steps; one != 0; one &= one - 1) {
                for (long other = session.steps; other != 0; other &= other - 1) {
                    both[Long.numberOfTrailingZeros(one)][Long.numberOfTrailingZeros(other)]++;
                }
            }
        }
        for (int one = 0; one < steps.size(); one++) {
            for (int other = 0; other < steps.size(); other++) {
                double with = both[one][one];
                double share = (double) both[other][other] / all.size();
                String pair = "\"" + AnomalyTextFormat.cut(String.valueOf(steps.get(one).template)) + "\"";
                long mask = 1L << one | 1L << other;
                Measure missing = exception(with - both[one][other], with);
                if (missing != null) {
                    String text = "The session lacks this pattern, as only "
                            + AnomalyTextFormat.number(with - both[one][other]) + " of the "
                            + AnomalyTextFormat.number(with) + " sessions with " + pair + " do";
                    report(all, mask, 1L << one, steps.get(other), missing, text, found);
                }
                Measure extra = exception(both[one][other], with * share);
                if (extra != null && one < other) {
                    String text = "The session has this pattern and " + pair + ", as only " + both[one][other]
                            + " sessions do where chance would give " + AnomalyTextFormat.number(with * share);
                    report(all, mask, mask, steps.get(other), extra, text, found);
                }
            }
        }
    }

    /** Null unless so many cases among all are an exception. */
    private @Nullable Measure exception(double cases, double all) {
        double threshold = Math.min(sensitivity.few, sensitivity.rare * all);
        return cases == 0 || cases > threshold
                ? null
                : new Measure(1 + Math.log10(sensitivity.rare * all / cases), cases, all, threshold);
    }

    private static void report(
            List<Session> all,
            long mask,
            long steps,
            LogCountSeries pattern,
            Measure measure,
            String text,
            Map<String, AnomalyFinding> found) {
        String explanation =
                text + "; up to " + AnomalyTextFormat.number(measure.threshold()) + " sessions count as an exception.";
        all.stream()
                .filter(each -> (each.steps & mask) == steps)
                .forEach(each -> report(each, pattern, measure, explanation, found));
    }

    private static void report(
            Session session, LogCountSeries pattern, Measure measure, String text, Map<String, AnomalyFinding> found) {
        AnomalyFinding finding = pattern.finding(
                Kind.SESSION, session.all.firstMillis, session.all.lastMillis + 1, measure, session.all, text);
        found.merge(
                session.name,
                finding.with(finding.recordId(), session.name, List.of()),
                (one, other) -> other.score() > one.score() ? other : one);
    }

    private void sizes(List<Session> all, Map<String, AnomalyFinding> found) {
        double[] sizes = all.stream()
                .mapToDouble(each -> (double) each.all.count)
                .sorted()
                .toArray();
        double threshold = ValueOutlierDetector.fence(
                rank -> sizes[(int) (sizes.length - 1 - rank)],
                sizes.length,
                Math.max(3, sizes.length / 100),
                sensitivity.logOdds(1));
        double median = RobustStatistics.median(sizes);
        for (Session each : all) {
            double size = (double) each.all.count;
            if (size > threshold) {
                report(
                        each,
                        each.patterns.stream()
                                .max(Comparator.comparing((LogCountSeries pattern) -> pattern.level)
                                        .thenComparing(pattern -> pattern.id))
                                .orElseThrow(),
                        new Measure(1 + Math.log10(size / threshold), size, median, threshold),
                        "The session has " + each.all.count + " records where " + AnomalyTextFormat.number(median)
                                + " are usual; the threshold is " + AnomalyTextFormat.number(threshold)
                                + ", which the spread of the other sessions does not reach.",
                        found);
            }
        }
    }
}
