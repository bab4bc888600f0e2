package io.synap.protocol.text;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses points in time as people type them, and formats them with their zone. Stateless.
 *
 * <p>A day without a time is its start. An offset or a time zone can follow the time. A number of 12 or 13 digits is
 * milliseconds since 1970; a shorter one is refused, because it could be seconds.
 */
public final class Times {
    public static final String FUTURE_EXAMPLES =
            "17:30, 'tomorrow 9:00', '2030-01-31 09:00', 2030-01-31T09:00:00Z or 'in 2h'";
    public static final String PAST_EXAMPLES =
            "14:31, 'yesterday 17:00', '2030-01-31 09:00', 2030-01-31T09:00:00Z or '10m ago'";

    private static final Pattern EPOCH_MILLIS = Pattern.compile("\\d{12,13}");
    private static final Pattern RELATIVE =
            Pattern.compile("(?:in +|\\+)(?<ahead>.+)|(?<ago>.+?) +ago", Pattern.CASE_INSENSITIVE);
    private static final Pattern UNIT_WORD =
            Pattern.compile("(?<![a-z])(?:second|minute|hour|day)s?", Pattern.CASE_INSENSITIVE);
    private static final Pattern ABSOLUTE = Pattern.compile(
            "(?<day>\\d{4}-\\d\\d-\\d\\d|yesterday|today|tomorrow)?"
                    + "(?:(?:^|T| +)(?<time>\\d\\d?:[\\d:.]+) *(?<zone>\\S+)?)?",
            Pattern.CASE_INSENSITIVE);
    private static final DateTimeFormatter TIME_OF_DAY = new DateTimeFormatterBuilder()
            .appendPattern("H:mm[:ss]")
            .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
            .toFormatter(Locale.ROOT)
            .withResolverStyle(ResolverStyle.STRICT);
    private static final DateTimeFormatter WITH_OFFSET =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT);

    private Times() {}

    /**
     * Parses a time. Without a day, it is its next occurrence.
     *
     * @param now its zone applies to a text without one
     * @throws IllegalArgumentException if the text is not a time
     */
    public static Instant parseFuture(String text, ZonedDateTime now) {
        return parse(text, now, /* isFuture= */ true);
    }

    /** Like {@link #parseFuture}, but a time without a day is its last occurrence. */
    public static Instant parsePast(String text, ZonedDateTime now) {
        return parse(text, now, /* isFuture= */ false);
    }

    /** Formats a time as in {@code 2030-01-31T09:00:00.250+01:00}, which both parsers accept. */
    public static String format(long epochMillis, ZoneId zone) {
        return WITH_OFFSET.format(Instant.ofEpochMilli(epochMillis).atZone(zone));
    }

    private static Instant parse(String text, ZonedDateTime now, boolean isFuture) {
        String stripped = text.strip();
        Matcher relative = RELATIVE.matcher(stripped);
        Matcher absolute = ABSOLUTE.matcher(stripped);
        try {
            if (EPOCH_MILLIS.matcher(stripped).matches()) {
                return Instant.ofEpochMilli(Long.parseLong(stripped));
            }
            if (stripped.equalsIgnoreCase("now")) {
                return now.toInstant();
            }
            if (relative.matches()) {
                String ahead = relative.group("ahead");
                return now.plus(
                                ahead != null
                                        ? parseDuration(ahead)
                                        : parseDuration(relative.group("ago")).negated())
                        .toInstant();
            }
            if (!stripped.isEmpty() && absolute.matches()) {
                return resolve(absolute, now, isFuture);
            }
        } catch (DateTimeException | ArithmeticException | IllegalArgumentException e) {
            throw new IllegalArgumentException(refusal(text, isFuture), e);
        }
        throw new IllegalArgumentException(refusal(text, isFuture));
    }

    /** Also accepts units as words, as in {@code 3 days}. */
    private static Duration parseDuration(String text) {
        return Durations.parse(
                UNIT_WORD.matcher(text).replaceAll(word -> word.group().substring(0, 1)));
    }

    private static String refusal(String text, boolean isFuture) {
        return "'" + text + "' is not a time such as " + (isFuture ? FUTURE_EXAMPLES : PAST_EXAMPLES);
    }

    private static Instant resolve(Matcher parts, ZonedDateTime now, boolean isFuture) {
        ZoneId zone = parts.group("zone") == null ? now.getZone() : ZoneId.of(parts.group("zone"));
        LocalTime time =
                parts.group("time") == null ? LocalTime.MIDNIGHT : LocalTime.parse(parts.group("time"), TIME_OF_DAY);
        LocalDate today = now.withZoneSameInstant(zone).toLocalDate();
        LocalDate next = ZonedDateTime.of(today, time, zone).isAfter(now) ? today : today.plusDays(1);
        String day = parts.group("day") == null ? "" : parts.group("day").toLowerCase(Locale.ROOT);
        LocalDate date = switch (day) {
            case "" -> isFuture ? next : next.minusDays(1);
            case "yesterday" -> today.minusDays(1);
            case "today" -> today;
            case "tomorrow" -> today.plusDays(1);
            default -> LocalDate.parse(day);
        };
        return ZonedDateTime.of(date, time, zone).toInstant();
    }
}
