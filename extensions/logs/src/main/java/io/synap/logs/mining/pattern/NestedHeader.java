package io.synap.logs.mining.pattern;

import io.synap.logs.parse.KeywordSet;

/**
 * Finds the inner header of a line that a second logger has wrapped, such as {@code 10:00:01 INFO [main] started}
 * inside a syslog message. Such a header has a time of day and usually a level, mixed with thread, logger and id
 * columns in any order. Each message is examined on its own, because often only some lines of a log are wrapped.
 * Stateless.
 */
final class NestedHeader {
    /** A time column ends within this distance of its first colon. */
    private static final int TIME_TAIL_CHARS_MAX = 32;

    private static final KeywordSet LEVELS =
            new KeywordSet("trace debug info notice warn warning error severe fatal critical dbg inf wrn err");
    private static final int HEADER_CHARS_MAX = 400;

    /** The most plain words, such as a host and a program name, allowed before the time and level have been seen. */
    private static final int WORDS_MAX = 2;

    private static final int CODE_CHARS_MAX = 75;

    private NestedHeader() {}

    /**
     * The end of the message code that starts here; {@code from} if none does. Network devices name each log statement by facility,
     * severity and mnemonic: {@code %LINK-3-UPDOWN}.
     */
    static int codeEnd(String line, int from) {
        int end = Math.min(line.length(), from + CODE_CHARS_MAX);
        if (from < 0 || from + 1 >= end || line.charAt(from) != '%' || !Character.isUpperCase(line.charAt(from + 1))) {
            return from;
        }
        int mnemonicStart = end;
        int next = from + 2;
        for (; next < end; next++) {
            char c = line.charAt(next);
            if (c == '-' && mnemonicStart == end) {
                char severity = line.charAt(next - 1);
                // The severity is one digit from 0 to 7 between two hyphens, after a facility of at least two
                // characters.
                boolean isSeverity =
                        next > from + 4 && severity >= '0' && severity <= '7' && line.charAt(next - 2) == '-';
                mnemonicStart = isSeverity ? next + 1 : end;
            } else if (c != '_' && (CharacterKinds.kind(c) & (CharacterKinds.LETTER | CharacterKinds.DIGIT)) == 0) {
                break;
            }
        }
        return next > mnemonicStart ? next : from;
    }

    /** Returns the message, with its message code prepended if the parser consumed the code as part of the header. */
    static String withCode(String message, String body) {
        int from = body.indexOf('%', 0, Math.clamp(body.length() - message.length(), 0, HEADER_CHARS_MAX));
        int to = codeEnd(body, from);
        // Two characters, normally ": ", separate the code from the message.
        return to > from && body.startsWith(message, to + 2)
                ? body.substring(from, to + 2 + message.length())
                : message;
    }

    /**
     * Returns the index at which the message starts after a nested header; {@code from} if there is no such header.
     * Scans blank-separated columns until one looks like message text or a message code.
     */
    static int messageStart(String line, int from) {
        int end = Math.min(line.length(), from + HEADER_CHARS_MAX);
        if (!canHaveHeader(line, from, end)) {
            return from;
        }
        int headerEnd = from;
        boolean hasTime = false;
        boolean hasLevel = false;
        for (int nextColumn = from, words = 0; nextColumn < end && words <= WORDS_MAX; ) {
            int start = nextColumn;
            if (codeEnd(line, start) > start) {
                return start;
            }
            int columnEnd = columnEnd(line, start, end);
            for (nextColumn = columnEnd; nextColumn < end && VariableMasker.isBlank(line.charAt(nextColumn)); ) {
                nextColumn++;
            }
            // A header needs a time. It also needs a level if any plain word has been seen.
            boolean isComplete = hasTime && (hasLevel || words == 0);
            boolean isTime = hasTime(line, start, columnEnd);
            boolean isLevel = !hasLevel && isLevel(line, start, columnEnd);
            hasTime |= isTime;
            hasLevel |= isLevel;
            boolean isWord = !isLevel && isWord(line, start, columnEnd);
            // After the time and the level, the first plain word starts the message, unless it is a logger name as in
            // "name - " or "-- name:".
            if (nextColumn == end
                    || (isComplete
                            && hasLevel
                            && isWord
                            && !line.startsWith("- ", nextColumn)
                            && !followsDashes(line, start, columnEnd))) {
                break;
            }
            words += isWord ? 1 : 0;
            // Extend the header only to a column that clearly belongs to it. A bare number or name could be the first
            // word of the message.
            boolean isDelimited = isTime || isLevel || "])-:|".indexOf(line.charAt(columnEnd - 1)) >= 0;
            headerEnd = hasTime && (hasLevel || words == 0) && isDelimited ? nextColumn : headerEnd;
        }
        return headerEnd;
    }

