package io.synap.logs.parse;

import io.synap.logs.parse.DateOrderLearner.WrittenDate;
import java.time.LocalDate;
import java.time.Month;
import java.time.Year;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Parses log timestamps to epoch nanoseconds. The value 0 means no timestamp, or one before 1970 or after 2261. An
 * instance holds the fields of the last timestamp scanned, and is confined to one thread.
 */
public final class TimestampParser {
    /** The date format. */
    enum Shape {
        NO_DATE,
        /** 2026-03-01, 2026.03.01 */
        ISO,
        /** 2026-03-01T */
        ISO_WITH_T,
        /** 2026/03/01 */
        SLASHES,
        /** 26/03/01 */
        SHORT_YEAR,
        /** 03/01/2026, 01.03.2026 */
        YEAR_LAST,
        /** 03-01, 0301 */
        NO_YEAR,
        /** 20260301, 260301 */
        COMPACT,
        /** Mar 1 */
        MONTH_FIRST,
        /** 01/Mar/2026 */
        DAY_FIRST,
        /** Sun Mar 1 */
        WEEKDAY
    }

    /** The narrow no-break space that Java writes before AM and PM. */
    static final char NARROW_BLANK = '\u202F';

    private static final String[] DATE_TIME_SEPARATORS = {
        "::", " - ", " -- ", " at ", " @ ", " | ", "] [", "][", "\",\"", "  ", ", "
    };
    private static final KeywordSet ORDINALS = new KeywordSet("st nd rd th");

    /** Marks a missing year or UTC offset, or an empty offset cache. */
    private static final int NONE = TimeZoneOffsets.NONE;

    /** The group index of weekday names in {@link KeywordSet#DATES}, after the twelve months. */
    private static final int WEEKDAY_GROUP_INDEX = 12;

    private static final int DAY_SECONDS = 86_400;
    private static final int HOUR_SECONDS = 3_600;
    private static final int QUARTER_HOUR_SECONDS = 900;

    /** No zone sets its clocks back further at the end of daylight saving time. */
    private static final int OVERLAP_SECONDS_MAX = 2 * HOUR_SECONDS;

    /** The maximum forward skew of a timestamp without a year, which allows for a wrong zone or clock. */
    private static final int FUTURE_TOLERANCE_SECONDS = 2 * DAY_SECONDS;

    private static final int DATE_LOOKAHEAD_CHARS = " 10:".length();

    /** @param text the date as written, with the hour that follows it */
    private record ScannedDate(String text, Shape shape, int year, int month, int day) {}

    private @Nullable ScannedDate lastDate;
    private String text = "";
    private int position;
    /** The start of the cached last scan, which many formats repeat; -1 if the cache is invalid. */
    private int scannedFrom = -1;

    private int scannedEnd;
    /** The value of the digits that were read last. */
    private int lastNumber;

    private Shape shape = Shape.NO_DATE;
    private int year;
    private int month;
    private int day;
    private int secondOfDay;
    private int nanoOfSecond;
    private int offsetSeconds;
    /** Whether {@link #dateOrder} has read the date. */
    private boolean hasLearnedOrder;

    final DateOrderLearner dateOrder = new DateOrderLearner();
    private boolean hasGuessedDate;
    /** The last resolved time that was written without a date; 0 if there is no recent one. */
    long lastDatelessSeconds;
    /** Whether the times come from an uploaded file, so that they are unrelated to the time of their receipt. */
    private boolean isFile;

    private ZoneId zone = ZoneOffset.UTC;
    private long nowSeconds;
    /** The latest year that a date without one can have. */
    private int latestYear = 1970;

    /**
     * The local quarter hour, counted from the epoch, for which {@link #cachedOffsetSeconds} holds the zone's offset.
     */
    private long cachedQuarterHour = NONE;

    private int cachedOffsetSeconds;
    /** The distance to the second occurrence of that quarter hour; 0 if it occurs once. */
    private int cachedOverlapSeconds;
    /** The same for the time that was scanned with the name of a region. */
    private int regionOverlapSeconds;

    /** Maps the first occurrence of each repeated local time in this batch to the distance of its second one. */
    private final Map<Long, Integer> overlaps = new HashMap<>();

    TimestampParser() {}

    /**
     * Parses a timestamp, a date, or epoch seconds, milliseconds, microseconds or nanoseconds.
     *
     * @param zone the zone for a timestamp without an offset
     * @param nowMillis the reference time for a timestamp without a year or date
     * @return epoch nanoseconds; 0 if the text cannot be parsed
     */
    public static long parse(String text, ZoneId zone, long nowMillis) {
        TimestampParser times = new TimestampParser();
        times.setZoneAndNow(zone, nowMillis);
        return times.parse(text.strip());
    }

