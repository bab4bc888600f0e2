package io.synap.logs.query.logql;

import java.math.BigDecimal;
import java.util.List;

/**
 * The result of a metric query.
 *
 * @param series sorted by labels, unless an instant query sorts them; each has a value at one step at least
 * @param isScalar the query consists of numbers; it has one series without labels
 * @param isPartial the time limit has ended the reading, so lines are missing from the values
 */
public record LogQlMetricResult(List<LogQlSeries> series, QueryTimeSteps steps, boolean isScalar, boolean isPartial) {
    /** A value as Loki writes it: no exponent, no needless fraction; NaN, +Inf, -Inf. */
    public static String text(double value) {
        if (Double.isFinite(value)) {
            return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
        }
        return Double.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
    }
}
