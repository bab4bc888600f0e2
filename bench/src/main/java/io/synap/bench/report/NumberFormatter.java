package io.synap.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.OptionalDouble;

/**
 * Formats numbers with thousands separators, and with only as many significant digits as their spread justifies.
 * Thread-safe, no state.
 */
final class NumberFormatter {
    private NumberFormatter() {}

    /** Formats whole numbers exactly, and other values with three significant digits. */
    static String format(double value) {
        return value == Math.rint(value) ? String.format(Locale.ROOT, "%,.0f", value) : rounded(value, 3);
    }

    static String format(BenchSamples samples) {
        if (samples.median().isEmpty()) {
            return "–";
        }
        double median = samples.median().getAsDouble();
        double spread = samples.spread().orElse(0);
        return spread == 0 ? format(median) : rounded(median, digits(median, spread));
    }

    /** Returns 3 if the spread is less than one unit of the second significant digit, and 2 otherwise. */
    private static int digits(double value, double spread) {
        double magnitude = Math.abs(value);
        return spread * magnitude < Math.pow(10, Math.floor(Math.log10(magnitude)) - 1) ? 3 : 2;
    }

    private static String rounded(double value, int digits) {
        if (!Double.isFinite(value)) {
            return "–";
        }
        if (value == 0) {
            return "0";
        }

        BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(digits));
        int decimals = Math.max(0, digits - rounded.precision() + rounded.scale());
        return String.format(Locale.ROOT, "%,." + decimals + "f", rounded);
    }

    static String formatSpread(OptionalDouble spread) {
        return spread.isPresent() ? String.format(Locale.ROOT, "±%.0f %%", 100 * spread.getAsDouble()) : "";
    }

    /** Formats an axis tick label, such as {@code 2.5 M} or {@code 0.01}. */
    static String formatCompact(double value) {
        double magnitude = Math.abs(value);
        return magnitude >= 1e9
                ? plain(value / 1e9) + " G"
                : magnitude >= 1e6
                        ? plain(value / 1e6) + " M"
                        : magnitude >= 1e3 ? plain(value / 1e3) + " k" : plain(value);
    }

    private static String plain(double value) {
        return BigDecimal.valueOf(value)
                .round(new MathContext(4))
                .stripTrailingZeros()
                .toPlainString();
    }

    static String formatRatio(OptionalDouble ratio) {
        return ratio.isPresent() ? rounded(ratio.getAsDouble(), 2) + " ×" : "–";
    }
}