    /** Sets the zone and reference time used to complete partial timestamps. */
    void setZoneAndNow(ZoneId newZone, long nowMillis) {
        cachedQuarterHour = newZone.equals(zone) ? cachedQuarterHour : NONE;
        zone = newZone;
        lastDatelessSeconds = !isFile && nowMillis / 1000 - nowSeconds > HOUR_SECONDS ? 0 : lastDatelessSeconds;
        nowSeconds = nowMillis / 1000;
        latestYear = LocalDate.ofEpochDay((nowSeconds + FUTURE_TOLERANCE_SECONDS) / DAY_SECONDS)
                .getYear();
    }

    /** @param lastSeconds the time of the file's last entry so far; 0 if there is none */
    void continueFileAt(long lastSeconds) {
        isFile = true;
        lastDatelessSeconds = lastDatelessSeconds == 0 ? lastSeconds : lastDatelessSeconds;
    }

    /** Drops the reference to the last line, and the repeated times of its batch. */
    void releaseLastLine() {
        reset("", 0);
        if (!overlaps.isEmpty()) {
            overlaps.clear();
        }
    }

    /** The distance to the second occurrence of a time that this batch has written as a local time; otherwise 0. */
    int overlapSecondsOf(long epochSeconds) {
        return overlaps.isEmpty() ? 0 : overlaps.getOrDefault(epochSeconds, 0);
    }

    long parse(String value) {
        long epoch = EpochTime.nanos(value);
        if (epoch != 0) {
            reset(value, 0);
            // Set a year and an offset, so that hasYearAndOffset() holds for an epoch timestamp.
            year = 1970;
            offsetSeconds = 0;
            return epoch;
        }
        // The name of a zone, or Go's monotonic clock, can follow the offset.
        int end = scan(value, 0);
        if (end == value.length()
                || (end > 0
                        && (value.startsWith(" m=", end)
                                || value.startsWith(" (", end)
                                || (value.charAt(end) == '[' && value.endsWith("]"))))) {
            return resolveEpochNanos();
        }
        reset(value, 0);
        if (readDate() && position == value.length() && year != NONE && isValidDate()) {
            return resolveEpochNanos();
        }
        return 0;
    }

    /** The end of the time that starts at this index; -1 if none does. It has hours and minutes at least. */
    @SuppressWarnings({"ReferenceEquality", "StringEquality"}) // Comparing the characters costs as much as the scan.
    int scan(String line, int from) {
        if (line != text || from != scannedFrom) {
            scannedEnd = scanUncached(line, from);
            scannedFrom = from;
        }
        return scannedEnd;
    }

    /** Whether a time is in the last ten years, or the next one. */
    boolean isRecent(long timeNanos) {
        long days = (nowSeconds - timeNanos / EpochTime.NANOS_PER_SECOND) / DAY_SECONDS;
        return days > -366 && days < 3_660;
    }

    private int scanUncached(String line, int from) {
        reset(line, from);
        boolean hasDate = readRepeatedDate();
        if (!hasDate) {
            reset(line, from);
        }
        if ((hasDate && !(isValidDate() && skipDateTimeSeparator())) || !readTimeOfDay()) {
            return -1;
        }
        readZone();
        int end = position;
        // The year can follow the time, as in "Sun Mar 1 10:00:00 2026". A time with no date before it can be followed
        // by a full date; otherwise that lookahead is undone.
        if (year == NONE && (shape == Shape.WEEKDAY || shape == Shape.MONTH_FIRST)) {
            boolean isYear = skip(' ') && readDigits() == 4 && lastNumber >= 1970;
            // Without a weekday, the number could be message text, so it must be a recent year.
            if (isYear
                    && (shape == Shape.WEEKDAY
                            || (peek() != ':'
                                    && isRecent(
                                            (lastNumber - 1970) * 365L * DAY_SECONDS * EpochTime.NANOS_PER_SECOND)))) {
                year = lastNumber;
                readZone();
            }
            position = year == NONE ? end : position;
        } else if (!hasDate
                && !(skip(' ')
                        && CharScanner.digitsEnd(text, position) <= position + 4
                        && readDate()
                        && year != NONE
                        && shape != Shape.SHORT_YEAR
                        && isValidDate()
                        && !CharScanner.isAlphanumeric(peek()))) {
            position = end;
            year = NONE;
            shape = Shape.NO_DATE;
        }
        return CharScanner.isAlphanumeric(peek()) || (hasDate && !isValidDate()) ? -1 : position;
    }

