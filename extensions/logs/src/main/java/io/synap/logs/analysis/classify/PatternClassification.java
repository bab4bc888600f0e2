package io.synap.logs.analysis.classify;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A pattern's category and severity. Immutable.
 *
 * @param confidence the fraction of the evidence that supports the category, from 0 to 1; not a probability
 * @param evidence supporting evidence first, each part by descending weight
 */
public record PatternClassification(
        LogErrorCategory category, LogErrorSeverity severity, double confidence, List<Evidence> evidence) {
    static final PatternClassification NO_ERROR =
            new PatternClassification(LogErrorCategory.NONE, LogErrorSeverity.NONE, 0, List.of());

    /**
     * One piece of evidence for a category, a severity or both.
     *
     * @param rule a rule id, {@code level}, or a corrected pattern's id prefixed with {@code correction:} or
     *     {@code similar:}
     * @param matched the matching log text; for {@code similar:}, the words shared by both templates
     */
    public record Evidence(
            String rule,
            @Nullable LogErrorCategory category,
            @Nullable LogErrorSeverity severity,
            String matched,
            double weight) {}

    /** Whether the pattern reports an error or a warning. */
    public boolean reportsError() {
        return category != LogErrorCategory.NONE;
    }
}
