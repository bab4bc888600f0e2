package io.synap.cli.job;

import io.synap.protocol.text.Durations;
import java.time.DateTimeException;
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

/** Parses the time at which a job is to run. Stateless. */
final class RunAtParser {
    static final String EXAMPLES = "17:30, 'tomorrow 9:00', '2030-01-31 09:00', 2030-01-31T09:00:00Z or 'in 2h'";

    private static final Pattern RELATIVE = Pattern.compile("(?:in +|\\+)(\\S+)");
    private static final Pattern ABSOLUTE = Pattern.compile(
            "(?<day>\\d{4}-\\d\\d-\\d\\d|today|tomorrow)?(?:(?:^|T| +)(?<time>\\d\\d?:[\\d:.]+) *(?<zone>\\S+)?)?",
            Pattern.CASE_INSENSITIVE);
    private static final DateTimeFormatter TIME_OF_DAY = new DateTimeFormatterBuilder()
            .appendPattern("H:mm[:ss]")
            .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
            .toFormatter(Locale.ROOT)
            .withResolverStyle(ResolverStyle.STRICT);

    private RunAtParser() {}

    /**
     * A time without a day is its next occurrence, and a day without a time is its start. An offset or a time zone can
     * follow the time.
     *
     * @param now its zone applies to a text without one
     * @throws IllegalArgumentException if the text has none of these forms
     */
    static Instant parse(String text, ZonedDateTime now) {
        Matcher relative = RELATIVE.matcher(text);
        Matcher absolute = ABSOLUTE.matcher(text);
        try {
            if (relative.matches()) {
                return now.toInstant().plus(Durations.parse(relative.group(1)));
            }
            if (!text.isEmpty() && absolute.matches()) {
                return resolve(absolute, now);
            }
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(refusal(text), e);
        }
        throw new IllegalArgumentException(refusal(text));
    }

    private static String refusal(String text) {
        return "'" + text + "' is not a time such as " + EXAMPLES;
    }

    private static Instant resolve(Matcher parts, ZonedDateTime now) {
        ZoneId zone = parts.group("zone") == null ? now.getZone() : ZoneId.of(parts.group("zone"));
        LocalTime time =
                parts.group("time") == null ? LocalTime.MIDNIGHT : LocalTime.parse(parts.group("time"), TIME_OF_DAY);
        LocalDate today = now.withZoneSameInstant(zone).toLocalDate();
        String day = parts.group("day") == null ? "" : parts.group("day").toLowerCase(Locale.ROOT);
        LocalDate date = switch (day) {
            case "" -> ZonedDateTime.of(today, time, zone).isAfter(now) ? today : today.plusDays(1);
            case "today" -> today;
            case "tomorrow" -> today.plusDays(1);
            default -> LocalDate.parse(day);
        };
        return ZonedDateTime.of(date, time, zone).toInstant();
    }
}
