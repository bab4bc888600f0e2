package io.synap.protocol.text;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats durations: {@code 500ms}, {@code 10s}, {@code 5m}, {@code 2h}, {@code 7d}, {@code 1h30m}.
 * Stateless.
 */
public final class Durations {
    private static final Pattern PART = Pattern.compile("([0-9]+) ?(ms|min|m|sec|s|h|d) ?");

    private Durations() {}

    /**
     * Parses a duration; a number without a unit is in seconds.
     *
     * @throws IllegalArgumentException if the text is not a duration
     */
    public static Duration parse(String text) {
        String normalized = text.strip().toLowerCase(Locale.ROOT);
        try {
            if (normalized.matches("[0-9]+")) {
                return Duration.ofSeconds(Long.parseLong(normalized));
            }
            return normalized.startsWith("p") ? Duration.parse(normalized) : parseParts(normalized);
        } catch (DateTimeParseException | ArithmeticException | NumberFormatException e) {
            throw invalidDuration(text);
        }
    }

    private static Duration parseParts(String text) {
        Matcher part = PART.matcher(text);
        Duration sum = Duration.ZERO;
        int position = 0;
        while (part.lookingAt()) {
            long count = Long.parseLong(part.group(1));
            sum = sum.plus(
                    switch (part.group(2)) {
                        case "ms" -> Duration.ofMillis(count);
                        case "s", "sec" -> Duration.ofSeconds(count);
                        case "m", "min" -> Duration.ofMinutes(count);
                        case "h" -> Duration.ofHours(count);
                        default -> Duration.ofDays(count);
                    });
            position = part.end();
            part.region(position, text.length());
        }
        if (position == 0 || position < text.length()) {
            throw invalidDuration(text);
        }
        return sum;
    }

    private static IllegalArgumentException invalidDuration(String text) {
        return new IllegalArgumentException("'" + text + "' is not a duration; write 500ms, 10s, 5m, 2h or 1d");
    }

    /** The shortest text for exactly this duration. */
    public static String format(Duration duration) {
        long millis = duration.toMillis();
        if (millis == 0) {
            return "0s";
        }
        StringBuilder text = new StringBuilder();
        append(text, duration.toDaysPart(), "d");
        append(text, duration.toHoursPart(), "h");
        append(text, duration.toMinutesPart(), "m");
        append(text, duration.toSecondsPart(), "s");
        append(text, duration.toMillisPart(), "ms");
        return text.toString();
    }

    private static void append(StringBuilder text, long count, String unit) {
        if (count != 0) {
            text.append(count).append(unit);
        }
    }
}
