package io.synap.logs.analysis.anomaly;

import com.fasterxml.jackson.annotation.JsonValue;
import io.synap.logs.parse.LogEntryLevel;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One detected anomaly. Its kind determines the unit of {@code observed}, {@code expected} and {@code threshold}.
 * Immutable.
 *
 * @param toMs the exclusive end time
 * @param score the evidence relative to the sensitivity's threshold; at least 1
 * @param explanation describes the threshold and its derivation
 * @param recordId an example record, or for a silence a preceding record; null from {@link RecentAnomalyDetector}
 * @param level the highest log level of the pattern or source
 * @param relatedPatternIds up to 100 other patterns with the same anomaly at the same time
 * @param change null unless the finding belongs to an incident
 */
public record AnomalyFinding(
        Kind kind,
        long fromMs,
        long toMs,
        double score,
        double observed,
        double expected,
        double threshold,
        String explanation,
        @Nullable String recordId,
        String level,
        @Nullable String patternId,
        @Nullable String template,
        @Nullable String source,
        @Nullable String session,
        List<String> relatedPatternIds,
        @Nullable Change change) {
    /**
     * The incident details of a finding.
     *
     * @param incident the incident's rank; 1 is the largest
     * @param beganMs the start of the incident
     * @param resolutionMs the precision of the finding's start time
     * @param evidence an excerpt of the first record; for a silence, of the last record or empty
     * @param precededBy rare records that the service logged just before the change
     */
    public record Change(
            int incident,
            long beganMs,
            long resolutionMs,
            boolean ongoing,
            String service,
            @Nullable String route,
            @Nullable String exception,
            @Nullable String origin,
            long records,
            String evidence,
            List<String> precededBy) {}

    /** An anomaly type. */
    public enum Kind {
        NEW_PATTERN,
        FREQUENCY,
        MIX,
        SESSION,
        VALUE,
        SILENCE,
        ERROR_RATE,
        STATUS,
        LATENCY;

        /** Returns the broader kind that includes this one and that all releases understand. */
        public Kind general() {
            return switch (this) {
                case ERROR_RATE, STATUS -> FREQUENCY;
                case LATENCY -> VALUE;
                case NEW_PATTERN, FREQUENCY, MIX, SESSION, VALUE, SILENCE -> this;
            };
        }

        @JsonValue
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns a display title for the finding's kind. */
    public String title() {
        return switch (kind) {
            case NEW_PATTERN -> "First appearance";
            case FREQUENCY -> observed > expected ? "More records than usual" : "Fewer records than usual";
            case SILENCE -> "Silence";
            case ERROR_RATE -> "More errors";
            case STATUS -> "Failed requests";
            case LATENCY -> "Higher latency";
            case MIX, SESSION, VALUE -> "Unusual " + kind.text();
        };
    }

    boolean concernsErrorPattern() {
        return patternId != null && LogEntryLevel.of(level).compareTo(LogEntryLevel.ERROR) >= 0;
    }

    boolean overlaps(long from, long to) {
        return fromMs < to && from < toMs;
    }

    AnomalyFinding copyWith(@Nullable String exampleRecordId, @Nullable String newSession, List<String> related) {
        return copyWith(kind, exampleRecordId, newSession, related);
    }

    AnomalyFinding withKind(Kind newKind) {
        return copyWith(newKind, recordId, session, relatedPatternIds);
    }

    private AnomalyFinding copyWith(
            Kind newKind, @Nullable String exampleRecordId, @Nullable String newSession, List<String> related) {
        return new AnomalyFinding(
                newKind,
                fromMs,
                toMs,
                score,
                observed,
                expected,
                threshold,
                explanation,
                exampleRecordId,
                level,
                patternId,
                template,
                source,
                newSession,
                related,
                change);
    }
}
