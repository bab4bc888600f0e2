package io.synap.logs.query.logql;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A step of a pipeline.
 *
 * @param requirements substrings that a line must have for FILTERS_TEXT; the labels that it reads for ONLY_LABELS
 * @param processor changes the entry, and says whether it stays
 */
record LogQlStage(Kind kind, List<String> requirements, Predicate<LogQlPipelineLine> processor) {
    /** A stage's effect, for filter pushdown. */
    enum Kind {
        FILTERS_TEXT,
        ONLY_LABELS,
        PARSES,
        FORMATS_LABELS,
        CHANGES_TEXT
    }

    /** A stage that drops no line. */
    static LogQlStage of(Kind kind, List<String> requirements, Consumer<LogQlPipelineLine> change) {
        return new LogQlStage(kind, requirements, entry -> {
            change.accept(entry);
            return true;
        });
    }
}
