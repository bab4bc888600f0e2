package io.synap.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.OptionalDouble;

/** Formats numbers with the digits that their spread supports, and with thousands separators. Thread-safe, no state. */
final class NumberFormatter {
    private NumberFormatter() {}

    /** A whole number is a count, and stays exact. Any other has three significant digits. */
    static String show(double value) {
        return value == Math.rint(value) ? String.format(Locale.ROOT, "%,.0f", value) : rounded(value, 3);
    }

    static String show(BenchSamples samples) {
        if (samples.median().isEmpty()) {
            return "–";
        }
        double median = samples.median().getAsDouble();
        double spread = samples.spread().orElse(0);
        return spread == 0 ? show(median) : rounded(median, digits(median, spread));
    }

    /** Three significant digits if the spread is less than one unit of the second, and otherwise two. */
    private static int digits(double value, double spread) {
        double size = Math.abs(value);
        return spread * size < Math.pow(10, Math.floor(Math.log10(size)) - 1) ? 3 : 2;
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

    static String showSpread(OptionalDouble spread) {
        return spread.isPresent() ? String.format(Locale.ROOT, "±%.0f %%", 100 * spread.getAsDouble()) : "";
    }

    /** A short form for the mark of an axis, such as {@code 2.5 M} or {@code 0.01}. */
    static String showShort(double value) {
        double size = Math.abs(value);
        return size >= 1e9
                ? plain(value / 1e9) + " G"
                : size >= 1e6 ? plain(value / 1e6) + " M" : size >= 1e3 ? plain(value / 1e3) + " k" : plain(value);
    }

    private static String plain(double value) {
        return BigDecimal.valueOf(value)
                .round(new MathContext(4))
                .stripTrailingZeros()
                .toPlainString();
    }

    static String showRatio(OptionalDouble ratio) {
        return ratio.isPresent() ? rounded(ratio.getAsDouble(), 2) + " ×" : "–";
    }
}
