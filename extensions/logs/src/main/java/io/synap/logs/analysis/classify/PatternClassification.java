package io.synap.logs.analysis.classify;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A pattern's category and severity. Immutable.
 *
 * @param confidence from 0 to 1: the share of the evidence that is for the category. It is no probability
 * @param evidence that for the category first, the strongest first
 */
public record PatternClassification(
        LogErrorCategory category, LogErrorSeverity severity, double confidence, List<Evidence> evidence) {
    static final PatternClassification NO_ERROR =
            new PatternClassification(LogErrorCategory.NONE, LogErrorSeverity.NONE, 0, List.of());

    /**
     * One reason for a category, a severity or both.
     *
     * @param rule the id of a rule, {@code level}, or {@code correction:} or {@code similar:} and the id of a corrected pattern
     * @param matched the words as the log has them; for {@code similar:} the words that both templates have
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
