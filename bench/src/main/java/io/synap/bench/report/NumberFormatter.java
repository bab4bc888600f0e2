package io.synap.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.OptionalDouble;

/** Formats numbers with at least three significant digits and with thousands separators. Thread-safe, no state. */
final class NumberFormatter {
    private NumberFormatter() {}

    static String show(double value) {
        double size = Math.abs(value);
        String format = size >= 100 || size == 0 ? "%,.0f" : size >= 10 ? "%.1f" : size >= 1 ? "%.2f" : "%.3f";
        return String.format(Locale.ROOT, format, value);
    }

    static String show(OptionalDouble value) {
        return value.isPresent() ? show(value.getAsDouble()) : "–";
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
        return ratio.isPresent() ? String.format(Locale.ROOT, "%.2f ×", ratio.getAsDouble()) : "–";
    }
}
