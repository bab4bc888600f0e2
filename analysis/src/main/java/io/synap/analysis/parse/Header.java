package io.synap.analysis.parse;

import io.synap.analysis.parse.Columns.Kind;

/**
 * The prefix before the message in a program's lines: time, level, host, thread, logger. Immutable.
 *
 * @param separator stands between the columns; a blank for any run of blanks
 * @param columns how many the header has
 * @param closing the last character of the last one, if that is a tag or a dash; the separator if further fields follow the
 *     message; else a blank
 */
record Header(char separator, int columns, char closing) {
    static final String FORMAT = "header";
    static final Header NONE = new Header(' ', 0, ' ');
    /** The name before the closing character can contain so many blanks. */
    static final int TAG_BLANKS_MAX = 3;

    /**
     * Takes the header from the message of a builder. A line with too few columns is all message.
     *
     * @param line has the columns of that message, between blanks
     */
    void read(Columns line, Draft draft) {
        if (separator != ' ') {
            line.reset(draft.message, separator);
        }
        int count = closing == ' ' || closing == separator ? columns : untilClosing(line);
        if (count == 0 || !line.has(count - 1)) {
            line.giveTo(draft, line.is(0, Kind.TIME) ? line.is(1, Kind.LEVEL) ? 2 : 1 : 0);
            draft.format(draft.timeNanos == 0 ? Entry.UNPARSED : FORMAT);
            return;
        }
        line.giveTo(draft, count);
        if (separator == ' '
                && draft.logger.isEmpty()
                && draft.level != Level.UNKNOWN
                && line.has(count + 1)
                && line.isClass(count)) {
            draft.logger = line.text(count++);
        }
        boolean isOfGo = count == 1 && line.kind(0) == Kind.TIME && line.shape() == Times.Shape.SLASHES;
        draft.format(isOfGo ? Layouts.GO : FORMAT);
        draft.message = line.rest(count - 1);
        if (closing != ' ' && closing == separator && line.has(count)) {
            draft.message = line.text(count);
            draft.logger = line.has(count + 1) && line.isClass(count + 1) ? line.text(count + 1) : draft.logger;
        }
    }

    private int untilClosing(Columns line) {
        for (int i = columns - 1; i < columns + TAG_BLANKS_MAX && line.has(i); i++) {
            if (line.last(i) == closing) {
                return i + 1;
            }
        }
        return columns - 1;
    }
}
