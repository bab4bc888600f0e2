package io.synap.logs.analysis.anomaly;

import io.synap.extension.text.TextTruncation;
import java.math.BigDecimal;
import java.math.MathContext;

/** Formats numbers, durations and log text for explanations. Stateless. */
public final class AnomalyTextFormat {
    private static final int CHARS_MAX = 200;
    private static final long[] UNIT_MILLIS = {86_400_000, 3_600_000, 60_000, 1000, 1};
    private static final String[] UNITS = {" d", " h", " min", " s", " ms"};

    private AnomalyTextFormat() {}

    /** Formats to three significant digits, or as an integer from 100 upwards. */
    public static String number(double value) {
        return Math.abs(value) >= 100
                ? Long.toString(Math.round(value))
                : new BigDecimal(value, new MathContext(3)).stripTrailingZeros().toPlainString();
    }

    public static String duration(double millis) {
        int unit = 0;
        while (unit < UNITS.length - 1 && Math.abs(millis) < UNIT_MILLIS[unit]) {
            unit++;
        }
        return number(millis / (double) UNIT_MILLIS[unit]) + UNITS[unit];
    }

    /** Abridges log text for use in an explanation. */
    public static String abridge(String text) {
        return TextTruncation.abridge(text, CHARS_MAX);
    }
}
