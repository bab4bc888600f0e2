package io.synap.logs.parse;

import java.util.Map;

/**
 * One log entry: a line, or a line with its stack trace. Unknown string fields are empty. Immutable.
 *
 * @param body all lines as received, joined by line feeds
 * @param message the text without the header and continuation lines; patterns are mined from it
 * @param timeNanos epoch nanoseconds; 0 if the entry has no timestamp
 * @param format the format name, or {@link #UNPARSED}
 * @param lines the number of received lines that start in the entry; 0 for a further part of a long line
 * @param continuation whether this is the rest of an entry that was parsed earlier
 */
public record ParsedLogEntry(
        String body,
        String message,
        long timeNanos,
        LogEntryLevel level,
        String logger,
        String thread,
        String traceId,
        String spanId,
        Map<String, String> fields,
        String format,
        int lines,
        boolean continuation) {
    /** The format of an entry in which nothing was recognized. */
    public static final String UNPARSED = "text";

    /** This entry, with the given time if it has none. */
    ParsedLogEntry withDefaultTime(long nanos) {
        return timeNanos != 0 || nanos == 0 ? this : withTime(nanos);
    }

    /** This entry with another time; 0 for none. */
    public ParsedLogEntry withTime(long nanos) {
        return new ParsedLogEntry(
                body, message, nanos, level, logger, thread, traceId, spanId, fields, format, lines, continuation);
    }

    /** Creates an entry whose message is the whole unparsed line. */
    public static ParsedLogEntry unparsed(String text) {
        return new ParsedLogEntry(
                text,
                text,
                /* timeNanos= */ 0,
                LogEntryLevel.UNKNOWN,
                "",
                "",
                "",
                "",
                Map.of(),
                UNPARSED,
                /* lines= */ 1,
                /* continuation= */ false);
    }
}
