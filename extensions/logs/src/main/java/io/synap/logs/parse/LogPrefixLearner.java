package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Learns the header layout of log lines in an unknown format: the column separator, the number of columns before the
 * message, and the character that closes the header. Lines are grouped by a key that describes how they start, with one
 * layout per group, so several programs can share a stream. Confined to one thread.
 */
final class LogPrefixLearner {
    /** The saved state starts with three counters of two digits each. */
    private static final int SAVED_COUNTERS_CHARS = 6;

    private static final int SEPARATOR_COUNT = 3;

    /** The number of sampled lines after which a layout is final. */
    static final int SAMPLE_LINES = 500;

    /**
     * The group keys, by how a line starts. LATE_TIME means that a time appears only after other columns. Keys from
     * {@link #TIME_FIRST} up encode the leading timestamp's shape and whether a bracket precedes it.
     */
    static final int NO_TIME = 0;

    static final int LATE_TIME = 1;
    private static final int LEVEL_FIRST = 2;
    private static final int LEVEL_AND_TIME = 3;
    private static final int TIME_FIRST = 4;
    private static final int GROUP_KEY_COUNT = TIME_FIRST + 2 * TimestampParser.Shape.values().length;

    /** A time that stands further from the start of a line is part of the message. */
    private static final int TIME_INDEX_MAX = 128;

    private static final int RECENT_ENTRIES_MAX = 1_024;

    /** After this many consecutive lines without the expected level, the layout is relearned. */
    private static final int LINES_WITHOUT_LEVEL_MAX = 100;

    private static final int GROUP_BYTES = 128;
    private static final int RADIX = Character.MAX_RADIX;

    /**
     * The characters that a layout can contain, saved by index. The first three are column separators; all can end a
     * header.
     */
    private static final String DELIMITERS = " |\t:-";

    /**
     * A saved group has one digit each for key, separator, column count and closing character, two for the sample size,
     * and one for the level flag. The separator's digit also holds the level index, times {@link #SEPARATOR_COUNT}.
     */
    private static final int SAVED_GROUP_CHARS = 7;

    /** The learning state for the lines with one key. */
    private static final class Group {
        private LogPrefixLayout layout = LogPrefixLayout.NONE;
        /** The number of lines that the layout was learned from. */
        private int lines;
        /** The column statistics; null before the first line and once the layout is final. */
        private @Nullable LogPrefixStatistics prefixStatistics;

        /** Whether the final layout has a level column. */
        private boolean hasLevelColumn;

        /** The index to which the level is aligned; 0 for none. */
        private int levelIndex;

        private int consecutiveLinesWithoutLevel;

        LogPrefixLayout refreshLayout() {
            // After a restart, keep the saved layout until the current sample is larger than the saved one.
            if (prefixStatistics != null && prefixStatistics.lines() > lines) {
                layout = prefixStatistics.inferLayout();
                levelIndex = prefixStatistics.levelIndex(layout);
                lines = prefixStatistics.lines();
                if (lines == SAMPLE_LINES) {
                    hasLevelColumn = prefixStatistics.hasLevel(layout.columns());
                    prefixStatistics = null;
                }
            }
            return layout;
        }
    }

    private final @Nullable Group[] groups = new Group[GROUP_KEY_COUNT];
    /** The number of recent entries. The next two fields count those with the keys NO_TIME and LATE_TIME. */
    private int recentEntries;

    private int entriesWithoutTime;
    private int entriesWithLateTime;

    /** @param saved the result of {@link #save}; malformed state is relearned */
    LogPrefixLearner(String saved) {
        recentEntries = decodeDigits(saved, 0, 2);
        entriesWithoutTime = decodeDigits(saved, 2, 2);
        entriesWithLateTime = decodeDigits(saved, 4, 2);
        for (int i = SAVED_COUNTERS_CHARS; i + SAVED_GROUP_CHARS <= saved.length(); i += SAVED_GROUP_CHARS) {
            Group group = new Group();
            char separator = DELIMITERS.charAt(decodeDigits(saved, i + 1, 1) % SEPARATOR_COUNT);
            int columns = Math.min(decodeDigits(saved, i + 2, 1), LogPrefixStatistics.COLUMNS_MAX);
            char closing = DELIMITERS.charAt(decodeDigits(saved, i + 3, 1) % DELIMITERS.length());
            group.layout = new LogPrefixLayout(
                    separator, columns, columns > 0 && (separator == ' ' || closing == separator) ? closing : ' ');
            group.lines = Math.min(decodeDigits(saved, i + 4, 2), SAMPLE_LINES);
            group.hasLevelColumn = decodeDigits(saved, i + 6, 1) == 1;
            group.levelIndex = Math.min(decodeDigits(saved, i + 1, 1) / SEPARATOR_COUNT, columns);
            groups[decodeDigits(saved, i, 1) % GROUP_KEY_COUNT] = group;
        }
    }

