package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;

/**
 * The prefix before the message in a program's lines: time, level, host, thread, logger. Immutable.
 *
 * @param separator stands between the columns; a blank for any run of blanks
 * @param columns how many the header has
 * @param closing the last character of the last one, if that is a tag or a dash; the separator if further fields follow the
 *     message; else a blank
 */
record LogPrefixLayout(char separator, int columns, char closing) {
    static final String FORMAT = "header";
    static final LogPrefixLayout NONE = new LogPrefixLayout(' ', 0, ' ');
    /** The name before the closing character can contain so many blanks. */
    static final int TAG_BLANKS_MAX = 3;

    /**
     * Takes the header from the message of a builder. A line with too few columns is all message.
     *
     * @param line has the columns of that message, between blanks
     */
    void read(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        if (separator != ' ') {
            line.reset(entryBuilder.message, separator);
        }
        int count = closing == ' ' || closing == separator ? columns : untilClosing(line);
        if (count == 0 || !line.has(count - 1)) {
            line.applyTo(entryBuilder, line.is(0, Kind.TIME) ? line.is(1, Kind.LEVEL) ? 2 : 1 : 0);
            entryBuilder.format(entryBuilder.timeNanos == 0 ? ParsedLogEntry.UNPARSED : FORMAT);
            return;
        }
        line.applyTo(entryBuilder, count);
        if (separator == ' '
                && entryBuilder.logger.isEmpty()
                && entryBuilder.level != LogEntryLevel.UNKNOWN
                && line.has(count + 1)
                && line.isClass(count)) {
            entryBuilder.logger = line.text(count++);
        }
        boolean isOfGo = count == 1 && line.kind(0) == Kind.TIME && line.shape() == TimestampParser.Shape.SLASHES;
        entryBuilder.format(isOfGo ? "go" : FORMAT);
        entryBuilder.message = line.rest(count - 1);
        if (entryBuilder.message.isEmpty()
                && line.is(count - 1, Kind.BRACKETED)
                && line.text(count - 1).contains(" ")) {
            // Some layouts have the message in brackets too.
            entryBuilder.message = line.text(count - 1);
        }
        if (closing != ' ' && closing == separator && line.has(count)) {
            entryBuilder.message = line.text(count);
            entryBuilder.logger =
                    line.has(count + 1) && line.isClass(count + 1) ? line.text(count + 1) : entryBuilder.logger;
        }
    }

    private int untilClosing(LineColumnSplitter line) {
        for (int i = columns - 1; i < columns + TAG_BLANKS_MAX && line.has(i); i++) {
            if (line.lastChar(i) == closing) {
                return i + 1;
            }
        }
        return columns - 1;
    }
}
