package io.synap.logs.parse;

import java.util.Locale;

/** Extracts trace and span ids from text. */
final class TraceIdExtractor {
    private static final int TRACE_CHARS = 32;
    private static final int SPAN_CHARS = 16;
    private static final int ID_CHARS_MIN = 8;
    private static final int SEARCHED_CHARS_MAX = 4_096;
    /** The most punctuation characters between a key and its value, enough for escaped JSON. */
    private static final int MARKS_MAX = 6;

    private TraceIdExtractor() {}

    /** Normalizes an id to lower case. An all-zero id becomes empty. */
    static String id(String value) {
        for (int i = 0; i < value.length(); i++) {
            if (value.charAt(i) != '0') {
                return value.toLowerCase(Locale.ROOT);
            }
        }
        return "";
    }

    /** Looks for a traceparent of W3C, or for trace_id and span_id in any spelling. */
    static void find(String line, LogEntryBuilder entryBuilder) {
        int end = Math.min(line.length(), SEARCHED_CHARS_MAX);
        // Search without the first letter, to find both "trace" and "Trace". The same is done for "span" below.
        for (int at = line.indexOf("race", 0, end);
                at >= 0 && entryBuilder.traceId.isEmpty();
                at = line.indexOf("race", at + 4, end)) {
            if (at == 0 || (line.charAt(at - 1) | 0x20) != 't') {
                continue;
            }
            if (line.regionMatches(true, at + 4, "parent", 0, 6)) {
                int version = valueStart(line, at + 10);
                if (line.startsWith("00-", version)) {
                    readPair(line, version + 3, entryBuilder);
                }
            } else {
                entryBuilder.traceId = idAfterName(line, at + 4);
            }
        }
        if (entryBuilder.traceId.isEmpty()) {
            return;
        }
        for (int at = line.indexOf("pan", 0, end);
                at >= 0 && entryBuilder.spanId.isEmpty();
                at = line.indexOf("pan", at + 3, end)) {
            boolean isSpan = at > 0 && (line.charAt(at - 1) | 0x20) == 's';
            // Skip parentSpanId and parent_span_id.
            if (isSpan
                    && !line.regionMatches(true, at - 7, "parent", 0, 6)
                    && !line.regionMatches(true, at - 8, "parent", 0, 6)) {
                entryBuilder.spanId = idAfterName(line, at + 3);
            }
        }
    }

    /** Reads a trace id and a span id separated by a dash or comma, and returns whether they are present. */
    static boolean readPair(String line, int start, LogEntryBuilder entryBuilder) {
        int end = CharScanner.hexEnd(line, start);
        char mark = CharScanner.at(line, end);
        if ((end - start != TRACE_CHARS && end - start != SPAN_CHARS)
                || (mark != '-' && mark != ',')
                || CharScanner.hexEnd(line, end + 1) != end + 1 + SPAN_CHARS) {
            return false;
        }
        entryBuilder.traceId = id(line.substring(start, end));
        entryBuilder.spanId = id(line.substring(end + 1, end + 1 + SPAN_CHARS));
        return true;
    }

    private static String idAfterName(String line, int nameEnd) {
        int suffix = "_-. ".indexOf(CharScanner.at(line, nameEnd)) >= 0 ? nameEnd + 1 : nameEnd;
        if (!line.regionMatches(true, suffix, "id", 0, 2)) {
            return "";
        }
        int start = valueStart(line, suffix + 2);
        int end = CharScanner.hexEnd(line, start);
        // A UUID has dashes.
        while (CharScanner.at(line, end) == '-'
                && CharScanner.hexEnd(line, end + 1) > end + 1
                && end - start < TRACE_CHARS) {
            end = CharScanner.hexEnd(line, end + 1);
        }
        boolean isId =
                start > suffix + 2 && end - start >= ID_CHARS_MIN && !CharScanner.isLetter(CharScanner.at(line, end));
        return isId ? id(line.substring(start, end)) : "";
    }

    private static int valueStart(String line, int nameEnd) {
        int next = nameEnd;
        while (next - nameEnd < MARKS_MAX && "=:\"' \\[".indexOf(CharScanner.at(line, next)) >= 0) {
            next++;
        }
        return next;
    }
}
