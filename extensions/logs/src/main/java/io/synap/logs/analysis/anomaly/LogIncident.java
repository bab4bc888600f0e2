package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import java.util.List;

/**
 * A group of changes that began together. Immutable.
 *
 * @param findings never empty, with the probable cause first
 */
public record LogIncident(long fromMillis, long toMillis, List<AnomalyFinding> findings) {
    /** A new error pattern belongs to the incident only if it appears within this time of the incident's start. */
    private static final long ONSET_MILLIS = 120_000;
    /** Anomalies that start later than this into an incident may be unrelated to it. */
    private static final long EXCLUSIVE_MILLIS = 3_600_000;

    /** Whether a pattern count finding, detected in windows of this width, is a duplicate of this incident. */
    public boolean explains(AnomalyFinding other, long windowMillis) {
        long margin = Math.max(windowMillis, ErrorChangeDetector.ONSET_WINDOW_MILLIS);
        if (!other.overlaps(fromMillis - margin, toMillis + margin)) {
            return false;
        }
        String pattern = other.patternId();
        boolean isNewError = other.kind() == Kind.NEW_PATTERN && other.concernsErrorPattern();
        // An overlapping finding is a duplicate if it concerns a whole source or one of the incident's patterns, starts
        // with the recovery, or starts soon after the onset.
        return pattern == null
                || hasPattern(pattern)
                || (!isNewError && other.fromMs() >= toMillis - margin)
                || other.fromMs() <= fromMillis + margin + (isNewError ? ONSET_MILLIS : EXCLUSIVE_MILLIS);
    }

    /** Whether the incident continues up to the last record. */
    public boolean isOngoing() {
        return findings.stream()
                .anyMatch(
                        finding -> finding.change() != null && finding.change().ongoing());
    }

    public boolean hasPattern(String id) {
        return findings.stream()
                .anyMatch(finding -> id.equals(finding.patternId())
                        || finding.relatedPatternIds().contains(id));
    }
}