    /** Whether the order of a date was guessed since the last call. */
    boolean takeGuessedDate() {
        boolean result = hasGuessedDate;
        hasGuessedDate = false;
        return result;
    }

    /** Prepares for reading the same lines again. */
    void rewind() {
        releaseLastLine();
        hasGuessedDate = false;
        lastDatelessSeconds = 0;
    }

    Shape shape() {
        return shape;
    }

    /** Whether the time has a year and an offset. */
    boolean hasYearAndOffset() {
        return year != NONE && offsetSeconds != NONE;
    }

    /**
     * Returns the last scanned timestamp. A missing year or date resolves to the latest one that is not far in the
     * future.
     */
    long resolveEpochNanos() {
        long seconds;
        if (shape == Shape.NO_DATE) {
            seconds = resolveTimeOfDay();
            lastDatelessSeconds = seconds;
        } else if (year != NONE) {
            hasGuessedDate |= hasLearnedOrder && dateOrder.confirm();
            seconds = toEpochSeconds(LocalDate.of(year, month, day).toEpochDay());
        } else {
            // Go back year by year until the date exists and is not too far ahead.
            seconds = Long.MAX_VALUE;
            long latest = nowSeconds + FUTURE_TOLERANCE_SECONDS;
            for (int each = latestYear; seconds > latest; each--) {
                if (month != 2 || day != 29 || Year.isLeap(each)) {
                    long epochDay = LocalDate.of(each, month, day).toEpochDay();
                    seconds = epochDay * DAY_SECONDS > latest ? seconds : toEpochSeconds(epochDay);
                }
            }
        }
        return seconds < 0 || seconds >= EpochTime.SECONDS_END
                ? 0
                : seconds * EpochTime.NANOS_PER_SECOND + nanoOfSecond;
    }

    private long resolveTimeOfDay() {
        // Stay close to the previous time, unless this is the current time of day, as in a live log.
        long continued = toEpochSecondsNear(lastDatelessSeconds == 0 ? nowSeconds : lastDatelessSeconds);
        boolean isLive = Math.floorMod(nowSeconds - continued + 60, (long) DAY_SECONDS) <= 120;
        return isFile || (!isLive && Math.abs(continued - lastDatelessSeconds) <= HOUR_SECONDS)
                ? continued
                : toEpochSecondsNear(nowSeconds);
    }

    /** Returns the latest occurrence of the time of day that is at most 12 hours after the reference. */
    private long toEpochSecondsNear(long referenceSeconds) {
        long epochDay = Math.floorDiv(referenceSeconds, DAY_SECONDS);
        long seconds = toEpochSeconds(epochDay);
        long days = Math.floorDiv(referenceSeconds + DAY_SECONDS / 2 - seconds, DAY_SECONDS);
        return days == 0 ? seconds : toEpochSeconds(epochDay + days);
    }

    private long toEpochSeconds(long epochDay) {
        long local = epochDay * DAY_SECONDS + secondOfDay;
        if (offsetSeconds != NONE) {
            return rememberOverlap(local - offsetSeconds, regionOverlapSeconds);
        }
        if (local / QUARTER_HOUR_SECONDS != cachedQuarterHour) {
            cachedQuarterHour = local / QUARTER_HOUR_SECONDS;
            cachedOffsetSeconds = TimeZoneOffsets.offsetOf(zone, local);
            cachedOverlapSeconds = overlapAt(local, cachedOffsetSeconds, each -> TimeZoneOffsets.offsetOf(zone, each));
        }
        return rememberOverlap(local - cachedOffsetSeconds, cachedOverlapSeconds);
    }

    /** A zone gives a repeated time its earlier offset, so the time is repeated if the offset falls within that much. */
    private static int overlapAt(long local, int offset, LongToIntFunction offsets) {
        int fall = offset - offsets.applyAsInt(local + OVERLAP_SECONDS_MAX);
        return fall > 0 && offsets.applyAsInt(local + fall) != offset ? fall : 0;
    }

    private long rememberOverlap(long epochSeconds, int overlapSeconds) {
        if (overlapSeconds > 0) {
            overlaps.put(epochSeconds, overlapSeconds);
        }
        return epochSeconds;
    }

