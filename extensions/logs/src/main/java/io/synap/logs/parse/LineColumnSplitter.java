package io.synap.logs.parse;

/**
 * Lazily splits off the leading columns of a log line and classifies each by its form, so that parsers can tell the
 * header (time, level, thread, logger) from the message. Whitespace separates columns, except inside a timestamp or
 * brackets. Confined to one thread.
 */
final class LineColumnSplitter {
    enum Kind {
        TIME,
        LEVEL,
        /** Digits, optionally mixed with punctuation. */
        NUMBER,
        BRACKETED,
        /** Ends in a colon, as the name of a program or a logger does. */
        TAG,
        PUNCTUATION,
        /** A word that contains digits or punctuation, such as a host or class name. */
        NAME,
        /** A plain word, typical of message text. */
        WORD
    }

    static final int COLUMNS_MAX = 16;

    /** Brackets that are further apart are not one column. */
    private static final int BRACKETED_CHARS_MAX = 256;
    /** The level names that rarely occur in message text. */
    private static final KeywordSet UNAMBIGUOUS_LEVELS = new KeywordSet("info debug warn notice");

    private final TimestampParser timestampParser;
    private final int[] starts = new int[COLUMNS_MAX];
    private final int[] ends = new int[COLUMNS_MAX];
    private final Kind[] kinds = new Kind[COLUMNS_MAX];
    /** The parsed level of each LEVEL column. */
    private final LogEntryLevel[] levels = new LogEntryLevel[COLUMNS_MAX];

    private String line = "";
    private char separator;
    private int count;
    private int scanPosition;
    /** The value of the first TIME column; 0 if none has been read. */
    private long timeNanos;

    /** Whether the first TIME column has both a year and a UTC offset, or is an epoch timestamp. */
    private boolean hasYearAndOffset;

    private TimestampParser.Shape shape = TimestampParser.Shape.NO_DATE;

    LineColumnSplitter(TimestampParser timestampParser) {
        this.timestampParser = timestampParser;
    }

    /** @param columnSeparator a blank for any run of blanks; any other separator must also follow the last column */
    void reset(String text, char columnSeparator) {
        line = text;
        separator = columnSeparator;
        count = 0;
        scanPosition = 0;
        timeNanos = 0;
    }

    String line() {
        return line;
    }

    TimestampParser timestampParser() {
        return timestampParser;
    }

    /** Reads columns up to this index if necessary, and returns whether that column exists. */
    boolean hasColumn(int index) {
        while (count <= index) {
            if (count == COLUMNS_MAX || !(separator == ' ' ? readWhitespaceColumn() : readDelimitedColumn())) {
                return false;
            }
        }
        return true;
    }

    /** Whether the line has this column, and it is of this kind. */
    boolean hasColumnOfKind(int index, Kind kind) {
        return hasColumn(index) && kinds[index] == kind;
    }

    /** Whether the line has this column, and it is this text. */
    boolean hasColumnWithText(int index, String text) {
        return hasColumn(index) && length(index) == text.length() && line.startsWith(text, starts[index]);
    }

    Kind kind(int index) {
        return kinds[index];
    }

    int start(int index) {
        return starts[index];
    }

    int end(int index) {
        return ends[index];
    }

    int length(int index) {
        return ends[index] - starts[index];
    }

    char firstChar(int index) {
        return CharScanner.at(line, starts[index]);
    }

    char lastChar(int index) {
        return line.charAt(ends[index] - 1);
    }

    String text(int index) {
        return line.substring(starts[index], ends[index]);
    }

    /** The line after a column. */
    String textAfterColumn(int index) {
        int end = separator == ' ' ? ends[index] : line.indexOf(separator, ends[index]) + 1;
        return line.substring(CharScanner.blanksEnd(line, end));
    }

    /** Returns the date notation of the first TIME column; NO_DATE for a time of day or an epoch number. */
    TimestampParser.Shape shape() {
        return shape;
    }