    /** Serializes the state in base 36: six characters of counters, plus seven for each of up to 26 groups. */
    String save() {
        StringBuilder saved = new StringBuilder(encodeTwoDigits(recentEntries)
                + encodeTwoDigits(entriesWithoutTime)
                + encodeTwoDigits(entriesWithLateTime));
        for (int key = 0; key < groups.length; key++) {
            Group group = groups[key];
            if (group == null) {
                continue;
            }
            LogPrefixLayout layout = group.refreshLayout();
            saved.append(Character.forDigit(key, RADIX))
                    .append(Character.forDigit(
                            DELIMITERS.indexOf(layout.separator()) + SEPARATOR_COUNT * group.levelIndex, RADIX))
                    .append(Character.forDigit(layout.columns(), RADIX))
                    .append(DELIMITERS.indexOf(layout.closing()))
                    .append(encodeTwoDigits(group.lines))
                    .append(group.hasLevelColumn ? 1 : 0);
        }
        return saved.toString();
    }

    private static String encodeTwoDigits(int number) {
        // Adding a leading 1 and dropping it again pads the number to two digits.
        return Integer.toString(RADIX * RADIX + number, RADIX).substring(1);
    }

    private static int decodeDigits(String saved, int from, int digits) {
        int number = 0;
        for (int i = from; i < from + digits; i++) {
            number = number * RADIX + Math.max(0, Character.digit(CharScanner.at(saved, i), RADIX));
        }
        return number;
    }

    long bytes() {
        long bytes = 0;
        for (Group group : groups) {
            if (group != null) {
                bytes += GROUP_BYTES + (group.prefixStatistics == null ? 0 : LogPrefixStatistics.BYTES);
            }
        }
        return bytes;
    }

    @SuppressWarnings("EnumOrdinal") // The keys are saved, so shapes are only added at the end.
    static int groupKeyOf(LineColumnSplitter line) {
        boolean startsWithLevel = line.hasColumnOfKind(0, Kind.LEVEL);
        if (line.hasColumnOfKind(startsWithLevel ? 1 : 0, Kind.TIME)) {
            return startsWithLevel
                    ? LEVEL_AND_TIME
                    : TIME_FIRST + 2 * line.shape().ordinal() + (line.firstChar(0) == '[' ? 1 : 0);
        }
        return startsWithLevel && line.isClearlyHeader(0)
                ? LEVEL_FIRST
                : hasTimeOfDayNearStart(line.line()) ? LATE_TIME : NO_TIME;
    }

    /** Whether an HH:MM:SS time appears near the start of the line. */
    static boolean hasTimeOfDayNearStart(String line) {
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

    /**
     * Counts an entry of any format. The counters are halved periodically, so that recent entries dominate.
     *
     * @param key the entry's group key; -1 if it needs no learned header
     */
    void recordEntry(int key) {
        entriesWithoutTime += key == NO_TIME ? 1 : 0;
        entriesWithLateTime += key == LATE_TIME ? 1 : 0;
        if (++recentEntries >= RECENT_ENTRIES_MAX) {
            recentEntries /= 2;
            entriesWithoutTime /= 2;
            entriesWithLateTime /= 2;
        }
    }

    /**
     * Whether times after the first column are usual enough to be header fields rather than message text. Such lines
     * must outnumber those with a regular header, and be at least a quarter as many as those without a time.
     */
    boolean areLateTimesCommon() {
        return entriesWithLateTime > recentEntries - entriesWithoutTime - entriesWithLateTime
                && entriesWithLateTime * 4 >= entriesWithoutTime;
    }

    /** Whether fewer than 1 in 16 recent entries have a known format or start with a time or a level. */
    boolean areLeadingHeadersRare() {
        return (entriesWithoutTime + entriesWithLateTime) * 16 > recentEntries * 15;
    }

    /** Samples a line. Returns false if its group's layout is already final. */
    boolean sampleIfStillLearning(int key, LineColumnSplitter line) {
        Group group = groups[key];
        if (group == null) {
            group = new Group();
            groups[key] = group;
        }
        if (group.lines == SAMPLE_LINES) {
            return false;
        }
        LogPrefixStatistics prefixStatistics =
                group.prefixStatistics == null ? new LogPrefixStatistics() : group.prefixStatistics;
        group.prefixStatistics = prefixStatistics;
        prefixStatistics.sampleLine(line);
        if (prefixStatistics.lines() == SAMPLE_LINES) {
            group.refreshLayout();
        }
        return true;
    }

    /** Parses and strips the header from the builder's message. */
    void parseAndStripHeader(int key, LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        // If most lines have no timestamp, a late timestamp is part of the message.
        int effectiveKey = key == LATE_TIME && entriesWithLateTime < entriesWithoutTime ? NO_TIME : key;
        Group group = groups[effectiveKey];
        // If under a quarter of the lines lack a timestamp, those are banners and similar headerless lines.
        if (group == null || (effectiveKey == NO_TIME && entriesWithoutTime * 4 < recentEntries)) {
            return;
        }
        LogPrefixLayout layout = group.refreshLayout();
        line.alignLevel(group.levelIndex);
        layout.read(line, entryBuilder);
        group.consecutiveLinesWithoutLevel = group.hasLevelColumn && entryBuilder.level == LogEntryLevel.UNKNOWN
                ? group.consecutiveLinesWithoutLevel + 1
                : 0;
        if (group.consecutiveLinesWithoutLevel == LINES_WITHOUT_LEVEL_MAX) {
            group.lines = 0;
            group.hasLevelColumn = false;
        }
    }
}