    private void reset(String line, int from) {
        text = line;
        scannedFrom = -1;
        position = from;
        shape = Shape.NO_DATE;
        year = NONE;
        offsetSeconds = NONE;
        regionOverlapSeconds = 0;
        hasLearnedOrder = false;
        secondOfDay = 0;
        nanoOfSecond = 0;
    }

    private boolean isValidDate() {
        return month >= 1
                && month <= 12
                && day >= 1
                && day <= Month.of(month).length(year == NONE || Year.isLeap(year));
    }

    /** As {@link #readDate}, but reuses the previous date if the text repeats it, as most lines of a log do. */
    private boolean readRepeatedDate() {
        int from = position;
        ScannedDate last = lastDate;
        if (last != null && text.startsWith(last.text, from)) {
            position += last.text.length() - DATE_LOOKAHEAD_CHARS;
            shape = last.shape;
            return setDate(last.year, last.month, last.day);
        }
        boolean hasDate = readDate();
        // The colon after the hour ends the text that can influence the date.
        if (hasDate
                && from <= 1
                && !hasLearnedOrder
                && CharScanner.at(text, position + DATE_LOOKAHEAD_CHARS - 1) == ':') {
            lastDate = new ScannedDate(text.substring(from, position + DATE_LOOKAHEAD_CHARS), shape, year, month, day);
        }
        return hasDate;
    }

    private boolean readDate() {
        if (CharScanner.isDigit(peek())) {
            return readDateStartingWithDigit();
        }
        int nameIndex = readMonthOrWeekday();
        if (nameIndex != WEEKDAY_GROUP_INDEX) {
            return nameIndex >= 0 && readDateAfterMonthName(nameIndex + 1);
        }
        skip(',');
        boolean found = skip(' ')
                && (CharScanner.isDigit(peek())
                        ? readDateStartingWithDigit()
                        : readDateAfterMonthName(readMonthOrWeekday() + 1));
        shape = Shape.WEEKDAY;
        return found;
    }

    private boolean readDateAfterMonthName(int monthNumber) {
        shape = Shape.MONTH_FIRST;
        month = monthNumber;
        skip('.');
        if (!skip(' ') && !skip('-') && !skip('/')) {
            return false;
        }
        skip(' ');
        int digitCount = readDigits();
        day = lastNumber;
        position += ORDINALS.contains(text, position, CharScanner.lettersEnd(text, position)) ? 2 : 0;
        int end = position;
        skip(',');
        year = (skip(' ') || skip('-') || skip('/')) && readDigits() == 4 ? lastNumber : NONE;
        position = year == NONE ? end : position;
        return digitCount == 1 || digitCount == 2;
    }

    private boolean readDateStartingWithDigit() {
        int firstDigitCount = readDigits();
        int firstNumber = lastNumber;
        char separator = peek();
        // For yyyyMMddHHmmss in 20xx, unread the six time digits. The number holds nine digits, so dropping one leaves
        // the date.
        if (firstDigitCount == 14 && firstNumber / 10_000_000 == 20) {
            position -= 6;
            firstDigitCount = 8;
            firstNumber /= 10;
        }
        // Dates without separators: yyMMdd, yyyyMMdd and MMdd.
        if (firstDigitCount == 6
                || firstDigitCount == 8
                || (firstDigitCount == 4 && separator == ' ' && firstNumber < 1970)) {
            shape = firstDigitCount == 4 ? Shape.NO_YEAR : Shape.COMPACT;
            return setDate(
                    firstDigitCount == 4
                            ? NONE
                            : firstDigitCount == 6 ? fullYear(firstNumber / 10_000) : firstNumber / 10_000,
                    firstNumber / 100 % 100,
                    firstNumber % 100);
        }
        if ((firstDigitCount > 2 && firstDigitCount != 4)
                || (separator != '-' && separator != '/' && separator != '.' && separator != ' ')) {
            return false;
        }
        position++;
        boolean hasMonthName = !CharScanner.isDigit(peek());
        int secondNumber =
                hasMonthName ? readMonthOrWeekday() + 1 : separator != ' ' && readDigits() <= 2 ? lastNumber : 0;
        int end = position;
        position += firstDigitCount == 4 && text.startsWith("  ", position) ? 1 : 0;
        int thirdDigitCount = skip(separator) ? readDigits() : 0;
        if (firstDigitCount == 4) {
            shape = separator == '/' ? Shape.SLASHES : peek() == 'T' ? Shape.ISO_WITH_T : Shape.ISO;
            return thirdDigitCount > 0 && thirdDigitCount <= 2 && setDate(firstNumber, secondNumber, lastNumber);
        }
        // Only two parts: month and day, unless the second is a month name or the first exceeds 12.
        if (thirdDigitCount == 0 || (separator == ' ' && thirdDigitCount != 4)) {
            position = end;
            shape = Shape.NO_YEAR;
            return (hasMonthName || firstNumber > 12)
                    ? setDate(NONE, secondNumber, firstNumber)
                    : setDate(NONE, firstNumber, secondNumber);
        }
        if (hasMonthName) {
            shape = Shape.DAY_FIRST;
            return (thirdDigitCount == 2 || thirdDigitCount == 4)
                    && setDate(thirdDigitCount == 2 ? fullYear(lastNumber) : lastNumber, secondNumber, firstNumber);
        }
        // An IP address has a further dot.
        return (thirdDigitCount == 4 || (thirdDigitCount == 2 && (separator != '.' || peek() != '.')))
                && setDateInLearnedOrder(new WrittenDate(
                        firstNumber,
                        secondNumber,
                        lastNumber,
                        thirdDigitCount == 2,
                        thirdDigitCount == 2 && firstDigitCount == 2 && separator != '.',
                        separator == '.'));
    }

