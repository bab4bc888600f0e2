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
     * @param millis all lines that were received before this time are processed
     * @param lastMillis the same of the evaluation before
     * @param awakeMillis since this time the server has accepted lines without a pause, so missing lines mean something
     * @param firing the labels of the alerts that fire; a pause does not resolve them
     */
    record EvaluationContext(
            long millis, long lastMillis, long awakeMillis, Set<Map<String, String>> firing, int groupsMax) {
        /** Whether it counts that a group had too few lines from this time on. */
        boolean trustsLack(Map<String, String> labels, long fromMillis) {
            return fromMillis >= awakeMillis || firing.contains(labels);
        }
    }

    /** @param omitted groups above the limit */
    record Outcome(List<AlertMatch> findings, long omitted) {
        /** Those that fire already keep their place. */
        static Outcome limited(Collection<AlertMatch> all, EvaluationContext moment) {
            List<AlertMatch> kept = all.stream()
                    .sorted(Comparator.comparing(each -> !moment.firing().contains(each.labels())))
                    .limit(moment.groupsMax())
                    .toList();
            return new Outcome(kept, (long) all.size() - kept.size());
        }
    }

    /** Empty if what it reads is behind; the alerts then stay as they are. */
    Optional<Outcome> evaluate(EvaluationContext moment);

    /** Called when the channels have got the changes of an evaluation. */
    default void reported(AlertTransitionBatch report) {}

    /** Such as {@code 5 min}. */
    static String time(long millis) {
        if (millis % 3_600_000 == 0) {
            return millis / 3_600_000 + " h";
        }
        return millis % 60_000 == 0 ? millis / 60_000 + " min" : number((double) millis / 1000) + " s";
    }

    static String number(double value) {
        return Double.isFinite(value)
                ? new BigDecimal(value, new MathContext(9)).stripTrailingZeros().toPlainString()
                : Double.toString(value);
    }
}
