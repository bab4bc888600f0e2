package io.synap.jobs;

import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.field.CronField;
import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.field.constraint.FieldConstraints;
import com.cronutils.model.field.expression.And;
import com.cronutils.model.field.expression.Between;
import com.cronutils.model.field.expression.Every;
import com.cronutils.model.field.expression.FieldExpression;
import com.cronutils.model.field.expression.On;
import com.cronutils.parser.CronParser;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.TextTruncation;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Computes the ticks (firing times) of a cron expression in a time zone, by the rules of Vixie cron and with
 * {@link CronDayRules}. Times are milliseconds since 1970. Immutable.
 *
 * <p>cron-utils only parses the expression, because its own search misses ticks: it omits one that daylight saving
 * skips, ignores the {@code L} of {@code 1,L}, and throws for {@code 31W} in a shorter month.
 */
final class CronExpression implements TickSequence {
    static final int CHARS_MAX = 200;

    /** The search horizon. The rarest match, February 29 on a given day of the week, recurs within 40 years. */
    private static final int SEARCH_YEARS_MAX = 41;

    /**
     * Clock changes below this size are treated as daylight saving. Ticks skipped by a larger change, such as a move of
     * the date line, are lost.
     */
    private static final Duration DAYLIGHT_SAVING_SHIFT_MAX = Duration.ofHours(3);

    private static final Map<String, String> NICKNAMES = Map.of(
            "@yearly",
            "0 0 1 1 *",
            "@annually",
            "0 0 1 1 *",
            "@monthly",
            "0 0 1 * *",
            "@weekly",
            "0 0 * * 0",
            "@daily",
            "0 0 * * *",
            "@midnight",
            "0 0 * * *",
            "@hourly",
            "0 * * * *");
    private static final Pattern STANDARD_ITEM =
            Pattern.compile("(\\*|(\\d{1,2}|[A-Z]{3})(-(\\d{1,2}|[A-Z]{3}))?)(/\\d{1,2})?");
    private static final CronParser PARSER = new CronParser(CronDefinitionBuilder.defineCron()
            .withSeconds()
            .withStrictRange()
            .and()
            .withMinutes()
            .withStrictRange()
            .and()
            .withHours()
            .withStrictRange()
            .and()
            .withDayOfMonth()
            .withStrictRange()
            .and()
            .withMonth()
            .withStrictRange()
            .and()
            .withDayOfWeek()
            .withValidRange(0, 7)
            .withMondayDoWValue(1)
            .withStrictRange()
            .and()
            .instance());

    private final BitSet seconds;
    private final BitSet minutes;
    private final BitSet hours;
    private final Predicate<LocalDate> days;
    private final BitSet months;
    /**
     * True if neither the minute nor the hour field starts with a wildcard. Such a tick fires exactly once, even if
     * daylight saving skips or repeats its local time.
     */
    private final boolean hasFixedTimeOfDay;

    private final ZoneRules zone;

    private CronExpression(String[] fields, ZoneId zone) {
        // The fields are: 0 second, 1 minute, 2 hour, 3 day of month, 4 month, 5 day of week.
        String[] plain = fields.clone();
        DayField dayOfMonthField = DayField.of(fields[3], CronDayRules::ofDayOfMonth);
        DayField dayOfWeekField = DayField.of(fields[5], CronDayRules::ofDayOfWeek);
        plain[3] = dayOfMonthField.plainText();
        plain[5] = dayOfWeekField.plainText();
        IntStream.range(0, plain.length).forEach(index -> checkItems(index, plain[index]));
        // The parser reads SUN as 7, which is right only at the end of a range.
        plain[5] = plain[5].replaceAll("(?<!-)SUN", "0").replace("0-SUN", "0-0");
        com.cronutils.model.Cron parsed = PARSER.parse(String.join(" ", plain));
        seconds = matchingValues(parsed.retrieve(CronFieldName.SECOND));
        minutes = matchingValues(parsed.retrieve(CronFieldName.MINUTE));
        hours = matchingValues(parsed.retrieve(CronFieldName.HOUR));
        months = matchingValues(parsed.retrieve(CronFieldName.MONTH));
        BitSet monthDays = matchingValues(parsed.retrieve(CronFieldName.DAY_OF_MONTH));
        BitSet weekdays = matchingValues(parsed.retrieve(CronFieldName.DAY_OF_WEEK));
        weekdays.set(DayOfWeek.SUNDAY.getValue(), weekdays.get(0) || weekdays.get(DayOfWeek.SUNDAY.getValue()));
        Predicate<LocalDate> day = dayOfMonthField.datePredicate(date -> monthDays.get(date.getDayOfMonth()));
        Predicate<LocalDate> weekday = dayOfWeekField.datePredicate(
                date -> weekdays.get(date.getDayOfWeek().getValue()));
        // As in Vixie cron, if both day fields are restricted, a date needs to match only one of them.
        days = dayOfMonthField.isStar() || dayOfWeekField.isStar() ? day.and(weekday) : day.or(weekday);
        hasFixedTimeOfDay = !fields[1].startsWith("*") && !fields[2].startsWith("*");
        this.zone = zone.getRules();
    }