    private boolean setDateInLearnedOrder(WrittenDate written) {
        shape = written.hasShortYear() ? Shape.SHORT_YEAR : Shape.YEAR_LAST;
        hasLearnedOrder = true;
        LocalDate date = dateOrder.read(written, nowSeconds / DAY_SECONDS);
        return date != null && setDate(date.getYear(), date.getMonthValue(), date.getDayOfMonth());
    }

    static int fullYear(int shortYear) {
        return shortYear + (shortYear < 70 ? 2000 : 1900);
    }

    /** Stores the date without validating it. Always returns true, so that callers can end a condition with it. */
    private boolean setDate(int newYear, int newMonth, int newDay) {
        year = newYear;
        month = newMonth;
        day = newDay;
        return true;
    }

    /** Skips the separator between the date and the hour. */
    private boolean skipDateTimeSeparator() {
        if (CharScanner.isDigit(CharScanner.at(text, position + 1))) {
            return CharScanner.isDigit(peek())
                    || (year == NONE ? " T:-_" : " T:-_\t,;|/.@").indexOf(text.charAt(position++)) >= 0;
        }
        for (String each : DATE_TIME_SEPARATORS) {
            if (text.startsWith(each, position)) {
                position += each.length();
                return true;
            }
        }
        return false;
    }

    private boolean readTimeOfDay() {
        int digitCount = readDigits();
        int hour = lastNumber;
        int minute;
        int second = 0;
        char separator = peek();
        if (digitCount == 6 && (shape == Shape.COMPACT || shape == Shape.ISO_WITH_T)) {
            hour = lastNumber / 10_000;
            minute = lastNumber / 100 % 100;
            second = lastNumber % 100;
        } else if ((digitCount == 1 || digitCount == 2)
                && (separator == ':' || (year != NONE && (separator == '.' || separator == '-')))) {
            position++;
            minute = readOneOrTwoDigits();
            // Seconds may be omitted only in HH:mm after a date with a year; -1 fails the check below.
            second = skip(separator) ? readOneOrTwoDigits() : year != NONE && separator == ':' ? 0 : -1;
        } else {
            return false;
        }
        readFraction();
        // Accept AM or PM as a word of its own. OR with 0x20 converts a letter to lower case.
        int amPmStart = position + (peek() == ' ' || peek() == NARROW_BLANK ? 1 : 0);
        boolean isAfternoon = (CharScanner.at(text, amPmStart) | 0x20) == 'p';
        if ((isAfternoon || (CharScanner.at(text, amPmStart) | 0x20) == 'a')
                && (CharScanner.at(text, amPmStart + 1) | 0x20) == 'm'
                && "0123456789-".indexOf(CharScanner.at(text, amPmStart + 2)) < 0
                && hour <= 12
                && CharScanner.lettersEnd(text, amPmStart) == amPmStart + 2) {
            hour = hour % 12 + (isAfternoon ? 12 : 0);
            position = amPmStart + 2;
        }
        secondOfDay = hour * 3600 + minute * 60 + second;
        return hour < 24 && minute >= 0 && minute < 60 && second >= 0 && second <= 60;
    }

