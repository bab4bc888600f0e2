package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.store.UploadedFileIds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The records of one pattern, one source or a whole project over time. Confined to one thread. */
final class LogCountSeries {
    /** The numbers of a finding. */
    record Measure(double score, double observed, double expected, double threshold) {}

    /** Empty for a project. */
    final String id;

    /** Null unless it is a pattern. */
    final @Nullable String template;

    final LogCountBucket total = new LogCountBucket();
    LogEntryLevel level = LogEntryLevel.UNKNOWN;
    /** The source of all records of a pattern; null if they have several. */
    @Nullable
    LogCountSeries source;
    /** By time divided by the step of {@link TimeBucketCounts}; null if the counts over time are not kept. */
    @Nullable
    Map<Long, LogCountBucket> buckets = new HashMap<>(2);

    LogCountSeries(String id, @Nullable String template) {
        this.id = id;
        this.template = template;
    }

    boolean isPattern() {
        return template != null;
    }

    boolean isError() {
        return level.compareTo(LogEntryLevel.ERROR) >= 0;
    }

    /** A file ends without falling silent. */
    boolean isFile() {
        return !isPattern() && UploadedFileIds.matches(id);
    }

    String noun() {
        return isPattern() ? "pattern" : id.isEmpty() ? "project" : "source";
    }

    AnomalyFinding finding(
            Kind kind, long fromMillis, long toMillis, Measure measure, LogCountBucket example, String explanation) {
        LogCountSeries origin = isPattern() ? source : this;
        return new AnomalyFinding(
                kind,
                fromMillis,
                toMillis,
                RobustStatistics.round(measure.score()),
                RobustStatistics.round(measure.observed()),
                RobustStatistics.round(measure.expected()),
                RobustStatistics.round(measure.threshold()),
                explanation,
                example.recordId(),
                level.text(),
                isPattern() ? id : null,
                template,
                origin == null || origin.id.isEmpty() ? null : origin.id,
                null,
                List.of(),
                null);
    }
}
