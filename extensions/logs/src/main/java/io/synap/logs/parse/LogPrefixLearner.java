package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Learns the headers of the lines that have no known format. Lines that start differently have different headers, so several
 * programs can write to one stream. Confined to one thread.
 */
final class LogPrefixLearner {
    /** A header is settled after so many lines. */
    static final int SAMPLE_LINES = 500;

    /** The keys of the headers. The others tell the shape of the time and whether a bracket precedes it. */
    static final int NO_TIME = 0;

    static final int LATE_TIME = 1;
    private static final int LEVEL_FIRST = 2;
    private static final int LEVEL_AND_TIME = 3;
    private static final int TIME_FIRST = 4;
    private static final int KEYS = TIME_FIRST + 2 * TimestampParser.Shape.values().length;

    /** A time that stands further from the start of a line is part of the message. */
    private static final int TIME_INDEX_MAX = 128;

    private static final int RECENT_ENTRIES_MAX = 1_024;
    /** After so many lines in a row without the level that their header had, the layout has changed. */
    private static final int MISSES_MAX = 100;

    private static final int GROUP_BYTES = 128;
    private static final int RADIX = Character.MAX_RADIX;
    private static final String MARKS = " |\t:-";
    private static final int SAVED_GROUP_CHARS = 7;

    /** The lines with one key. */
    private static final class Group {
        private LogPrefixLayout header = LogPrefixLayout.NONE;
        /** From how many lines the header was learned. */
        private int lines;
        /** Null before the first line, and when the header is settled. */
        private @Nullable LogPrefixStatistics prefixStatistics;

        /** Whether the header had a level when it was settled. */
        private boolean hadLevel;

        private int misses;

        LogPrefixLayout header() {
            // After a restart the saved header counts until as many lines were seen again.
            if (prefixStatistics != null && prefixStatistics.lines() > lines) {
                header = prefixStatistics.learn();
                lines = prefixStatistics.lines();
                if (lines == SAMPLE_LINES) {
                    hadLevel = prefixStatistics.hasLevel(header.columns());
                    prefixStatistics = null;
                }
            }
            return header;
        }
    }

    private final Map<Integer, Group> groups = new TreeMap<>();
    /** Of the recent entries of the stream, all and those with two of the keys. */
    private int entries;

    private int withoutTime;
    private int withLateTime;

    /** @param saved the result of {@link #save}; what is malformed is learned again */
    LogPrefixLearner(String saved) {
        entries = number(saved, 0, 2);
        withoutTime = number(saved, 2, 2);
        withLateTime = number(saved, 4, 2);
        for (int i = 6; i + SAVED_GROUP_CHARS <= saved.length(); i += SAVED_GROUP_CHARS) {
            Group group = new Group();
            char separator = MARKS.charAt(number(saved, i + 1, 1) % 3);
            int columns = Math.min(number(saved, i + 2, 1), LogPrefixStatistics.COLUMNS_MAX);
            char closing = MARKS.charAt(number(saved, i + 3, 1) % MARKS.length());
            group.header = new LogPrefixLayout(
                    separator, columns, columns > 0 && (separator == ' ' || closing == separator) ? closing : ' ');
            group.lines = Math.min(number(saved, i + 4, 2), SAMPLE_LINES);
            group.hadLevel = number(saved, i + 6, 1) == 1;
            groups.put(number(saved, i, 1) % KEYS, group);
        }
    }

    /** Letters and digits: six, and seven for each of the 26 keys that has a header. */
    String save() {
        StringBuilder saved = new StringBuilder(two(entries) + two(withoutTime) + two(withLateTime));
        groups.forEach((key, group) -> {
            LogPrefixLayout header = group.header();
            saved.append(Character.forDigit(key, RADIX))
                    .append(MARKS.indexOf(header.separator()))
                    .append(Character.forDigit(header.columns(), RADIX))
                    .append(MARKS.indexOf(header.closing()))
                    .append(two(group.lines))
                    .append(group.hadLevel ? 1 : 0);
        });
        return saved.toString();
    }

