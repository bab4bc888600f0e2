package io.synap.logs.analysis.report;

import java.util.List;
import java.util.Map;

/**
 * The data of an analysis that comparisons use. Immutable.
 *
 * @param patterns ordered by descending count
 * @param unlistedMax an upper bound on the count of any pattern not in the list
 * @param classes the record count per error category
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
