package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;
import java.util.Arrays;

/**
 * Counts what the first lines of a program have in each column, and learns their header from that. A header that changes splits
 * patterns, so what one line cannot prove must be evident, or waits for more lines. Confined to one thread.
 */
final class LogPrefixStatistics {
    static final int BYTES = 1_750;
    static final int COLUMNS_MAX = 12;

    private static final String SEPARATORS = "|\t";
    private static final int FIELDS_MAX = 8;
    private static final int WORDS_MAX = 3;
    private static final int ENOUGH_LINES = 16;
    private static final double MOST = 0.95;
    private static final double MOST_FOR_TAGS = 0.75;
    private static final double MOST_FOR_SEPARATORS = 0.97;

    /** One column's line counts, by feature. */
    private static final class Counts {
        private final short[] kinds = new short[Kind.values().length];
        private int lines;
        private int evident;
        private int quotes;
        private int dashes;
        /** Here or in the next few columns. */
        private int nearDashes;
        /** The hash of the text that the majority has, and by how many lines it leads; see Boyer and Moore's vote. */
        private int leader;

        private int lead;

        @SuppressWarnings("EnumOrdinal") // An EnumMap would take several times the memory.
        void add(LineColumnSplitter line, int index) {
            lines++;
            kinds[line.kind(index).ordinal()]++;
            evident += line.isClearlyHeader(index) ? 1 : 0;
            String text = line.text(index);
            quotes += text.lastIndexOf('"') == 0 ? 1 : 0;
            dashes += text.equals("-") ? 1 : 0;
            boolean isDashNear = false;
            for (int i = index; i <= index + LogPrefixLayout.TAG_BLANKS_MAX; i++) {
                isDashNear |= line.is(i, "-");
            }
            nearDashes += isDashNear ? 1 : 0;
            leader = lead == 0 ? text.hashCode() : leader;
            lead += leader == text.hashCode() ? 1 : -1;
        }

        @SuppressWarnings("EnumOrdinal") // See add.
        int of(Kind kind) {
            return kinds[kind.ordinal()];
        }
    }

    private final Counts[] columns = new Counts[COLUMNS_MAX];
    /** For each separator and each number of fields, how many lines have at least so many. */
    private final short[][] fields = new short[SEPARATORS.length()][FIELDS_MAX + 1];

    /** For each separator and each field, how many words in lower case the lines have after a blank. */
    private final int[][] words = new int[SEPARATORS.length()][FIELDS_MAX + 1];

    private int lines;
    /** Those in which a separator follows a time or a level at once. */
    private int evidentlySeparated;

    LogPrefixStatistics() {
        for (int i = 0; i < columns.length; i++) {
            columns[i] = new Counts();
        }
    }

    int lines() {
        return lines;
    }

    /** Whether one of so many columns is the level. */
    boolean hasLevel(int count) {
        return Arrays.stream(columns).limit(count).anyMatch(column -> isMost(column.of(Kind.LEVEL)));
    }

    void add(LineColumnSplitter line) {
        lines++;
        for (int i = 0; i < COLUMNS_MAX && line.has(i); i++) {
            columns[i].add(line, i);
        }
        String text = line.line();
        for (int i = 0; i < fields.length; i++) {
            for (int count = Math.min(FIELDS_MAX, separators(text, SEPARATORS.charAt(i))); count > 0; count--) {
                fields[i][count]++;
            }
            countWords(text, SEPARATORS.charAt(i), words[i]);
        }
        if (line.is(0, Kind.TIME) || line.is(0, Kind.LEVEL)) {
            int end = line.end(0);
            evidentlySeparated +=
                    SEPARATORS.indexOf(CharScanner.at(text, CharScanner.at(text, end) == ' ' ? end + 1 : end)) >= 0
                            ? 1
                            : 0;
        }
    }

    private static void countWords(String line, char separator, int[] byField) {
        int field = 1;
        for (int i = line.indexOf(separator) + 1; i > 0 && i < line.length(); i++) {
            char each = line.charAt(i);
            field = each == separator ? Math.min(FIELDS_MAX, field + 1) : field;
            boolean startsWord =
                    each >= 'a' && each <= 'z' && line.charAt(i - 1) == ' ' && line.charAt(i - 2) != separator;
            byField[field] += startsWord ? 1 : 0;
        }
    }

    /** The message is the last field, unless an earlier one has far more words, as in ActiveMQ's log. */
    private LogPrefixLayout ofFields(char separator, int count, int[] byField) {
        int message = count;
        int most = 2 * Arrays.stream(byField).skip(count).sum() + lines;
        for (int field = 1; field < count; field++) {
            if (byField[field] > most) {
                message = field;
                most = byField[field];
            }
        }
        return new LogPrefixLayout(separator, message, message == count ? ' ' : separator);
    }