    /**
     * A day-of-month or day-of-week field.
     *
     * @param isStar whether the field starts with a wildcard
     * @param plain the standard Vixie cron items
     * @param rules matches the dates of the Quartz-style items with L, W or #, which {@link CronDayRules} parses
     */
    private record DayField(boolean isStar, List<String> plain, Predicate<LocalDate> rules) {
        static DayField of(String field, Function<String, Optional<Predicate<LocalDate>>> parser) {
            String text = field.equals("?") ? "*" : field;
            List<String> plain = new ArrayList<>();
            List<Predicate<LocalDate>> rules = new ArrayList<>();
            for (String item : text.split(",", -1)) {
                parser.apply(item).ifPresentOrElse(rules::add, () -> plain.add(item));
            }
            return new DayField(text.startsWith("*"), plain, rules.stream().reduce(_ -> false, Predicate::or));
        }

        /**
         * Returns the standard items for cron-utils, or a wildcard if there are none, because it rejects an empty
         * field.
         */
        String plainText() {
            return plain.isEmpty() ? "*" : String.join(",", plain);
        }

        Predicate<LocalDate> datePredicate(Predicate<LocalDate> ofPlainText) {
            return plain.isEmpty() ? rules : ofPlainText.or(rules);
        }
    }

    /** Validates the syntax of a field, because cron-utils silently ignores some invalid text. */
    private static void checkItems(int index, String field) {
        for (String item : field.split(",", -1)) {
            if (!STANDARD_ITEM.matcher(item).matches()) {
                String hint = switch (index) {
                    case 3 -> "; the day of month also takes L, L-3, LW, 15W, or ? alone";
                    case 5 -> "; the day of week also takes FRIL, FRI#3, or ? alone";
                    default -> "; only the two day fields take L, W, # and ?";
                };
                throw ExtensionRequest.invalid("cron has '" + TextTruncation.line(item)
                        + "'; a field is a list of *, values and ranges, each with an optional /step" + hint);
            }
        }
    }

    /** @throws SynapException INVALID_ARGUMENT */
    static CronExpression of(String expression, ZoneId zone) {
        String text = NICKNAMES.getOrDefault(expression.strip().toLowerCase(Locale.ROOT), expression.strip());
        int count = text.split("[ \\t]+", -1).length;
        if (expression.length() > CHARS_MAX || count < 5 || count > 6) {
            throw ExtensionRequest.invalid("cron must have five fields, or six with seconds first, in at most "
                    + CHARS_MAX + " characters; or be an interval such as @every 90s, or one of "
                    + String.join(", ", new TreeSet<>(NICKNAMES.keySet())));
        }
        String[] fields =
                ((count == 5 ? "0 " : "") + text).toUpperCase(Locale.ROOT).split("[ \\t]+", -1);
        try {
            return new CronExpression(fields, zone);
        } catch (IllegalArgumentException e) {
            throw ExtensionRequest.invalid("cron is not valid: " + e.getMessage());
        }
    }

