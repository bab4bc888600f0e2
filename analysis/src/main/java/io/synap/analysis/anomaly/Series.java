package io.synap.analysis.anomaly;

import io.synap.analysis.anomaly.Finding.Kind;
import io.synap.analysis.parse.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The records of one pattern, one source or a whole project over time. Confined to one thread. */
final class Series {
    /** The numbers of a finding. */
    record Measure(double score, double observed, double expected, double threshold) {}

    /** Empty for a project. */
    final String id;

    /** Null unless it is a pattern. */
    final @Nullable String template;

    final Cell all = new Cell();
    Level level = Level.UNKNOWN;
    /** The source of all records of a pattern; null if they have several. */
    @Nullable
    Series source;
    /** By time divided by the step of {@link Counts}; null if the counts over time are not kept. */
    @Nullable
    Map<Long, Cell> cells = new HashMap<>(2);

    Series(String id, @Nullable String template) {
        this.id = id;
        this.template = template;
    }

    boolean isPattern() {
        return template != null;
    }

    boolean isError() {
        return level.compareTo(Level.ERROR) >= 0;
    }

    /** A file ends without falling silent. */
    boolean isFile() {
        return !isPattern() && id.matches("file-[0-9a-f]{16}");
    }

    String noun() {
        return isPattern() ? "pattern" : id.isEmpty() ? "project" : "source";
    }

    Finding finding(Kind kind, long fromMillis, long toMillis, Measure measure, Cell example, String explanation) {
        Series origin = isPattern() ? source : this;
        return new Finding(
                kind,
                fromMillis,
                toMillis,
                Robust.round(measure.score()),
                Robust.round(measure.observed()),
                Robust.round(measure.expected()),
                Robust.round(measure.threshold()),
                explanation,
                example.recordId(),
                level.text(),
                isPattern() ? id : null,
                template,
                origin == null || origin.id.isEmpty() ? null : origin.id,
                null,
                List.of());
    }
}