    /**
     * A fast pre-check: most messages have neither a time of day nor a message code. A message that starts with a
     * quoted request holds only client-supplied text.
     */
    private static boolean canHaveHeader(String line, int from, int end) {
        int colon =
                from == end || line.charAt(from) == '"' || line.charAt(from) == '%' ? -1 : line.indexOf(':', from, end);
        if (colon < 0) {
            return false;
        }
        // Look for two colons three characters apart, as in HH:mm:ss.
        while (colon >= 0 && !(colon + 3 < end && line.charAt(colon + 3) == ':')) {
            colon = line.indexOf(':', colon + 1, end);
        }
        return colon >= 0 || line.indexOf('%', from, end) >= 0;
    }

    /** Whether the column has the form of "name:" in "-- name:". */
    private static boolean followsDashes(String line, int from, int to) {
        return line.startsWith("-- ", from - 3) && line.charAt(to - 1) == ':';
    }

    /** A column ends at a blank outside brackets. */
    private static int columnEnd(String line, int from, int end) {
        int next = from;
        for (int depth = 0; next < end && (next == from || depth > 0 || line.charAt(next) > ' '); next++) {
            depth += VariableMasker.bracketDepthChange(line.charAt(next));
        }
        return next;
    }

    /**
     * Whether the column contains HH:mm:ss. Longer colon-separated sequences such as MAC addresses, key=value pairs and
     * JSON do not count.
     */
    private static boolean hasTime(String line, int from, int to) {
        for (int i = from + 2; i + 5 < to; i++) {
            if (line.charAt(i) == ':' && line.charAt(i + 3) == ':') {
                // The index i is the colon after the hour, so the time spans i - 2 to i + 5. The hour starts with 0, 1
                // or 2, and no further colon may adjoin the time.
                boolean isTime =
                        line.charAt(i - 2) <= '2' && !line.startsWith(":", i + 6) && !line.startsWith(":", i - 3);
                for (int digit = i - 2; digit < i + 6; digit += 3) {
                    isTime &= Character.isDigit(line.charAt(digit)) && Character.isDigit(line.charAt(digit + 1));
                }
                return isTime
                        && line.indexOf('=', from, i) < 0
                        && line.charAt(from) != '{'
                        && to - i < TIME_TAIL_CHARS_MAX;
            }
        }
        return false;
    }

    /** Whether the column is a level: upper case, bracketed, or a klog letter followed by month and day. */
    private static boolean isLevel(String line, int from, int to) {
        int start = line.charAt(from) == '[' ? from + 1 : from;
        int lettersEnd = start;
        while (lettersEnd < to
                && (Character.isUpperCase(line.charAt(lettersEnd))
                        || (start > from && Character.isLetter(line.charAt(lettersEnd))))) {
            lettersEnd++;
        }
        // Kubernetes' klog writes I0131 for INFO on January 31. The first digit of a month is 0 or 1.
        boolean isKlogLevel = to - from == 5
                && lettersEnd == from + 1
                && "IWEF".indexOf(line.charAt(from)) >= 0
                && line.charAt(lettersEnd) <= '1';
        return isKlogLevel
                || (LEVELS.contains(line, start, lettersEnd)
                        && (lettersEnd == to || "]: ".indexOf(line.charAt(lettersEnd)) >= 0));
    }

    /** Whether the column can be message text, as opposed to a header field. */
    private static boolean isWord(String line, int from, int to) {
        char first = line.charAt(from);
        if (!Character.isLetter(first)) {
            return first == '"' || first == '{';
        }
        if (line.indexOf('.', from, to - 1) < 0) {
            // Month and weekday names belong to the header, and so does a level letter such as "I,".
            return to - from > 2 ? !KeywordSet.DATES.contains(line, from, to) : line.charAt(to - 1) != ',';
        }
        // A dotted name is a logger or host, unless it is a key=value pair or an exception class.
        return line.indexOf('=', from, to) >= 0
                || line.startsWith("Exception:", to - 10)
                || line.startsWith("Error:", to - 6);
    }
}
