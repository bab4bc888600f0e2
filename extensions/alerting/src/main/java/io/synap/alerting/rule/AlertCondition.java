package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertMatch;
import io.synap.alerting.notification.AlertTransitionBatch;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Tells for which groups a {@link AlertConditionSpec} holds. Confined to one thread at a time, which may wait. */
interface AlertCondition {
    /**
     * When a condition is evaluated.
     *
     * @param watermarkMillis all lines that were received before this time are processed
     * @param previousWatermarkMillis the same of the evaluation before
     * @param ingestingSinceMillis since this time the server has accepted lines without a pause, so missing lines mean something
     * @param firing the labels of the alerts that fire; a pause does not resolve them
     */
    record EvaluationContext(
            long watermarkMillis, long previousWatermarkMillis, long ingestingSinceMillis, Set<Map<String, String>> firing, int groupsMax) {
        /** Whether it counts that a group had too few lines from this time on. */
        boolean isAbsenceReliable(Map<String, String> labels, long fromMillis) {
            return fromMillis >= ingestingSinceMillis || firing.contains(labels);
        }
    }

    /** @param omitted groups above the limit */
    record Outcome(List<AlertMatch> matches, long omitted) {
        /** Those that fire already keep their place. */
        static Outcome limited(Collection<AlertMatch> candidates, EvaluationContext context) {
            List<AlertMatch> kept = candidates.stream()
                    .sorted(Comparator.comparing(match -> !context.firing().contains(match.labels())))
                    .limit(context.groupsMax())
                    .toList();
            return new Outcome(kept, (long) candidates.size() - kept.size());
        }
    }

    /** Empty if what it reads is behind; the alerts then stay as they are. */
    Optional<Outcome> evaluate(EvaluationContext context);

    /** Called when the channels have got the changes of an evaluation. */
    default void onPublished(AlertTransitionBatch batch) {}

    /** Such as {@code 5 min}. */
    static String formatDuration(long millis) {
        if (millis % 3_600_000 == 0) {
            return millis / 3_600_000 + " h";
        }
        return millis % 60_000 == 0 ? millis / 60_000 + " min" : formatNumber((double) millis / 1000) + " s";
    }

    static String formatNumber(double value) {
        return Double.isFinite(value)
                ? new BigDecimal(value, new MathContext(9)).stripTrailingZeros().toPlainString()
                : Double.toString(value);
    }
}