    private void readFraction() {
        char separator = peek();
        if ((separator == '.' || separator == ',' || (separator == ':' && shape != Shape.NO_DATE))
                && CharScanner.isDigit(CharScanner.at(text, position + 1))) {
            position++;
            int digitCount = readDigits();
            nanoOfSecond = lastNumber;
            // A colon is followed by milliseconds, which are not always zero-padded.
            for (int i = separator == ':' ? Math.max(3, digitCount) : digitCount; i < 9; i++) {
                nanoOfSecond *= 10;
            }
        }
    }

    /** Reads an optional zone abbreviation, region or numeric UTC offset. Consumes nothing if there is none. */
    private void readZone() {
        int end = position;
        boolean hasLeadingSpace = skip(' ');
        int start = position;
        if (CharScanner.isUpper(peek())) {
            position = CharScanner.lettersEnd(text, start);
            int zoneIndex = CharScanner.isUpper(text.charAt(position - 1))
                    ? TimeZoneOffsets.NAMES.group(text, start, position)
                    : -1;
            if (zoneIndex < 0 || (hasLeadingSpace && position - start == 1) || CharScanner.isDigit(peek())) {
                position = readRegion(start) ? position : end;
                return;
            }
            offsetSeconds = TimeZoneOffsets.ofName(zoneIndex);
            end = position;
        }
        // An offset of one or three digits must directly follow the time or a zone name, as in GMT+2.
        boolean isShortAllowed = !hasLeadingSpace || position > start;
        int sign = skip('+') ? 1 : skip('-') ? -1 : 0;
        int digitCount = sign == 0 ? 0 : readDigits();
        // Four digits are hhmm. Three digits are minutes, as Db2 writes them. Fewer are hours.
        int hours = digitCount == 4 ? lastNumber / 100 : digitCount == 3 ? lastNumber / 60 : lastNumber;
        int minutes = digitCount == 4
                ? lastNumber % 100
                : digitCount == 3 ? lastNumber % 60 : digitCount == 2 && skip(':') ? readOneOrTwoDigits() : 0;
        boolean isOffset =
                digitCount == 4 || digitCount == 2 || ((digitCount == 1 || digitCount == 3) && isShortAllowed);
        if (isOffset && hours <= 14 && minutes >= 0 && minutes < 60 && minutes % 15 == 0) {
            offsetSeconds = sign * (hours * 3600 + minutes * 60);
            // Go writes the name after the offset.
            int nameEnd = peek() == ' ' ? CharScanner.lettersEnd(text, position + 1) : position;
            end = nameEnd - position > 3
                            && CharScanner.isUpper(text.charAt(nameEnd - 1))
                            && TimeZoneOffsets.NAMES.contains(text, position + 1, nameEnd)
                    ? nameEnd
                    : position;
        }
        position = end;
    }

    /** Reads a region id such as Europe/Berlin, and returns whether its offset is known. */
    private boolean readRegion(int start) {
        position = peek() == '/' && year != NONE && isValidDate() ? TimeZoneOffsets.regionEnd(text, start) : start;
        if (position > start) {
            long local = LocalDate.of(year, month, day).toEpochDay() * DAY_SECONDS + secondOfDay;
            String region = text.substring(start, position);
            offsetSeconds = TimeZoneOffsets.ofRegion(region, local);
            regionOverlapSeconds = offsetSeconds == NONE
                    ? 0
                    : overlapAt(local, offsetSeconds, each -> TimeZoneOffsets.ofRegion(region, each));
        }
        return position > start && offsetSeconds != NONE;
    }

    /** The index of the month, {@link #WEEKDAY_GROUP_INDEX}, or -1. */
    private int readMonthOrWeekday() {
        int start = position;
        position = CharScanner.lettersEnd(text, start);
        return KeywordSet.DATES.group(text, start, position);
    }

    /** The value of one or two digits; -1 for any other count. */
    private int readOneOrTwoDigits() {
        int digitCount = readDigits();
        return digitCount == 1 || digitCount == 2 ? lastNumber : -1;
    }

    /** Reads digits and returns their count; {@link #lastNumber} is the value of the first nine. */
    private int readDigits() {
        int start = position;
        int end = start;
        int value = 0;
        for (; CharScanner.isDigit(CharScanner.at(text, end)); end++) {
            value = end - start < 9 ? value * 10 + text.charAt(end) - '0' : value;
        }
        lastNumber = value;
        position = end;
        return end - start;
    }

    private char peek() {
        return CharScanner.at(text, position);
    }

    private boolean skip(char expected) {
        boolean found = peek() == expected;
        position += found ? 1 : 0;
        return found;
    }
}
