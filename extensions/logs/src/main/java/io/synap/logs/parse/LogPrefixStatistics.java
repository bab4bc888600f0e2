package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;
import java.util.Arrays;

/**
 * Collects per-column statistics over a program's first log lines, and infers which leading columns are the header
 * (time, level, host, logger) and where the message starts. Confined to one thread.
 *
 * <p>A feature is dominant if at least 95 % of the lines have it. A tag is a column that ends in a colon, such as
 * "sshd:". Changing the layout changes the messages and therefore their mined patterns, so an ambiguous column joins
 * the header only after enough lines.
 */
final class LogPrefixStatistics {
    /** The estimated heap size of an instance. */
    static final int BYTES = 1_750;

    static final int COLUMNS_MAX = 12;

    private static final String SEPARATORS = "|\t";
    private static final int FIELDS_MAX = 8;

    /** The most consecutive word columns that can lie inside a header. */
    private static final int HEADER_WORD_COLUMNS_MAX = 3;

    private static final int SAMPLE_LINES_MIN = 16;
    private static final double DOMINANT_RATIO = 0.95;
    private static final double TAG_RATIO_MIN = 0.75;
    private static final double SEPARATOR_RATIO_MIN = 0.97;

    /** One column's line counts, by feature. */
    private static final class ColumnCounts {
        private final short[] lineCountsByKind = new short[Kind.values().length];
        private int lines;

        /**
         * The lines in which this column is unlikely to be message text, such as an unambiguous level or "name[pid]".
         */
        private int clearlyHeaderLines;

        private int openingQuoteLines;
        private int dashLines;
        /** The lines with a dash in this column or one of the next few. */
        private int linesWithNearbyDash;
        /** The Boyer-Moore majority vote candidate: the hash of the column's dominant text. */
        private int majorityCandidate;

        private int voteMargin;

        @SuppressWarnings("EnumOrdinal") // An EnumMap would take several times the memory.
        void sampleLine(LineColumnSplitter line, int index) {
            lines++;
            lineCountsByKind[line.kind(index).ordinal()]++;
            clearlyHeaderLines += line.isClearlyHeader(index) ? 1 : 0;
            String text = line.text(index);
            openingQuoteLines += text.lastIndexOf('"') == 0 ? 1 : 0;
            dashLines += text.equals("-") ? 1 : 0;
            boolean isDashNear = false;
            for (int i = index; i <= index + LogPrefixLayout.TAG_BLANKS_MAX; i++) {
                isDashNear |= line.hasColumnWithText(i, "-");
            }
            linesWithNearbyDash += isDashNear ? 1 : 0;
            majorityCandidate = voteMargin == 0 ? text.hashCode() : majorityCandidate;
            voteMargin += majorityCandidate == text.hashCode() ? 1 : -1;
        }

        @SuppressWarnings("EnumOrdinal") // an array is smaller than an EnumMap
        int linesOfKind(Kind kind) {
            return lineCountsByKind[kind.ordinal()];
        }
    }

    private final ColumnCounts[] columns = new ColumnCounts[COLUMNS_MAX];
    /** Indexed by separator and n: the number of lines with at least n such separators. */
    private final short[][] linesBySeparatorCount = new short[SEPARATORS.length()][FIELDS_MAX + 1];

    /** Indexed by separator and field: the number of lower-case words that follow a space. */
    private final int[][] words = new int[SEPARATORS.length()][FIELDS_MAX + 1];

    /** The index to which each line's level is aligned: that of the first line with one. 0 until then. */
    private int levelIndex;

    private int lines;
    /** The number of lines in which a separator directly follows a leading time or level. */
    private int linesWithLeadingFieldSeparator;

    LogPrefixStatistics() {
        for (int i = 0; i < columns.length; i++) {
            columns[i] = new ColumnCounts();
        }
    }

    int lines() {
        return lines;
    }

    /** Whether one of the first {@code count} columns is the level. */
    boolean hasLevel(int count) {
        return Arrays.stream(columns).limit(count).anyMatch(column -> isDominant(column.linesOfKind(Kind.LEVEL)));
    }

    /** The index to which the level must be aligned for this layout; 0 if its header has no such level. */
    int levelIndex(LogPrefixLayout layout) {
        return layout.separator() == ' '
                        && levelIndex < layout.columns()
                        && isDominant(columns[levelIndex].linesOfKind(Kind.LEVEL))
                ? levelIndex
                : 0;
    }