    private static String two(int number) {
        return Integer.toString(RADIX * RADIX + number, RADIX).substring(1);
    }

    private static int number(String saved, int from, int digits) {
        int number = 0;
        for (int i = from; i < from + digits; i++) {
            number = number * RADIX + Math.max(0, Character.digit(CharScanner.at(saved, i), RADIX));
        }
        return number;
    }

    long bytes() {
        return groups.values().stream()
                .mapToLong(group -> GROUP_BYTES + (group.prefixStatistics == null ? 0 : LogPrefixStatistics.BYTES))
                .sum();
    }

    @SuppressWarnings("EnumOrdinal") // The keys are saved, so shapes are only added at the end.
    static int key(LineColumnSplitter line) {
        boolean startsWithLevel = line.is(0, Kind.LEVEL);
        if (line.is(startsWithLevel ? 1 : 0, Kind.TIME)) {
            return startsWithLevel
                    ? LEVEL_AND_TIME
                    : TIME_FIRST + 2 * line.shape().ordinal() + (line.firstChar(0) == '[' ? 1 : 0);
        }
        return startsWithLevel && line.isClearlyHeader(0) ? LEVEL_FIRST : showsTime(line.line()) ? LATE_TIME : NO_TIME;
    }

    /** Whether hours, minutes and seconds stand near the start. */
    static boolean showsTime(String line) {
        int end = Math.clamp(line.length() - 3, 0, TIME_INDEX_MAX);
        for (int i = line.indexOf(':', 0, end); i >= 0; i = line.indexOf(':', i + 1, end)) {
            if (i > 0
                    && CharScanner.isDigit(line.charAt(i - 1))
                    && CharScanner.isDigit(line.charAt(i + 1))
                    && (line.charAt(i + 2) == ':' || line.charAt(i + 3) == ':')) {
                return true;
            }
        }
        return false;
    }

    /** Counts an entry of any format. */
    void count(int key) {
        withoutTime += key == NO_TIME ? 1 : 0;
        withLateTime += key == LATE_TIME ? 1 : 0;
        if (++entries >= RECENT_ENTRIES_MAX) {
            entries /= 2;
            withoutTime /= 2;
            withLateTime /= 2;
        }
    }

    /** Whether enough lines have a time that is not their first column; else such a time is part of a message. */
    boolean hasLateTimes() {
        return withLateTime > entries - withoutTime - withLateTime && withLateTime * 4 >= withoutTime;
    }

    /** Whether almost no line starts with a time or a level, or has a known format. */
    boolean hasOnlyLateHeaders() {
        return (withoutTime + withLateTime) * 16 > entries * 15;
    }

    /** Learns from a line, and returns false if its header is settled. */
    boolean learn(int key, LineColumnSplitter line) {
        Group group = groups.computeIfAbsent(key, _ -> new Group());
        if (group.lines == SAMPLE_LINES) {
            return false;
        }
        LogPrefixStatistics prefixStatistics = group.prefixStatistics == null ? new LogPrefixStatistics() : group.prefixStatistics;
        group.prefixStatistics = prefixStatistics;
        prefixStatistics.add(line);
        if (prefixStatistics.lines() == SAMPLE_LINES) {
            group.header();
        }
        return true;
    }

    /** Takes the header from the message of a builder. */
    void read(int key, LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        // Where most lines have no time, one that has it shows it in its message.
        int used = key == LATE_TIME && withLateTime < withoutTime ? NO_TIME : key;
        Group group = groups.get(used);
        // Where most lines have one, the others are banners and the like.
        if (group == null || (used == NO_TIME && withoutTime * 4 < entries)) {
            return;
        }
        group.header().read(line, entryBuilder);
        group.misses = group.hadLevel && entryBuilder.level == LogEntryLevel.UNKNOWN ? group.misses + 1 : 0;
        if (group.misses == MISSES_MAX) {
            group.lines = 0;
            group.hadLevel = false;
        }
    }
}