    /**
     * Whether the column is unlikely to be message text: an unambiguous level, a name with a process id, a class before
     * a colon, or a timestamp without colons.
     */
    boolean isClearlyHeader(int index) {
        int start = starts[index];
        int end = lastChar(index) == ':' ? ends[index] - 1 : ends[index];
        return switch (kinds[index]) {
            case LEVEL ->
                end - start >= 3
                        && (firstChar(index) == '['
                                || CharScanner.isUpper(line.charAt(start + 1))
                                || UNAMBIGUOUS_LEVELS.contains(line, start, end));
            case TAG, BRACKETED ->
                processIdStart(start, end) > start || (kinds[index] == Kind.TAG && isQualifiedClassName(start, end));
            case TIME -> line.indexOf(':', start, end) < 0;
            case NUMBER, PUNCTUATION, NAME, WORD -> false;
        };
    }

    /** The index of the first unambiguous level after the first column and before the limit; 0 if there is none. */
    int findLevel(int limit) {
        for (int i = 1; i < limit && hasColumn(i); i++) {
            if (kinds[i] == Kind.LEVEL && isClearlyHeader(i)) {
                return i;
            }
        }
        return 0;
    }

    /**
     * Moves a nearby level to this index, unless that is 0, by dropping columns before it or inserting empty ones. An
     * optional column, or a thread name with blanks, then does not shift the rest of the header.
     */
    void alignLevel(int index) {
        int actual = index == 0 || hasColumnOfKind(index, Kind.LEVEL)
                ? 0
                : findLevel(index + LogPrefixLayout.TAG_BLANKS_MAX);
        if (actual == 0) {
            return;
        }
        int start = starts[actual];
        scanPosition = ends[actual];
        levels[index] = levels[actual];
        count = Math.min(actual, index);
        while (count < index) {
            appendColumn(start, start, Kind.NAME);
        }
        appendColumn(start, scanPosition, Kind.LEVEL);
    }

    /** Whether a column is the name of a class with its package. */
    boolean isQualifiedClassName(int index) {
        return isQualifiedClassName(starts[index], ends[index]);
    }

    private boolean isQualifiedClassName(int from, int to) {
        boolean hasCapitalAfterDot = false;
        for (int i = from; i < to; i++) {
            char c = line.charAt(i);
            if (c == '.') {
                hasCapitalAfterDot |= i + 2 < to && CharScanner.isUpper(line.charAt(i + 1));
            } else if (!CharScanner.isLetter(c) && (i == from || !(CharScanner.isDigit(c) || c == '$' || c == '_'))) {
                return false;
            }
        }
        return hasCapitalAfterDot && !CharScanner.isUpper(line.charAt(from));
    }

    /** The index of the bracket in name[123] or [123]; else -1. */
    private int processIdStart(int from, int to) {
        int open = to - 2;
        while (open > from && CharScanner.isDigit(line.charAt(open))) {
            open--;
        }
        return open >= from && open < to - 2 && line.charAt(open) == '[' && line.charAt(to - 1) == ']' ? open : -1;
    }

    /** Copies the time, level, logger and thread from the first {@code columnCount} columns to the builder. */
    void copyHeaderFieldsTo(LogEntryBuilder entryBuilder, int columnCount) {
        boolean hasLevel = false;
        for (int i = 0; i < columnCount; i++) {
            switch (kinds[i]) {
                case TIME -> {
                    // A time of day after other columns may have its date in one of them, so flag the entry for a later
                    // search.
                    entryBuilder.lacksDate |= i > 0
                            && entryBuilder.timeNanos == 0
                            && !hasYearAndOffset
                            && shape == TimestampParser.Shape.NO_DATE;
                    entryBuilder.time(timeNanos, hasYearAndOffset);
                }
                case LEVEL -> {
                    // A second level-like column can be a logger name, as in Envoy's "[info][config]". It replaces the
                    // first level only if it is unambiguous.
                    boolean isName = hasLevel
                            && (!isClearlyHeader(i)
                                    || LogHeaderSearch.AMBIGUOUS_LEVEL_WORDS.contains(
                                            line, starts[i] + 1, ends[i] - 1));
                    entryBuilder.level(isName ? LogEntryLevel.UNKNOWN : levels[i]);
                    hasLevel = true;
                }
                case BRACKETED -> applyBracketed(entryBuilder, starts[i], ends[i]);
                case TAG -> applyBracketed(entryBuilder, starts[i], ends[i] - 1);
                case NAME, WORD -> {
                    boolean isBeforePunctuation = i + 1 < columnCount && kinds[i + 1] == Kind.PUNCTUATION;
                    // The logger is a name before punctuation or after the level. In a delimited line it is the first
                    // name or word.
                    if (isBeforePunctuation
                            || (separator == ' ' ? hasLevel && kinds[i] == Kind.NAME : entryBuilder.logger.isEmpty())) {
                        entryBuilder.logger = text(i);
                    }
                }
                case NUMBER, PUNCTUATION -> {}
            }
        }
    }

