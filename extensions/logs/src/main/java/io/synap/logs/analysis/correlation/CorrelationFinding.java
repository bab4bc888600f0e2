package io.synap.logs.analysis.correlation;

import org.jspecify.annotations.Nullable;

/**
 * Two things that occur together more often than chance explains. Immutable.
 *
 * @param support how many episodes of the first were followed by the second within {@code withinMs}
 * @param episodes of the first; records with pauses of at most {@code withinMs} are one episode
 * @param confidence the support as a share of the episodes
 * @param expected the support that chance would give
 * @param lift the support as a multiple of that
 * @param lagMs the median time from the first to the second
 * @param direction {@code first_leads}, or {@code unclear}
 * @param score the evidence as a multiple of what the sensitivity demands; at least 1
 * @param exampleMs the time of an episode that was followed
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
     * A pattern, a source or a project. Immutable.
     *
     * @param level the most severe one of its records
     */
    public record Subject(
            String project,
            @Nullable String source,
            @Nullable String patternId,
            @Nullable String template,
            String level,
            long records) {}
}
