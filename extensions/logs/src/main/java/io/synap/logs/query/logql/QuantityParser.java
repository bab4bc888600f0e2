package io.synap.logs.query.logql;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Map;

/**
 * Parses numbers, durations and sizes as Loki does. All methods throw IllegalArgumentException for malformed input.
 * Stateless.
 */
public final class QuantityParser {
    private static final int LENGTH_MAX = 400;
    private static final long DAY_NANOS = 86_400_000_000_000L;
    private static final long NANOS_MAX = 100 * 365 * DAY_NANOS;
    private static final Map<String, Long> SHORT_UNITS = Map.of(
            "ns",
            1L,
            "us",
            1000L,
            "µs",
            1000L,
            "μs",
            1000L,
            "ms",
            1_000_000L,
            "s",
            1_000_000_000L,
            "m",
            60_000_000_000L,
            "h",
            3_600_000_000_000L);
    private static final Map<String, Long> LONG_UNITS =
            Map.of("d", DAY_NANOS, "w", 7 * DAY_NANOS, "y", 365 * DAY_NANOS);

    private QuantityParser() {}

    /** A duration of a query, such as 1h30m, 1.5s or 7d. */
    public static long nanos(String text) {
        BigDecimal nanos = duration(text, /* allowsLongUnits= */ true);
        if (nanos.abs().compareTo(BigDecimal.valueOf(NANOS_MAX)) > 0) {
            throw new IllegalArgumentException("a duration can be 100 years at most");
        }
        return nanos.longValue();
    }

    /** A duration in a label. Its largest unit is the hour. */
    public static double seconds(String text) {
        return duration(text, /* allowsLongUnits= */ false).toBigInteger().doubleValue() / 1e9;
    }

    /** A size such as 42, 1.5kB or "3 MiB". */
    public static double bytes(String text) {
        int digits = 0;
        while (digits < text.length() && (isNumberChar(text.charAt(digits)) || text.charAt(digits) == ',')) {
            digits++;
        }
        String unit = text.substring(digits).strip().toLowerCase(Locale.ROOT);
        unit = unit.endsWith("b") ? unit.substring(0, unit.length() - 1) : unit;
        int power = unit.isEmpty() ? 0 : "kmgtpe".indexOf(unit.charAt(0)) + 1;
        boolean isBinary = unit.length() == 2 && unit.charAt(1) == 'i';
        if (digits == 0 || (!unit.isEmpty() && power == 0) || (unit.length() > 1 && !isBinary)) {
            throw invalid("size", text);
        }
        return Math.floor(number(text.substring(0, digits).replace(",", "")) * Math.pow(isBinary ? 1024 : 1000, power));
    }

    /** A decimal number, NaN or Inf. */
    public static double number(String text) {
        if (text.isEmpty() || text.length() > LENGTH_MAX) {
            throw invalid("number", text);
        }
        // Double.parseDouble would also accept surrounding whitespace and suffixes such as "d".
        if (isNumberChar(text.charAt(text.length() - 1)) && text.charAt(0) > ' ') {
            try {
                return Double.parseDouble(text);
            } catch (NumberFormatException _) {
                throw invalid("number", text);
            }
        }
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "nan" -> Double.NaN;
            case "inf", "+inf", "infinity", "+infinity" -> Double.POSITIVE_INFINITY;
            case "-inf", "-infinity" -> Double.NEGATIVE_INFINITY;
            default -> throw invalid("number", text);
        };
    }

    private static BigDecimal duration(String text, boolean allowsLongUnits) {
        int next = text.startsWith("-") || text.startsWith("+") ? 1 : 0;
        if (next == text.length() || text.length() > LENGTH_MAX) {
            throw invalid("duration", text);
        }
        BigDecimal nanos = BigDecimal.ZERO;
        if (text.substring(next).equals("0")) {
            return nanos;
        }
        while (next < text.length()) {
            int unitStart = runEnd(text, next, /* isNumber= */ true);
            int end = runEnd(text, unitStart, /* isNumber= */ false);
            String digits = text.substring(next, unitStart);
            String unit = text.substring(unitStart, end);
            Long factor =
                    allowsLongUnits && LONG_UNITS.containsKey(unit) ? LONG_UNITS.get(unit) : SHORT_UNITS.get(unit);
            if (factor == null
                    || digits.isEmpty()
                    || digits.equals(".")
                    || digits.indexOf('.') != digits.lastIndexOf('.')) {
                throw invalid("duration", text);
            }
            nanos = nanos.add(new BigDecimal(digits).multiply(BigDecimal.valueOf(factor)));
            next = end;
        }
        return text.startsWith("-") ? nanos.negate() : nanos;
    }

    private static int runEnd(String text, int start, boolean isNumber) {
        int end = start;
        while (end < text.length() && isNumberChar(text.charAt(end)) == isNumber) {
            end++;
        }
        return end;
    }

    private static boolean isNumberChar(char character) {
        return LogQlLexer.isDigit(character) || character == '.';
    }

    private static IllegalArgumentException invalid(String kind, String text) {
        return new IllegalArgumentException(
                "not a valid " + kind + ": " + GoStringLiterals.quote(text.substring(0, Math.min(text.length(), 80))));
    }
}
