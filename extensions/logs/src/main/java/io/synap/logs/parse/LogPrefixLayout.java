package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;

/**
 * The layout of the header before the message in a program's lines: time, level, host, thread, logger. Immutable.
 *
 * @param separator the column separator; a space means any run of whitespace
 * @param columns the number of header columns
 * @param closing the final character of the last column if that is a tag or a dash; the separator if more fields
 *     follow the message; otherwise a space
 */
record LogPrefixLayout(char separator, int columns, char closing) {
    static final String FORMAT = "header";
    static final LogPrefixLayout NONE = new LogPrefixLayout(' ', 0, ' ');
    /** The most spaces allowed in the name before the closing character. */
    static final int TAG_BLANKS_MAX = 3;

    /**
     * Parses and strips the header from the builder's message. A line with too few columns is all message.
     *
     * @param line the whitespace-separated columns of that message
     */
    void read(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        if (separator != ' ') {
            line.reset(entryBuilder.message, separator);
        }
        int count = closing == ' ' || closing == separator ? columns : untilClosing(line);
        if (count == 0 || !line.hasColumn(count - 1)) {
            // The layout does not fit. Still use a leading time and a level that follows it.
            line.copyHeaderFieldsTo(
                    entryBuilder, line.hasColumnOfKind(0, Kind.TIME) ? line.hasColumnOfKind(1, Kind.LEVEL) ? 2 : 1 : 0);
            entryBuilder.setFormatIfAbsent(entryBuilder.timeNanos == 0 ? ParsedLogEntry.UNPARSED : FORMAT);
            return;
        }
        line.copyHeaderFieldsTo(entryBuilder, count);
        if (separator == ' '
                && entryBuilder.logger.isEmpty()
                && entryBuilder.level != LogEntryLevel.UNKNOWN
                && line.hasColumn(count + 1)
                && line.isQualifiedClassName(count)) {
            entryBuilder.logger = line.text(count++);
        }
        boolean isGoFormat = count == 1 && line.kind(0) == Kind.TIME && line.shape() == TimestampParser.Shape.SLASHES;
        entryBuilder.setFormatIfAbsent(isGoFormat ? "go" : FORMAT);
        entryBuilder.message = line.textAfterColumn(count - 1);
        if (entryBuilder.message.isEmpty()
                && line.hasColumnOfKind(count - 1, Kind.BRACKETED)
                && line.text(count - 1).contains(" ")) {
            // Some layouts have the message in brackets too.
            entryBuilder.message = line.text(count - 1);
        }
        if (closing != ' ' && closing == separator && line.hasColumn(count)) {
            entryBuilder.message = line.text(count);
            entryBuilder.logger = line.hasColumn(count + 1) && line.isQualifiedClassName(count + 1)
                    ? line.text(count + 1)
                    : entryBuilder.logger;
        }
    }

    /**
     * Returns the header's column count up to the closing character, which can come late if a name contains spaces.
     * Without that character, the last column is left out.
     */
    private int untilClosing(LineColumnSplitter line) {
        for (int i = columns - 1; i < columns + TAG_BLANKS_MAX && line.hasColumn(i); i++) {
            if (line.lastChar(i) == closing) {
                return i + 1;
            }
        }
        return columns - 1;
    }
}
