package io.synap.logs.query.logql;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A step of a pipeline.
 *
 * @param needs substrings that a line must have for FILTERS_TEXT; the labels that it reads for ONLY_LABELS
 * @param passes changes the entry, and says whether it stays
 */
record LogQlStage(Kind kind, List<String> needs, Predicate<LogQlPipelineLine> passes) {
    /** A stage's effect, for filter pushdown. */
    enum Kind {
        FILTERS_TEXT,
        ONLY_LABELS,
        PARSES,
        FORMATS_LABELS,
        CHANGES_TEXT
    }

    /** A stage that drops no line. */
    static LogQlStage of(Kind kind, List<String> needs, Consumer<LogQlPipelineLine> change) {
        return new LogQlStage(kind, needs, entry -> {
            change.accept(entry);
            return true;
        });
    }
}
