package io.synap.logs.analysis.anomaly;

import com.fasterxml.jackson.annotation.JsonValue;
import io.synap.logs.parse.LogEntryLevel;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One anomaly. The kind gives the unit of {@code observed}, {@code expected} and {@code threshold}. Immutable.
 *
 * @param toMs the first time after it
 * @param score the evidence as a multiple of what the sensitivity demands; at least 1
 * @param explanation the threshold and its reason
 * @param recordId of an example; for a silence, of a record before it. {@link RecentAnomalyDetector} leaves it null
 * @param level the most severe one of the pattern or the source
 * @param relatedPatternIds up to 100 further patterns that did the same at the same time
 * @param change null unless it is a part of an incident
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
     * The place of a finding in an incident.
     *
     * @param incident its number; 1 is the largest
     * @param beganMs the start of the incident
     * @param resolutionMs how exactly the start of the finding is known
     * @param evidence an excerpt of its first record; for a silence, of the last one or empty
     * @param precededBy rare records of the service just before it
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

        /** The kind that includes this one. Every release knows it. */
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

    /** Its kind, as a heading. */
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