    private static BitSet matchingValues(CronField field) {
        BitSet values = new BitSet();
        addMatchingValues(field.getExpression(), 1, field.getConstraints(), values);
        return values;
    }

    private static void addMatchingValues(FieldExpression expression, int step, FieldConstraints range, BitSet to) {
        switch (expression) {
            case And list -> list.getExpressions().forEach(each -> addMatchingValues(each, 1, range, to));
            case Every every
            when every.getExpression() instanceof On start ->
                addRange(
                        start.getTime().getValue(),
                        range.getEndRange(),
                        every.getPeriod().getValue(),
                        to);
            case Every every ->
                addMatchingValues(every.getExpression(), every.getPeriod().getValue(), range, to);
            case Between between ->
                addRange(
                        (Integer) between.getFrom().getValue(),
                        (Integer) between.getTo().getValue(),
                        step,
                        to);
            case On one -> to.set(one.getTime().getValue());
            default -> addRange(range.getStartRange(), range.getEndRange(), step, to);
        }
    }

    private static void addRange(int first, int last, int step, BitSet to) {
        if (step < 1 || first > last) {
            throw new IllegalArgumentException("a range must ascend, and a step must be at least 1");
        }
        IntStream.iterate(first, value -> value <= last, value -> value + step).forEach(to::set);
    }

    @Override
    public long nextTickAfter(long afterMillis) {
        Instant from = Instant.ofEpochSecond(Math.floorDiv(afterMillis, 1000) + 1);
        LocalDate end = LocalDate.ofInstant(from, ZoneOffset.UTC).plusYears(SEARCH_YEARS_MAX);
        // Each iteration searches up to the next change of the UTC offset.
        while (true) {
            ZoneOffset offset = zone.getOffset(from);
            LocalDateTime local = LocalDateTime.ofInstant(from, offset);
            ZoneOffsetTransition previousTransition = zone.previousTransition(from.plusSeconds(1));
            if (hasFixedTimeOfDay
                    && previousTransition != null
                    && previousTransition.getDuration().abs().compareTo(DAYLIGHT_SAVING_SHIFT_MAX) < 0) {
                // Resume from the local time just before the clock change. Skipped local times then fire at the change,
                // and repeated ones do not fire twice.
                boolean skipped = previousTransition.isGap()
                        && previousTransition.getInstant().equals(from);
                local = skipped || local.isBefore(previousTransition.getDateTimeBefore())
                        ? previousTransition.getDateTimeBefore()
                        : local;
            }
            Optional<Instant> tick = firstMatch(local, end).map(time -> time.toInstant(offset));
            ZoneOffsetTransition nextTransition = zone.nextTransition(from);
            if (tick.isEmpty() || nextTransition == null || tick.get().isBefore(nextTransition.getInstant())) {
                return Math.max(
                        from.toEpochMilli(), tick.map(Instant::toEpochMilli).orElse(NEVER));
            }
            from = nextTransition.getInstant();
        }
    }

    private Optional<LocalDateTime> firstMatch(LocalDateTime from, LocalDate end) {
        LocalDateTime time = from;
        while (time.toLocalDate().isBefore(end)) {
            if (!matchesDate(time.toLocalDate())) {
                time = time.toLocalDate().plusDays(1).atStartOfDay();
            } else if (!hours.get(time.getHour())) {
                time = time.truncatedTo(ChronoUnit.HOURS).plusHours(1);
            } else if (!minutes.get(time.getMinute())) {
                time = time.withSecond(0).plusMinutes(distanceToNext(minutes, time.getMinute()));
            } else if (!seconds.get(time.getSecond())) {
                time = time.plusSeconds(distanceToNext(seconds, time.getSecond()));
            } else {
                return Optional.of(time);
            }
        }
        return Optional.empty();
    }

    /** The distance to the next minute or second that matches, or else to the end of the hour or minute. */
    private static int distanceToNext(BitSet matching, int from) {
        int next = matching.nextSetBit(from);
        return (next < 0 ? 60 : next) - from;
    }

    private boolean matchesDate(LocalDate date) {
        return months.get(date.getMonthValue()) && days.test(date);
    }
}
