package io.synap.logs.analysis.report;

import java.util.List;
import java.util.Map;

/**
 * The compared fields of an analysis. Immutable.
 *
 * @param patterns the most frequent first
 * @param unlistedMax no pattern that is missing in the list has more records
 * @param classes the number of records of each class
 */
public record AnalysisComparisonInput(
        long records,
        boolean partial,
        List<Item> patterns,
        long unlistedMax,
        Map<String, Long> classes,
        List<Timing> durations) {
    static final int PATTERNS_MAX = 2000;

    public record Item(String id, String template, long count, String category) {}

    public record Timing(String patternId, String name, long count, double p50Ms, double p95Ms, double p99Ms) {}
}