    /** Counts separators before the last possible message. That is not empty, and not the JSON that zap appends. */
    private static int separators(String line, char separator) {
        int count = 0;
        int last = -1;
        for (int i = line.indexOf(separator); i >= 0 && count <= FIELDS_MAX; i = line.indexOf(separator, i + 1)) {
            count++;
            last = i;
        }
        int start = CharScanner.blanksEnd(line, last + 1);
        return start == line.length() || line.charAt(start) == '{' ? count - 1 : count;
    }

    LogPrefixLayout learn() {
        for (int i = 0; i < fields.length && (lines >= ENOUGH_LINES || isMost(evidentlySeparated)); i++) {
            for (int count = FIELDS_MAX; count >= 2; count--) {
                if (fields[i][count] >= lines * MOST_FOR_SEPARATORS) {
                    return ofFields(SEPARATORS.charAt(i), count, words[i]);
                }
            }
        }
        LogPrefixLayout header = ofColumns();
        int count = header.columns();
        boolean endsWithDash = header.closing() == ' '
                && count > 0
                && count < COLUMNS_MAX
                && isMost(columns[count].nearDashes)
                && (varies(count) || isMost(columns[count].of(Kind.NAME)));
        return endsWithDash ? new LogPrefixLayout(' ', count + 1, '-') : header;
    }

    /** The header ends with the last column that is almost never a word. A few words, such as a host, can stand before it. */
    private LogPrefixLayout ofColumns() {
        LogPrefixLayout header = LogPrefixLayout.NONE;
        int wordsMax = WORDS_MAX;
        boolean hasLevel = false;
        for (int index = 0; index < COLUMNS_MAX && index - header.columns() <= wordsMax; index++) {
            Counts column = columns[index];
            // That of an access log starts with the request in quotes.
            if (!isMost(column.lines) || isMost(column.quotes)) {
                break;
            }
            boolean isTagged = wordsMax == 0;
            boolean isTag = !isTagged && column.of(Kind.TAG) >= lines * MOST_FOR_TAGS;
            if (isTagged ? isMost(column.of(Kind.PUNCTUATION)) : accepts(index, header.columns(), isTag, hasLevel)) {
                header = new LogPrefixLayout(
                        ' ', index + 1, isTag ? ':' : isMost(column.dashes) && index > 0 ? '-' : ' ');
                hasLevel |= isMost(column.of(Kind.LEVEL));
                wordsMax = isTagged || isTag ? 0 : hasLevel ? 1 : wordsMax;
            }
        }
        return header;
    }

    /** @param accepted how many columns the header has without this one and the words before it */
    private boolean accepts(int index, int accepted, boolean isTag, boolean hasLevel) {
        Counts column = columns[index];
        boolean isEvident = column.evident * 3 >= lines;
        int words = column.of(Kind.WORD) + column.of(Kind.NAME) + (hasLevel && !isEvident ? column.of(Kind.LEVEL) : 0);
        if (!isTag && !isMost(column.lines - words)) {
            return false;
        }
        boolean isTime = isMost(column.of(Kind.TIME));
        if (column.of(Kind.NUMBER) * 2 > lines) {
            // A number that stays in the message becomes a variable, which does no harm.
            return index == accepted && !hasLevel;
        }
        if (isEvident) {
            // A number of seconds since 1970 can be in a message too.
            boolean isSentence = accepted == 0 && columns[0].of(Kind.WORD) * 2 > lines && !varies(index);
            return !isTime
                    || index == accepted
                    || !(isSentence
                            || hasLevel
                            || (isMost(columns[0].of(Kind.TIME)) && !precedesLevel(index, accepted)));
        }
        if (index == 0 && (isTag || isMost(column.of(Kind.LEVEL)))) {
            return varies(0) || isMost(columns[1].of(Kind.TIME));
        }
        if (isTag || isMost(column.of(Kind.LEVEL))) {
            return index == accepted || varies(index);
        }
        return followsNames(index, accepted) || varies(accepted) || (isTime && index == 1 && lines >= ENOUGH_LINES);
    }

    private boolean followsNames(int index, int accepted) {
        return Arrays.stream(columns, accepted, index)
                .allMatch(column -> isMost(column.of(Kind.NAME) + column.of(Kind.NUMBER)));
    }

    /** Whether a column stands between names and an evident level. Then the message has not started yet. */
    private boolean precedesLevel(int index, int accepted) {
        return followsNames(index, accepted)
                && Arrays.stream(columns)
                        .skip(index + 1L)
                        .limit(WORDS_MAX + 1L)
                        .anyMatch(column -> isMost(column.of(Kind.LEVEL)) && isMost(column.evident));
    }

    /** The lines of one statement have the same words, and so have the first few lines of many logs. */
    private boolean varies(int index) {
        return lines >= ENOUGH_LINES && columns[index].lead < lines * (2 * MOST - 1);
    }

    private boolean isMost(int count) {
        return count >= lines * MOST;
    }
}
