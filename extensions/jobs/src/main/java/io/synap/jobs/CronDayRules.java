package io.synap.jobs;

import io.synap.extension.command.ExtensionRequest;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the list items with {@code L}, {@code W} or {@code #} that Quartz and Spring have in the two day fields. Stateless. */
final class CronDayRules {
    private static final List<String> WEEKDAYS = List.of("SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT");
    private static final Pattern FROM_END = Pattern.compile("L(?:-(\\d{1,2}))?(W?)");
    private static final Pattern NEAREST_WEEKDAY = Pattern.compile("(\\d{1,2})W");
    private static final Pattern OCCURRENCE =
            Pattern.compile("(\\d{1,2}|" + String.join("|", WEEKDAYS) + ")(?:L|#(\\d{1,2}))");

    private CronDayRules() {}

    /** The dates of {@code L}, {@code L-3}, {@code LW}, {@code L-3W} or {@code 15W}; empty for any other item. */
    static Optional<Predicate<LocalDate>> ofDayOfMonth(String item) {
        Matcher fromEnd = FROM_END.matcher(item);
        if (fromEnd.matches()) {
            int offset =
                    fromEnd.group(1) == null ? 0 : parseInRange(item, fromEnd.group(1), "the offset after L", 0, 30);
            ToIntFunction<LocalDate> day = date -> date.lengthOfMonth() - offset;
            return Optional.of(
                    fromEnd.group(2).isEmpty()
                            ? date -> date.getDayOfMonth() == day.applyAsInt(date)
                            : date -> isNearestWeekday(date, day.applyAsInt(date)));
        }
        Matcher nearest = NEAREST_WEEKDAY.matcher(item);
        if (!nearest.matches()) {
            return Optional.empty();
        }
        int day = parseInRange(item, nearest.group(1), "the day before W", 1, 31);
        return Optional.of(date -> isNearestWeekday(date, day));
    }

    /** The dates of {@code FRIL} or {@code FRI#3}, also with a number for the name; empty for any other item. */
    static Optional<Predicate<LocalDate>> ofDayOfWeek(String item) {
        Matcher occurrence = OCCURRENCE.matcher(item);
        if (!occurrence.matches()) {
            return Optional.empty();
        }
        String name = occurrence.group(1);
        DayOfWeek weekday = DayOfWeek.SUNDAY.plus(
                WEEKDAYS.contains(name) ? WEEKDAYS.indexOf(name) : parseInRange(item, name, "the day of week", 0, 7));
        Predicate<LocalDate> matchesDayOfWeek = date -> date.getDayOfWeek() == weekday;
        if (occurrence.group(2) == null) {
            return Optional.of(matchesDayOfWeek.and(date -> date.getDayOfMonth() + 7 > date.lengthOfMonth()));
        }
        int week = parseInRange(item, occurrence.group(2), "the number after #", 1, 5);
        return Optional.of(matchesDayOfWeek.and(date -> (date.getDayOfMonth() + 6) / 7 == week));
    }

    /**
     * Whether the date is the Monday-to-Friday day nearest to {@code day}, without crossing into another month. False
     * if the month has no such day.
     */
    private static boolean isNearestWeekday(LocalDate date, int day) {
        if (day < 1 || day > date.lengthOfMonth()) {
            return false;
        }
        DayOfWeek weekday = date.withDayOfMonth(day).getDayOfWeek();
        int nearest = day;
        if (weekday == DayOfWeek.SATURDAY) {
            nearest += day == 1 ? 2 : -1;
        } else if (weekday == DayOfWeek.SUNDAY) {
            nearest += day == date.lengthOfMonth() ? -2 : 1;
        }
        return date.getDayOfMonth() == nearest;
    }

    private static int parseInRange(String item, String digits, String description, int min, int max) {
        int number = Integer.parseInt(digits);
        if (number < min || number > max) {
            throw ExtensionRequest.invalid(
                    "cron has '" + item + "'; " + description + " must be from " + min + " to " + max);
        }
        return number;
    }
}
