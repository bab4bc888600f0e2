package io.synap.logs.query.logql;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Formats template values as Go does. Methods throw IllegalArgumentException for unsupported values or formats.
 * Stateless.
 */
final class GoValueFormatter {
    /** Pairs of a Go time layout element and its Java pattern, with longer elements first. */
    private static final List<String> LAYOUT = List.of(
            "January",
            "MMMM",
            "Monday",
            "EEEE",
            "Jan",
            "MMM",
            "Mon",
            "EEE",
            "MST",
            "'UTC'",
            "2006",
            "uuuu",
            "Z07:00",
            "X".repeat(3),
            "Z0700",
            "XX",
            "-07:00",
            "xxx",
            "-0700",
            "xx",
            ".000000000",
            ".SSSSSSSSS",
            ".000000",
            ".SSSSSS",
            ".000",
            ".SSS",
            "002",
            "DDD",
            "01",
            "MM",
            "02",
            "dd",
            "_2",
            "ppd",
            "03",
            "hh",
            "04",
            "mm",
            "05",
            "ss",
            "06",
            "uu",
            "15",
            "HH",
            "PM",
            "a",
            "1",
            "M",
            "2",
            "d",
            "3",
            "h",
            "4",
            "m",
            "5",
            "s");

    private GoValueFormatter() {}

    static String text(Object value) {
        return switch (value) {
            case Double number -> number(number);
            case Instant time -> date("2006-01-02 15:04:05.999999999 -0700 MST", time);
            case Map<?, ?> labels ->
                labels.entrySet().stream()
                        .map(label -> label.getKey() + ":" + label.getValue())
                        .collect(Collectors.joining(" ", "map[", "]"));
            default -> value.toString();
        };
    }

    /** The time in UTC, in a layout such as "2006-01-02 15:04:05". */
    static String date(String layout, Instant time) {
        StringBuilder text = new StringBuilder();
        int next = 0;
        while (next < layout.length()) {
            int elementIndex = 0;
            while (elementIndex < LAYOUT.size() && !layout.startsWith(LAYOUT.get(elementIndex), next)) {
                elementIndex += 2;
            }
            // In a Go layout, ".999" means fractional seconds without trailing zeros.
            if (layout.startsWith(".9", next)) {
                int start = ++next;
                while (layout.startsWith("9", next)) {
                    next++;
                }
                BigDecimal fraction = BigDecimal.valueOf(time.get(ChronoField.NANO_OF_SECOND), 9)
                        .setScale(Math.min(9, next - start), RoundingMode.DOWN);
                text.append(fraction.stripTrailingZeros().toPlainString().substring(1));
            } else if (elementIndex < LAYOUT.size()) {
                text.append(DateTimeFormatter.ofPattern(LAYOUT.get(elementIndex + 1), Locale.US)
                        .format(time.atOffset(ZoneOffset.UTC)));
                next += LAYOUT.get(elementIndex).length();
            } else {
                text.append(layout.charAt(next++));
            }
        }
        return text.toString();
    }

    /** The verbs s, v, q, d, x, f and t, with the flags "-", "+" and "0", a width and a precision. */
    static String printf(String format, List<Object> arguments) {
        StringBuilder text = new StringBuilder();
        Iterator<Object> values = arguments.iterator();
        int next = 0;
        for (int percent = format.indexOf('%'); percent >= 0; percent = format.indexOf('%', next)) {
            int verbIndex = percent + 1;
            while (verbIndex < format.length() && "-+.0123456789".indexOf(format.charAt(verbIndex)) >= 0) {
                verbIndex++;
            }
            text.append(format, next, percent);
            if (format.startsWith("%", verbIndex)) {
                text.append('%');
            } else if (verbIndex == format.length() || !values.hasNext()) {
                throw new IllegalArgumentException("printf lacks a verb or an argument");
            } else {
                text.append(formatArgument(
                        format.substring(percent + 1, verbIndex), format.charAt(verbIndex), values.next()));
            }
            GoTemplate.checkLength(text.length());
            next = verbIndex + 1;
        }
        return text.append(format, next, format.length()).toString();
    }

    private static String formatArgument(String options, char verb, Object value) {
        int dot = options.indexOf('.');
        String flagsAndWidth = dot < 0 ? options : options.substring(0, dot);
        String digits = flagsAndWidth.replace("-", "").replace("+", "");
        int width = Integer.parseInt("0" + digits);
        int precision = dot < 0 ? -1 : Integer.parseInt("0" + options.substring(dot + 1));
        String text;
        if (verb == 'f' && value instanceof Double number && precision < 100) {
            text = Double.isFinite(number)
                    ? new BigDecimal(number)
                            .setScale(precision < 0 ? 6 : precision, RoundingMode.HALF_EVEN)
                            .toPlainString()
                    : number(number);
        } else if ((verb == 'd' || verb == 'x') && value instanceof Long number) {
            text = Long.toString(number, verb == 'd' ? 10 : 16);
        } else if ("svqt".indexOf(verb) >= 0) {
            text = precision < 0 ? text(value) : GoTemplateStringFunctions.substring(text(value), 0, precision);
            text = verb == 'q' ? GoStringLiterals.quote(text) : text;
        } else {
            throw new IllegalArgumentException(
                    "printf cannot write this value with %" + options + verb + "; convert it with int or float64");
        }
        text = value instanceof Number && flagsAndWidth.contains("+") && !text.startsWith("-") ? "+" + text : text;
        if (!digits.startsWith("0") || flagsAndWidth.contains("-")) {
            return GoTemplateStringFunctions.padded(text, width, flagsAndWidth.contains("-"), " ");
        }
        int signLength = value instanceof Number && (text.startsWith("-") || text.startsWith("+")) ? 1 : 0;
        return text.substring(0, signLength)
                + GoTemplateStringFunctions.padded(
                        text.substring(signLength), width - signLength, /* isLeftAligned= */ false, "0");
    }

    private static String number(double value) {
        if (!Double.isFinite(value) || value == 0 || (Math.abs(value) >= 1e-4 && Math.abs(value) < 1e6)) {
            return LogQlMetricResult.text(value);
        }
        return String.format(
                Locale.ROOT,
                "%." + (BigDecimal.valueOf(value).stripTrailingZeros().precision() - 1) + "e",
                value);
    }
}
