package io.synap.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import io.synap.testoutput.TestEffort;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.ZoneId;
import java.time.temporal.TemporalAdjusters;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CronExpressionTest {
    private static final List<String> ZONES = List.of(
            "UTC",
            "Europe/Berlin",
            "America/New_York",
            "Australia/Lord_Howe",
            "America/Havana",
            "America/Santiago",
            "Africa/Cairo",
            "Antarctica/Troll",
            "Pacific/Chatham");
    private static final List<String> WEEKDAYS = List.of("SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN");

    private static long millis(String time) {
        return OffsetDateTime.parse(time).toInstant().toEpochMilli();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        30 2 * * *     | Europe/Berlin       | 2027-03-28T00:00Z | 2027-03-28T03:00+02:00 2027-03-29T02:30+02:00
        0,30 2 * * *   | Europe/Berlin       | 2027-03-28T00:00Z | 2027-03-28T03:00+02:00 2027-03-29T02:00+02:00
        30 2 * * *     | Europe/Berlin       | 2027-10-31T00:00Z | 2027-10-31T02:30+02:00 2027-11-01T02:30+01:00
        30 * * * *     | Europe/Berlin       | 2027-10-31T00:00Z | 2027-10-31T02:30+02:00 2027-10-31T02:30+01:00
        15 2 * * *     | Australia/Lord_Howe | 2027-10-02T00:00Z | 2027-10-03T02:30+11:00 2027-10-04T02:15+11:00
        @daily         | America/Havana      | 2027-03-13T12:00Z | 2027-03-14T01:00-04:00 2027-03-15T00:00-04:00
        0 12 * * *     | Pacific/Apia        | 2011-12-29T12:00Z | 2011-12-29T12:00-10:00 2011-12-31T12:00+14:00
        0 17 * * *     | America/New_York    | 2027-03-13T23:00Z | 2027-03-14T17:00-04:00
        30 2 31 10 *   | Europe/Rome         | 2027-10-30T00:00Z | 2027-10-31T02:30+02:00 2028-10-31T02:30+01:00
        0 * * * 1-5    | UTC                 | 2016-02-29T11:00Z | 2016-02-29T12:00Z
        0 12 * * 0     | Europe/Berlin       | 2027-03-27T00:00Z | 2027-03-28T12:00+02:00
        0 */2 * * *    | Africa/Cairo        | 2025-04-24T21:00Z | 2025-04-25T02:00+03:00
        0 0 13 * fri   | UTC                 | 2027-01-09T00:00Z | 2027-01-13T00:00Z 2027-01-15T00:00Z
        0 0 29 FEB *   | +02:00              | 2093-01-01T00:00Z | 2096-02-29T00:00+02:00 2104-02-29T00:00+02:00
        0 0 1 oct/2 *  | UTC                 | 2027-01-01T00:00Z | 2027-10-01T00:00Z 2027-12-01T00:00Z
        */20 0 0 * * * | UTC                 | 2027-01-01T00:00Z | 2027-01-01T00:00:20Z 2027-01-01T00:00:40Z 2027-01-02T00:00Z
        0 0 L 2 ?      | UTC                 | 2099-01-01T00:00Z | 2099-02-28T00:00Z 2100-02-28T00:00Z
        0 0 0 l-1 2 ?  | UTC                 | 2027-01-01T00:00Z | 2027-02-27T00:00Z 2028-02-28T00:00Z
        0 0 L-30 * *   | UTC                 | 2027-01-01T00:00Z | 2027-03-01T00:00Z 2027-05-01T00:00Z
        0 0 1W * ?     | UTC                 | 2027-04-02T00:00Z | 2027-05-03T00:00Z 2027-06-01T00:00Z
        0 0 31W * ?    | UTC                 | 2027-01-01T00:00Z | 2027-01-29T00:00Z 2027-03-31T00:00Z 2027-05-31T00:00Z
        0 0 LW JUL ?   | UTC                 | 2027-01-01T00:00Z | 2027-07-30T00:00Z
        0 0 15,L * ?   | UTC                 | 2027-02-01T00:00Z | 2027-02-15T00:00Z 2027-02-28T00:00Z
        0 0 ? * WED    | UTC                 | 2027-01-01T00:00Z | 2027-01-06T00:00Z 2027-01-13T00:00Z
        0 0 ? 2 MON#5  | UTC                 | 2073-01-01T00:00Z | 2112-02-29T00:00Z
        0 0 L * 5#1    | UTC                 | 2027-01-02T00:00Z | 2027-01-31T00:00Z 2027-02-05T00:00Z
        30 2 ? * SUNL  | Europe/Berlin       | 2027-03-01T00:00Z | 2027-03-28T03:00+02:00 2027-04-25T02:30+02:00
        30 1 ? * 7#1   | America/New_York    | 2027-11-01T00:00Z | 2027-11-07T01:30-04:00 2027-12-05T01:30-05:00
        """)
    void fireTimesMatchDocumentedExamplesIncludingDstChanges(String cron, String zone, String from, String ticks) {
        long[] expected = Stream.of(ticks.split(" ", -1))
                .mapToLong(CronExpressionTest::millis)
                .toArray();
        assertThat(TickSequence.of(cron, zone)
                        .ticks(millis(from), TickSequence.NEVER)
                        .limit(expected.length)
                        .toArray())
                .containsExactly(expected);
    }

    @Test
    void expressionsForImpossibleTimesNeverFire() {
        // The last two name only the hour that the clock skips.
        for (String cron : List.of("0 0 30 2 *", "0 0 31 4,6 *", "0 0 L-29 2 ?", "* 2 ? 3 SUNL", "* 2 25-31 3 */7")) {
            assertThat(TickSequence.of(cron, "Europe/Berlin").nextTickAfter(millis("2027-01-01T00:00Z")))
                    .as(cron)
                    .isEqualTo(TickSequence.NEVER);
        }
    }

    @Test
    void cronExpressionWithBadSyntaxOrOutOfRangeFieldsIsRejected() {
        String wrong =
                "|* * * *|* * * * * * *|@reboot|60 * * * *|* 24 * * *|* * 0 * *|* * 32 * *|* * * 0 *|* * * 13 *|* * *"
                        + " * 8|*/0 * * * *|*/99 * * * *|5-1 * * * *|1-70 * * * *|1-70/2 * * * *|70/2 * * * *|1,70 * * *"
                        + " *|1,,2 * * * *|1, * * * *|1-2-3 * * * *|1/2/3 * * * *|* * * * XYZ|MON * * * *|* * * MON *|* *"
                        + " * * FRI-MON|* * * * JAN";
        for (String cron : wrong.split("\\|", -1)) {
            assertThatThrownBy(() -> TickSequence.of(cron, "UTC"), cron)
                    .isInstanceOf(SynapException.class)
                    .hasMessageContaining("cron");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        L * * * *         | only the two day fields take
        * * * ? *         | only the two day fields take
        * * L-31 * *      | the offset after L must be from 0 to 30
        * * 0W * *        | the day before W must be from 1 to 31
        * * W * *         | the day of month also takes
        * * 5L * *        | the day of month also takes
        * * 1#2 * *       | the day of month also takes
        * * 1-5W * *      | the day of month also takes
        * * L/2 * *       | the day of month also takes
        * * ?,1 * *       | the day of month also takes
        * * L, * *        | the day of month also takes
        * * * * L         | the day of week also takes
        * * * * 2W        | the day of week also takes
        * * * * MON-FRI#2 | the day of week also takes
        * * * * 8L        | the day of week must be from 0 to 7
        * * * * FRI#0     | the number after # must be from 1 to 5
        * * * * FRI#6     | the number after # must be from 1 to 5
        """)
    void invalidDayFieldErrorDescribesTheValidSyntax(String cron, String remedy) {
        assertThatThrownBy(() -> TickSequence.of(cron, "UTC"))
                .isInstanceOf(SynapException.class)
                .hasMessageContaining(remedy);
    }

    /**
     * The day-of-month and day-of-week fields, and a function from the first day of a month to the matching date. A
     * result outside that month means no match.
     */
    private record DayRule(String text, UnaryOperator<LocalDate> date) {
        static DayRule random(Random random) {
            int weekday = random.nextInt(8);
            DayOfWeek named = DayOfWeek.of(weekday == 0 ? 7 : weekday);
            String name = random.nextBoolean() ? WEEKDAYS.get(weekday) : "" + weekday;
            int days = random.nextInt(31);
            int week = random.nextInt(1, 6);
            UnaryOperator<LocalDate> last = first -> first.with(TemporalAdjusters.lastDayOfMonth());
            List<DayRule> all = List.of(
                    new DayRule("L * ?", last),
                    new DayRule("L-" + days + " * ?", first -> last.apply(first).minusDays(days)),
                    new DayRule("LW * *", first -> nearestWeekday(first, last.apply(first))),
                    new DayRule(
                            "L-" + days + "W * ?",
                            first -> nearestWeekday(first, last.apply(first).minusDays(days))),
                    new DayRule((days + 1) + "W * ?", first -> nearestWeekday(first, first.plusDays(days))),
                    new DayRule("? * " + name + "L", first -> first.with(TemporalAdjusters.lastInMonth(named))),
                    new DayRule(
                            "* * " + name + "#" + week,
                            first -> first.with(TemporalAdjusters.dayOfWeekInMonth(week, named))));
            return all.get(random.nextInt(all.size()));
        }

        private static LocalDate nearestWeekday(LocalDate first, LocalDate day) {
            return day.getMonth() != first.getMonth()
                    ? day
                    : first.datesUntil(first.plusMonths(1))
                            .filter(each -> each.getDayOfWeek().compareTo(DayOfWeek.FRIDAY) <= 0)
                            .min(Comparator.comparingLong(each -> Math.abs(each.toEpochDay() - day.toEpochDay())))
                            .orElseThrow();
        }
    }

    @Test
    void randomDayExpressionsMatchTheDatesCalculatedWithJavaTime() {
        long seed = Long.getLong("synap.seed", 1);
        Random random = new Random(seed);
        for (int round = 0; round < Integer.getInteger("synap.rounds", TestEffort.of(100, 300)); round++) {
            DayRule rule = DayRule.random(random);
            ZoneId zone = ZoneId.of(ZONES.get(round % ZONES.size()));
            int hour = random.nextInt(4);
            LocalDate from = LocalDate.of(random.nextInt(2026, 2104), 1, 1);
            long[] expected = from.datesUntil(from.plusYears(4), Period.ofMonths(1))
                    .flatMap(first ->
                            Stream.of(rule.date().apply(first)).filter(day -> day.getMonth() == first.getMonth()))
                    .mapToLong(day -> firstInstant(day.atTime(hour, 0), zone).toEpochMilli())
                    .toArray();
            String cron = "0 0 " + hour + " " + rule.text();
            assertThat(TickSequence.of(cron, zone.getId())
                            .ticks(
                                    from.atStartOfDay(zone).toInstant().toEpochMilli() - 1,
                                    from.plusYears(4)
                                                    .atStartOfDay(zone)
                                                    .toInstant()
                                                    .toEpochMilli()
                                            - 1)
                            .toArray())
                    .as("seed %d: %s in %s from %s", seed, cron, zone, from)
                    .isEqualTo(expected);
        }
    }

    private static Instant firstInstant(LocalDateTime time, ZoneId zone) {
        ZoneOffsetTransition change = zone.getRules().getTransition(time);
        return change != null && change.isGap()
                ? change.getInstant()
                : time.atZone(zone).toInstant();
    }

    @Test
    void mostRecentFireTimesAreFoundQuicklyInAHundredYearRange() {
        long end = millis("2127-06-01T00:00Z");
        TickSequence cron = TickSequence.of("* * * * 1 *", "UTC");
        assertThat(cron.ticks(cron.startOfLastTicks(2, millis("2027-01-01T00:00Z"), end), end)
                        .toArray())
                .containsExactly(millis("2127-01-31T23:59:58Z"), millis("2127-01-31T23:59:59Z"));
    }

    /** A field as text, and the values that it means. */
    private record Field(String text, Set<Integer> values) {
        static Field random(Random random, int min, int max, boolean named) {
            List<String> parts = new ArrayList<>();
            Set<Integer> values = new HashSet<>();
            for (int left = random.nextInt(3) / 2; left >= 0; left--) {
                int form = random.nextInt(7);
                // Clocks change in the first hours of a day.
                int first = form < 3 ? min : random.nextInt(min, (max == 23 && random.nextBoolean() ? 3 : max) + 1);
                int last = form == 3 ? first : form == 4 || form == 5 ? random.nextInt(first, max + 1) : max;
                int step = form == 2 || form >= 5 ? random.nextInt(1, max + 1) : 1;
                IntFunction<String> shown =
                        value -> named && value < 7 && random.nextBoolean() ? WEEKDAYS.get(value) : "" + value;
                String end = named && last == 7 && first % 7 != 0 && random.nextBoolean() ? "SUN" : shown.apply(last);
                parts.add((form < 3 ? "*" : shown.apply(first))
                        + (form == 4 || form == 5 ? "-" + end : "")
                        + (form == 2 || form >= 5 ? "/" + step : ""));
                for (int value = first; value <= last; value += step) {
                    values.add(named ? value % 7 : value);
                }
            }
            return new Field(String.join(",", parts), values);
        }

        boolean isStar() {
            return text.startsWith("*");
        }
    }

    private static boolean matches(List<Field> fields, LocalDateTime time) {
        boolean day = fields.get(2).values().contains(time.getDayOfMonth());
        boolean weekday = fields.get(4).values().contains(time.getDayOfWeek().getValue() % 7);
        return fields.get(0).values().contains(time.getMinute())
                && fields.get(1).values().contains(time.getHour())
                && fields.get(3).values().contains(time.getMonthValue())
                && ((fields.get(2).isStar() || fields.get(4).isStar()) ? day && weekday : day || weekday);
    }

    /** Reference implementation that checks the expression once a minute, like a cron daemon. */
    private static long[] daemon(List<Field> fields, ZoneId zone, Instant from, Instant to) {
        LongStream.Builder ticks = LongStream.builder();
        LocalDateTime reached = LocalDateTime.ofInstant(from, zone);
        for (Instant now = from.plusSeconds(60); !now.isAfter(to); now = now.plusSeconds(60)) {
            LocalDateTime local = LocalDateTime.ofInstant(now, zone);
            boolean isDue = false;
            while (reached.isBefore(local)) {
                reached = reached.plusMinutes(1);
                isDue |= matches(fields, reached);
            }
            if ((fields.get(0).isStar() || fields.get(1).isStar()) ? matches(fields, local) : isDue) {
                ticks.add(now.toEpochMilli());
            }
        }
        return ticks.build().toArray();
    }

    @Test
    void randomExpressionsMatchMinuteByMinuteReferenceImplementation() {
        long seed = Long.getLong("synap.seed", 1);
        Random random = new Random(seed);
        for (int round = 0; round < Integer.getInteger("synap.rounds", TestEffort.of(100, 300)); round++) {
            List<Field> fields = List.of(
                    Field.random(random, 0, 59, false),
                    Field.random(random, 0, 23, false),
                    Field.random(random, 1, 31, false),
                    Field.random(random, 1, 12, false),
                    Field.random(random, 0, 7, true));
            String cron = fields.stream().map(Field::text).collect(Collectors.joining(" "));
            ZoneId zone = ZoneId.of(ZONES.get(round % ZONES.size()));
            Instant day = Instant.parse("2024-01-01T00:00:00Z").plus(Duration.ofDays(random.nextInt(3000)));
            Instant change = zone.getRules().isFixedOffset()
                    ? day
                    : zone.getRules().nextTransition(day).getInstant();
            Instant from = change.minus(Duration.ofHours(30));
            Instant to = change.plus(Duration.ofHours(30));
            assertThat(TickSequence.of(cron, zone.getId())
                            .ticks(from.toEpochMilli(), to.toEpochMilli())
                            .toArray())
                    .as("seed %d: %s in %s at %s", seed, cron, zone, change)
                    .isEqualTo(daemon(fields, zone, from, to));
        }
    }
}
