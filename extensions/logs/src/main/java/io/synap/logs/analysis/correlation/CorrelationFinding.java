package io.synap.logs.analysis.correlation;

import org.jspecify.annotations.Nullable;

/**
 * Two subjects that co-occur more often than expected by chance. Immutable.
 *
 * @param support the number of episodes of {@code first} followed by {@code second} within {@code withinMs}
 * @param episodes the number of episodes of {@code first}; records at most {@code withinMs} apart form one episode
 * @param confidence support divided by episodes
 * @param expected the support expected by chance
 * @param lift support divided by expected
 * @param lagMs the median delay from first to second
 * @param direction {@code first_leads} or {@code unclear}
 * @param score the evidence relative to the sensitivity's threshold; at least 1
 * @param exampleMs the time of one supporting episode
 */
public record CorrelationFinding(
        Subject first,
        Subject second,
        int support,
        int episodes,
        double confidence,
        double expected,
        double lift,
        long lagMs,
        long withinMs,
        String direction,
        double score,
        long exampleMs,
        String explanation) {
    /**
     * A pattern, source or project. Immutable.
     *
     * @param level the highest log level of its records
     */
    public record Subject(
            String project,
            @Nullable String source,
            @Nullable String patternId,
            @Nullable String template,
            String level,
            long records) {}
}