    /**
     * Interprets bracketed text as a process id, trace ids, a class or a thread. Text outside the brackets is the
     * logger.
     */
    private void applyBracketed(LogEntryBuilder entryBuilder, int start, int end) {
        int open = processIdStart(start, end);
        if (open >= 0) {
            entryBuilder.field("pid", line.substring(open + 1, end - 1));
        }
        if (open == start || end - start < 2 || hasNoLetter(start, end)) {
            return;
        }
        if (closingBracket(start) != end - 1) {
            boolean isUnpaired = line.charAt(end - 1) == ']' && line.indexOf('[', start, end) < 0;
            entryBuilder.logger = line.substring(start, open >= 0 ? open : isUnpaired ? end - 1 : end);
            return;
        }
        int from = Math.min(end - 1, CharScanner.blanksEnd(line, start + 1));
        int to = trimmedEnd(from, end - 1);
        int comma = line.indexOf(',', from, to);
        // Stop if the brackets are empty or hold a trace and span id pair, at the start or after the first comma.
        if (from == to
                || TraceIdExtractor.readPair(line, from, entryBuilder)
                || (comma >= 0 && TraceIdExtractor.readPair(line, comma + 1, entryBuilder))) {
            return;
        }
        if (isQualifiedClassName(from, to)) {
            entryBuilder.logger = line.substring(from, to);
        } else if (entryBuilder.thread.isEmpty() && entryBuilder.logger.isEmpty() && !hasNoLetter(from, to)) {
            entryBuilder.thread = line.substring(from, to);
        }
    }

