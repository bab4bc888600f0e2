package io.synap.logs.analysis.report;

import io.synap.logs.analysis.anomaly.AnomalyFinding;
import io.synap.logs.analysis.anomaly.ExceptionGroup;
import io.synap.logs.analysis.classify.LogErrorCategory;
import io.synap.logs.analysis.classify.LogErrorSeverity;
import io.synap.logs.analysis.classify.PatternClassification;
import io.synap.logs.analysis.correlation.CorrelationFinding;
import io.synap.logs.analysis.duration.BottleneckDetector;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of an analysis, as it is stored and shown. Immutable. */
public record AnalysisReport(
        Summary summary,
        Quality quality,
        List<TopPattern> patterns,
        List<AnomalyFinding> anomalies,
        List<ExceptionGroup> exceptions,
        List<CorrelationFinding> correlations,
        List<BottleneckDetector.Bottleneck> bottlenecks,
        List<Step> timeline) {
    /**
     * @param errors records with the level error or fatal
     * @param classes the number of records of each class
     * @param partial why not all records were read; null if they were
     * @param limitsReached what was left out to bound the memory, as sentences
     */
    public record Summary(
            long records,
            long lines,
            long errors,
            long patterns,
            long anomalies,
            long correlations,
            @Nullable Long firstMs,
            @Nullable Long lastMs,
            Map<String, Long> levels,
            Map<String, Long> classes,
            @Nullable String partial,
            List<String> limitsReached) {}

    /**
     * Each is from 0 to 1. None compares the result with a known truth.
     *
     * @param accuracy the mean of two shares of the records: those in a known format, and those with a pattern
     * @param completion the share of the input that was read
     * @param confidence of the classes, weighted by records; null if nothing was classified
     */
    public record Quality(
            double score,
            @Nullable Double accuracy,
            double completion,
            @Nullable Double confidence) {
        /** The score is the completion times the mean of the others. It is 0 without records. */
        static Quality of(@Nullable Double accuracy, double completion, @Nullable Double confidence) {
            double mean = accuracy == null ? 0 : confidence == null ? accuracy : (accuracy + confidence) / 2;
            return new Quality(
                    BottleneckDetector.rounded(completion * mean),
                    accuracy == null ? null : BottleneckDetector.rounded(accuracy),
                    BottleneckDetector.rounded(completion),
                    confidence == null ? null : BottleneckDetector.rounded(confidence));
        }
    }

    /**
     * @param level the most severe one of its records
     * @param problemCount how many of its records report a problem; null if that is not known
     */
    public record TopPattern(
            String patternId,
            String template,
            long count,
            String level,
            long firstMs,
            long lastMs,
            String example,
            LogErrorCategory category,
            LogErrorSeverity severity,
            double confidence,
            List<PatternClassification.Evidence> evidence,
            @Nullable Long problemCount) {
        /** The records that report a problem, or else all. */
        public long problems() {
            return problemCount == null ? count : problemCount;
        }
    }

    public record Step(long startMs, long widthMs, long count, long errors) {}
}