    void sampleLine(LineColumnSplitter line) {
        lines++;
        // Level words in the messages of a log without a level column must not move its columns.
        if (line.hasColumnOfKind(0, Kind.TIME)
                && (lines < SAMPLE_LINES_MIN || columns[levelIndex].linesOfKind(Kind.LEVEL) * 2 > lines)) {
            levelIndex = levelIndex == 0 ? line.findLevel(FIELDS_MAX) : levelIndex;
            line.alignLevel(levelIndex);
        }
        for (int i = 0; i < COLUMNS_MAX && line.hasColumn(i); i++) {
            columns[i].sampleLine(line, i);
        }
        String text = line.line();
        for (int i = 0; i < linesBySeparatorCount.length; i++) {
            for (int count = Math.min(FIELDS_MAX, countSeparators(text, SEPARATORS.charAt(i))); count > 0; count--) {
                linesBySeparatorCount[i][count]++;
            }
            countWords(text, SEPARATORS.charAt(i), words[i]);
        }
        if (line.hasColumnOfKind(0, Kind.TIME) || line.hasColumnOfKind(0, Kind.LEVEL)) {
            int end = line.end(0);
            linesWithLeadingFieldSeparator +=
                    SEPARATORS.indexOf(CharScanner.at(text, CharScanner.at(text, end) == ' ' ? end + 1 : end)) >= 0
                            ? 1
                            : 0;
        }
    }

    private static void countWords(String line, char separator, int[] wordsByField) {
        int field = 1;
        for (int i = line.indexOf(separator) + 1; i > 0 && i < line.length(); i++) {
            char each = line.charAt(i);
            field = each == separator ? Math.min(FIELDS_MAX, field + 1) : field;
            boolean startsWord =
                    each >= 'a' && each <= 'z' && line.charAt(i - 1) == ' ' && line.charAt(i - 2) != separator;
            wordsByField[field] += startsWord ? 1 : 0;
        }
    }

    /** The message is the last field, unless an earlier one has far more words, as in ActiveMQ's log. */
    private LogPrefixLayout inferDelimitedLayout(char separator, int separatorCount, int[] wordsByField) {
        int messageField = separatorCount;
        // An earlier field needs more than twice the words of the last one, plus one per line.
        int wordsToBeat = 2 * Arrays.stream(wordsByField).skip(separatorCount).sum() + lines;
        for (int field = 1; field < separatorCount; field++) {
            if (wordsByField[field] > wordsToBeat) {
                messageField = field;
                wordsToBeat = wordsByField[field];
            }
        }
        return new LogPrefixLayout(separator, messageField, messageField == separatorCount ? ' ' : separator);
    }

    /**
     * Counts the separators before the last field that can be the message, which excludes an empty field and zap's
     * trailing JSON.
     */
    private static int countSeparators(String line, char separator) {
        int count = 0;
        int last = -1;
        for (int i = line.indexOf(separator); i >= 0 && count <= FIELDS_MAX; i = line.indexOf(separator, i + 1)) {
            count++;
            last = i;
        }
        int start = CharScanner.blanksEnd(line, last + 1);
        return start == line.length() || line.charAt(start) == '{' ? count - 1 : count;
    }

    /**
     * Infers the layout: the separator, the number of header columns, and the character that closes the header (a space
     * for none). Prefers a bar- or tab-delimited layout if nearly all lines have at least two such separators.
     */
    LogPrefixLayout inferLayout() {
        for (int i = 0;
                i < linesBySeparatorCount.length
                        && (lines >= SAMPLE_LINES_MIN || isDominant(linesWithLeadingFieldSeparator));
                i++) {
            for (int count = FIELDS_MAX; count >= 2; count--) {
                if (linesBySeparatorCount[i][count] >= lines * SEPARATOR_RATIO_MIN) {
                    return inferDelimitedLayout(SEPARATORS.charAt(i), count, words[i]);
                }
            }
        }
        LogPrefixLayout header = inferWhitespaceLayout();
        int count = header.columns();
        // Extend the header over a logger name that ends with a dash, as in "INFO shop - message".
        boolean endsWithDash = header.closing() == ' '
                && count > 0
                && count < COLUMNS_MAX
                && isDominant(columns[count].linesWithNearbyDash)
                && (columnTextVaries(count) || isDominant(columns[count].linesOfKind(Kind.NAME)));
        return endsWithDash ? new LogPrefixLayout(' ', count + 1, '-') : header;
    }