    private boolean hasNoLetter(int from, int to) {
        for (int i = from; i < to; i++) {
            if (Character.isLetter(line.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    private boolean readWhitespaceColumn() {
        int start = CharScanner.blanksEnd(line, scanPosition);
        if (start == line.length()) {
            return false;
        }
        int timeEnd = readTimeColumn(start);
        if (timeEnd > 0) {
            scanPosition = timeEnd;
            return appendColumn(start, scanPosition, Kind.TIME);
        }
        int close = closingBracket(start);
        // Adjacent brackets, as in "[a][b]", are separate columns.
        scanPosition =
                close > start && CharScanner.at(line, close + 1) == '[' ? close + 1 : CharScanner.wordEnd(line, close);
        return appendColumn(start, scanPosition, classifyAndStoreLevel(start, scanPosition, close));
    }

    private boolean readDelimitedColumn() {
        int separatorIndex = line.indexOf(separator, scanPosition);
        if (separatorIndex < 0) {
            return false;
        }
        int start = Math.min(separatorIndex, CharScanner.blanksEnd(line, scanPosition));
        int end = trimmedEnd(start, separatorIndex);
        scanPosition = separatorIndex + 1;
        if (start == end) {
            return appendColumn(start, end, Kind.PUNCTUATION);
        }
        return appendColumn(
                start,
                end,
                readTimeColumn(start) > 0 ? Kind.TIME : classifyAndStoreLevel(start, end, closingBracket(start)));
    }

    /** Appends a column. Always returns true, which the callers return as "a column was read". */
    private boolean appendColumn(int start, int end, Kind kind) {
        starts[count] = start;
        ends[count] = end;
        kinds[count++] = kind;
        return true;
    }

    private int trimmedEnd(int from, int to) {
        int end = to;
        while (end > from && line.charAt(end - 1) <= ' ') {
            end--;
        }
        return end;
    }

    /**
     * Returns the end of the timestamp column that starts here, optionally after a bracket; -1 if there is none. For
     * the line's first timestamp, also stores its value, exactness and shape.
     */
    private int readTimeColumn(int start) {
        int from = line.charAt(start) == '[' ? start + 1 : start;
        char first = CharScanner.at(line, from);
        if (!CharScanner.isDigit(first) && !CharScanner.isUpper(first)) {
            return -1;
        }
        int digitsEnd = CharScanner.digitsEnd(line, from);
        // Epoch seconds have 10 digits, and epoch milliseconds 13.
        boolean isEpoch = first == '1' && (digitsEnd - from == 10 || digitsEnd - from == 13);
        int timeEnd = !isEpoch
                ? timestampParser.scan(line, from)
                : CharScanner.at(line, digitsEnd) == '.' ? CharScanner.digitsEnd(line, digitsEnd + 1) : digitsEnd;
        if (timeEnd < 0) {
            return -1;
        }
        int end = CharScanner.at(line, timeEnd) == ']' ? timeEnd + 1 : timeEnd;
        end += CharScanner.at(line, end) == ',' || CharScanner.at(line, end) == ':' ? 1 : 0;
        char after = CharScanner.at(line, end);
        // Reject a timestamp that runs directly into other text.
        if (after > ' ' && after != '[' && after != '|' && end == timeEnd) {
            return -1;
        }
        if (timeNanos == 0) {
            timeNanos = isEpoch ? EpochTime.nanos(line, from, timeEnd) : timestampParser.resolveEpochNanos();
            hasYearAndOffset = isEpoch || timestampParser.hasYearAndOffset();
            shape = isEpoch ? TimestampParser.Shape.NO_DATE : timestampParser.shape();
        }
        return end;
    }

    /** The index of the bracket that closes the one at the start; the start if there is none. */
    private int closingBracket(int start) {
        char open = line.charAt(start);
        char close = open == '[' ? ']' : open == '(' ? ')' : open == '<' ? '>' : 0;
        int depth = 0;
        int end = close == 0 ? start : Math.min(line.length(), start + BRACKETED_CHARS_MAX);
        // Most brackets are not nested, and a vectorized search finds their end.
        int first = close == 0 ? -1 : line.indexOf(close, start, end);
        if (first < 0 || line.indexOf(open, start + 1, first) < 0) {
            return Math.max(start, first);
        }
        for (int i = start; i < end; i++) {
            char c = line.charAt(i);
            depth += c == open ? 1 : c == close ? -1 : 0;
            if (depth == 0) {
                return i;
            }
        }
        return start;
    }

    /**
     * Classifies the next column, and stores its log level in {@link #levels}.
     *
     * @param close the index of the bracket that closes the column's opening one; {@code start} if there is none
     */
    private Kind classifyAndStoreLevel(int start, int end, int close) {
        char last = line.charAt(end - 1);
        boolean isBracketed = close > start && close < end;
        levels[count] = isBracketed
                ? levelInBrackets(start + 1, close)
                : LogEntryLevel.ofWord(line, start, last == ',' || last == ':' || last == ']' ? end - 1 : end);
        if (levels[count] != LogEntryLevel.UNKNOWN && (!isBracketed || close >= end - 2)) {
            return Kind.LEVEL;
        }
        if (last == ']' || (isBracketed && close == end - 1)) {
            return Kind.BRACKETED;
        }
        boolean hasDigit = false;
        boolean hasLeadingNonLetter = false;
        for (int i = start; i < end && last != ':'; i++) {
            char c = line.charAt(i);
            hasDigit |= CharScanner.isDigit(c);
            if (CharScanner.isLetter(c) || c >= 0x80) {
                return hasDigit || hasLeadingNonLetter || !isPlain(i, end) ? Kind.NAME : Kind.WORD;
            }
            hasLeadingNonLetter = true;
        }
        return last == ':' && end - start > 1 ? Kind.TAG : hasDigit ? Kind.NUMBER : Kind.PUNCTUATION;
    }

    /** Whether the range has only letters, apart from an optional trailing punctuation mark. */
    private boolean isPlain(int from, int to) {
        for (int i = from; i < to; i++) {
            char c = line.charAt(i);
            if (!CharScanner.isLetter(c) && c < 0x80 && (i < to - 1 || CharScanner.isDigit(c))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the level in a bracketed column. It can stand alone or follow a prefix, as in [core:error] and
     * [main/INFO].
     */
    private LogEntryLevel levelInBrackets(int from, int to) {
        int end = trimmedEnd(from, to);
        int start = end;
        while (start > from && CharScanner.isLetter(line.charAt(start - 1))) {
            start--;
        }
        char before = line.charAt(start - 1);
        boolean isAlone = CharScanner.blanksEnd(line, from) == start;
        return isAlone || (end - start >= 3 && (before == ':' || before == '/'))
                ? LogEntryLevel.ofWord(line, start, end)
                : LogEntryLevel.UNKNOWN;
    }
}
