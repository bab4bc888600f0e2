package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;

/** Parses the layouts of Log4j, Logback and Spring Boot. Their columns can have any order, which a pattern cannot express. */
final class Log4jLayoutParser {
    private static final int LOG4J_COLUMNS_MAX = 10;
    /** Spring Boot pads the name of a thread to this width, with its brackets. */
    private static final int SPRING_THREAD_CHARS = 17;

    private Log4jLayoutParser() {}

    /** Parses a Log4j-style header. Returns false and leaves the builder unchanged if the line has none. */
    static boolean read(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        return (line.hasColumnOfKind(0, Kind.TIME)
                        || line.hasColumnOfKind(0, Kind.LEVEL)
                        || line.hasColumnOfKind(0, Kind.BRACKETED))
                && readHeader(line, entryBuilder);
    }

    /**
     * Reads a header of a time, a level and bracketed columns in any order, ended by a logger and a separator. Examples
     * are {@code 10:00:00 [main] INFO c.e.Shop - message} and Spring Boot's {@code 10:00:00 INFO 42 --- [main] c.e.Shop
     * : message}.
     */
    private static boolean readHeader(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        boolean hasLevel = false;
        boolean hasBrackets = false;
        int springDashesIndex = -1;
        for (int i = 0; i < LOG4J_COLUMNS_MAX && line.hasColumn(i); i++) {
            Kind kind = line.kind(i);
            if (kind == Kind.LEVEL && !hasLevel) {
                hasLevel = true;
            } else if (kind == Kind.BRACKETED && line.firstChar(i) == '[') {
                hasBrackets = true;
            } else if (kind == Kind.PUNCTUATION) {
                // A dash after a bracketed column ends the header, unless a logger and another separator follow.
                boolean isLast = hasLevel && line.kind(i - 1) == Kind.BRACKETED && line.hasColumnWithText(i, "-");
                if (isLast && !(line.hasColumnOfKind(i + 1, Kind.NAME) && isLogger(line, i + 1, springDashesIndex))) {
                    return applyHeader(line, i, springDashesIndex, entryBuilder);
                }
                springDashesIndex = line.hasColumnWithText(i, "---") ? i : springDashesIndex;
                if (line.firstChar(i) != '-') {
                    return false;
                }
            } else if (kind != Kind.TIME && kind != Kind.NUMBER) {
                boolean isHeaderCertain = hasLevel && (hasBrackets || line.kind(0) == Kind.TIME);
                if (isHeaderCertain && kind == Kind.TAG && line.isClearlyHeader(i)) {
                    return applyHeader(line, i, springDashesIndex, entryBuilder);
                }
                return isHeaderCertain
                        && (isLogger(line, i, springDashesIndex)
                                ? applyHeader(line, i + 1, springDashesIndex, entryBuilder)
                                : applyHeaderWithPairs(line, i, entryBuilder));
            } else if (kind == Kind.NUMBER && hasLevel && !line.hasColumnWithText(i + 1, "---")) {
                return false;
            }
        }
        return false;
    }

    /** Reads the key=value pairs that Logback writes between two dashes: {@code c.e.Shop -id="7"- message}. */
    private static boolean applyHeaderWithPairs(
            LineColumnSplitter line, int loggerIndex, LogEntryBuilder entryBuilder) {
        String text = line.line();
        int start = line.end(loggerIndex) + 2;
        int end = text.startsWith(" -", start - 2) ? text.indexOf("\"- ", start) + 1 : 0;
        if (end == 0) {
            return false;
        }
        line.copyHeaderFieldsTo(entryBuilder, loggerIndex);
        entryBuilder.setFormatIfAbsent("log4j");
        entryBuilder.logger = line.text(loggerIndex);
        entryBuilder.message = text.substring(end + 2);
        LogfmtParser.read(
                text.substring(start, end), 0, entryBuilder, line.timestampParser(), /* takesMessage= */ false);
        return true;
    }

    private static boolean isLogger(LineColumnSplitter line, int index, int springDashesIndex) {
        return springDashesIndex >= 0
                ? line.hasColumnWithText(index + 1, ":")
                : line.hasColumnWithText(index + 1, "-")
                        || line.hasColumnWithText(index + 1, "--")
                        || line.hasColumnWithText(index + 1, ":");
    }

    private static boolean applyHeader(
            LineColumnSplitter line, int lastIndex, int springDashesIndex, LogEntryBuilder entryBuilder) {
        line.copyHeaderFieldsTo(entryBuilder, lastIndex + 1);
        if (springDashesIndex > 0 && line.kind(springDashesIndex - 1) == Kind.NUMBER) {
            entryBuilder.field("pid", line.text(springDashesIndex - 1));
        }
        // Spring Boot can write "--- [application] [thread]". The first bracket was taken as the thread above, so
        // correct that if the second has the thread's width.
        if (springDashesIndex > 0
                && springDashesIndex + 2 < lastIndex
                && line.kind(springDashesIndex + 2) == Kind.BRACKETED
                && line.length(springDashesIndex + 2) == SPRING_THREAD_CHARS) {
            entryBuilder.fieldIfPresent("app", entryBuilder.thread);
            entryBuilder.thread = line.line()
                    .substring(line.start(springDashesIndex + 2) + 1, line.end(springDashesIndex + 2) - 1)
                    .strip();
        }
        entryBuilder.setFormatIfAbsent(springDashesIndex > 0 ? "spring" : "log4j");
        entryBuilder.message = line.textAfterColumn(lastIndex);
        return true;
    }
}