    /** The header ends with the last column that is almost never a word. A few words, such as a host, can stand before it. */
    private LogPrefixLayout inferWhitespaceLayout() {
        LogPrefixLayout header = LogPrefixLayout.NONE;
        int skippedColumnsMax = HEADER_WORD_COLUMNS_MAX;
        boolean hasLevel = false;
        for (int index = 0; index < COLUMNS_MAX && index - header.columns() <= skippedColumnsMax; index++) {
            ColumnCounts column = columns[index];
            // An access log's message starts at the quoted request.
            if (!isDominant(column.lines) || isDominant(column.openingQuoteLines)) {
                break;
            }
            boolean isAfterTag = skippedColumnsMax == 0;
            boolean isTag = !isAfterTag && column.linesOfKind(Kind.TAG) >= lines * TAG_RATIO_MIN;
            if (isAfterTag
                    ? isDominant(column.linesOfKind(Kind.PUNCTUATION))
                    : isHeaderColumn(index, header.columns(), isTag, hasLevel)) {
                header = new LogPrefixLayout(
                        ' ', index + 1, isTag ? ':' : isDominant(column.dashLines) && index > 0 ? '-' : ' ');
                hasLevel |= isDominant(column.linesOfKind(Kind.LEVEL));
                // After a tag only punctuation can extend the header, and after the level at most one word can
                // intervene.
                skippedColumnsMax = isAfterTag || isTag ? 0 : hasLevel ? 1 : skippedColumnsMax;
            }
        }
        return header;
    }

    /**
     * Whether a column belongs to the header.
     *
     * @param headerColumnCount the number of header columns accepted so far
     */
    private boolean isHeaderColumn(int index, int headerColumnCount, boolean isTag, boolean hasLevel) {
        ColumnCounts column = columns[index];
        boolean isClearlyHeader = column.clearlyHeaderLines * 3 >= lines;
        int words = column.linesOfKind(Kind.WORD)
                + column.linesOfKind(Kind.NAME)
                + (hasLevel && !isClearlyHeader ? column.linesOfKind(Kind.LEVEL) : 0);
        // Unless it is a tag, a header column must almost never hold a word or name, which could be message text.
        if (!isTag && !isDominant(column.lines - words)) {
            return false;
        }
        boolean isTime = isDominant(column.linesOfKind(Kind.TIME));
        if (column.linesOfKind(Kind.NUMBER) * 2 > lines) {
            // A numeric column counts only if it directly extends the header before the level. Leaving it in the
            // message is harmless, because it is masked as a variable.
            return index == headerColumnCount && !hasLevel;
        }
        if (isClearlyHeader) {
            // An epoch timestamp can also be message text. If words separate it from the header, reject it after a
            // sentence start, after the level, or as a second time that no level follows.
            boolean isSentence =
                    headerColumnCount == 0 && columns[0].linesOfKind(Kind.WORD) * 2 > lines && !columnTextVaries(index);
            return !isTime
                    || index == headerColumnCount
                    || !(isSentence
                            || hasLevel
                            || (isDominant(columns[0].linesOfKind(Kind.TIME))
                                    && !precedesLevel(index, headerColumnCount)));
        }
        // A constant first tag or level may just start one repeated message, so it must vary or precede a time.
        if (index == 0 && (isTag || isDominant(column.linesOfKind(Kind.LEVEL)))) {
            return columnTextVaries(0) || isDominant(columns[1].linesOfKind(Kind.TIME));
        }
        if (isTag || isDominant(column.linesOfKind(Kind.LEVEL))) {
            // A later tag or level must directly extend the header, or vary between lines.
            return index == headerColumnCount || columnTextVaries(index);
        }
        // Any other column counts if the skipped columns do not look like the constant start of a message, or if it is
        // a time in the second column.
        return followsOnlyNamesOrNumbers(index, headerColumnCount)
                || columnTextVaries(headerColumnCount)
                || (isTime && index == 1 && lines >= SAMPLE_LINES_MIN);
    }

    /** Whether all columns between the accepted header and this one are names or numbers. */
    private boolean followsOnlyNamesOrNumbers(int index, int headerColumnCount) {
        return Arrays.stream(columns, headerColumnCount, index)
                .allMatch(column -> isDominant(column.linesOfKind(Kind.NAME) + column.linesOfKind(Kind.NUMBER)));
    }

    /**
     * Whether this column follows only names or numbers and shortly precedes a clear level column, which places it
     * inside the header.
     */
    private boolean precedesLevel(int index, int headerColumnCount) {
        return followsOnlyNamesOrNumbers(index, headerColumnCount)
                && Arrays.stream(columns)
                        .skip(index + 1L)
                        .limit(HEADER_WORD_COLUMNS_MAX + 1L)
                        .anyMatch(column ->
                                isDominant(column.linesOfKind(Kind.LEVEL)) && isDominant(column.clearlyHeaderLines));
    }

    /**
     * Whether a column's text varies. This needs enough lines, because the first few lines of a log often repeat one
     * statement.
     */
    private boolean columnTextVaries(int index) {
        // A text with share p of the lines has a vote margin of at least (2p - 1) * lines.
        return lines >= SAMPLE_LINES_MIN && columns[index].voteMargin < lines * (2 * DOMINANT_RATIO - 1);
    }

    private boolean isDominant(int count) {
        return count >= lines * DOMINANT_RATIO;
    }
}
