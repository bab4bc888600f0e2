package io.synap.logs.query.logql;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A pipeline stage.
 *
 * @param requirements for FILTERS_TEXT, the substrings that a line must contain; for ONLY_LABELS, the labels that
 *     the stage reads
 * @param processor transforms the line and returns false to drop it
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
