package io.synap.logs.parse;

/** Gives the method, the path, the status and the duration of an HTTP request the same names in all formats. */
final class HttpRequestFields {
    private static final KeywordSet METHODS = new KeywordSet("get post put delete head options patch connect propfind");
    private static final KeywordSet WORDS_BEFORE_STATUS =
            new KeywordSet("status code responded returned completed with http info warn warning error");
    private static final KeywordSet UNITS = new KeywordSet("ms us s msec msecs millis bytes b kb rows items");

    /** The most slashes per line that are tried as the start of a request path. */
    private static final int SLASHES_MAX = 8;

    private static final int STATUS_DISTANCE_MAX = 64;
    private static final int NUMBER_CHARS_MAX = 24;
    private static final String SEPARATORS = " \t\"'|,;[]()";

    private HttpRequestFields() {}

    /** Maps an HTTP status to a log level. A proxy logs 0 or -1 if there was no response. */
    static LogEntryLevel level(String status) {
        if (status.length() != 3 || CharScanner.digitsEnd(status, 0) != 3 || status.charAt(0) == '0') {
            return status.startsWith("0") || status.equals("-1") ? LogEntryLevel.WARN : LogEntryLevel.UNKNOWN;
        }
        char first = status.charAt(0);
        return first == '5' ? LogEntryLevel.ERROR : first == '4' ? LogEntryLevel.WARN : LogEntryLevel.INFO;
    }

    /** Formats the request and status as in the Common Log Format. */
    static String message(LogEntryBuilder entryBuilder) {
        String request =
                entryBuilder.field("method") + " " + entryBuilder.field("path") + " " + entryBuilder.field("protocol");
        return "\"" + request.strip() + "\" " + entryBuilder.field("status");
    }

    /** Whether the text starts with a method. */
    static boolean startsWithMethod(String text) {
        return CharScanner.isUpper(CharScanner.at(text, 1)) && METHODS.contains(text, 0, CharScanner.wordEnd(text, 0));
    }

    static void addRequestLine(String line, int from, int to, LogEntryBuilder entryBuilder) {
        int firstSpace = line.indexOf(' ', from, to);
        if (firstSpace < 0) {
            entryBuilder.fieldIfPresent("request", line.substring(from, to));
            return;
        }
        int lastSpace = line.lastIndexOf(' ', to - 1);
        entryBuilder.field("method", line.substring(from, firstSpace));
        entryBuilder.field("path", line.substring(firstSpace + 1, lastSpace > firstSpace ? lastSpace : to));
        entryBuilder.fieldIfPresent("protocol", lastSpace > firstSpace ? line.substring(lastSpace + 1, to) : "");
    }

    /** @param defaultUnit the unit assumed for a bare number */
    static void addDuration(String value, String defaultUnit, LogEntryBuilder entryBuilder) {
        int end = CharScanner.decimalEnd(value, 0);
        double microsPerUnit = switch (end == value.length()
                ? defaultUnit
                : value.substring(end).strip()) {
            case "s" -> 1e6;
            case "ms" -> 1e3;
            case "us", "µs", "μs" -> 1;
            case "ns" -> 1e-3;
            default -> 0;
        };
        if (end > 0 && end <= NUMBER_CHARS_MAX && microsPerUnit > 0) {
            long micros = Math.round(Double.parseDouble(value.substring(0, end)) * microsPerUnit);
            // Adding 1000 and dropping the first digit pads the fraction to three digits.
            String fraction = micros % 1000 == 0
                    ? ""
                    : "." + Long.toString(1000 + micros % 1000).substring(1);
            entryBuilder.field("duration_ms", micros / 1000 + fraction);
        }
    }

    /** Finds a method with a path, and a status near them, in a line of any layout. Returns the level of that status. */
    static LogEntryLevel extractRequest(String line, LogEntryBuilder entryBuilder) {
        int slash = line.indexOf('/');
        for (int i = 0; i < SLASHES_MAX && slash >= 0; i++, slash = line.indexOf('/', slash + 1)) {
            // In an absolute URL, the request target starts at the scheme before the slash.
            int pathStart =
                    slash - (line.startsWith("http:", slash - 5) ? 5 : line.startsWith("https:", slash - 6) ? 6 : 0);
            int methodEnd = pathStart;
            while (methodEnd > 0 && isSeparator(line, methodEnd - 1)) {
                methodEnd--;
            }
            int methodStart = methodEnd;
            while (methodStart > 0 && CharScanner.isUpper(line.charAt(methodStart - 1))) {
                methodStart--;
            }
            if (methodEnd < pathStart && METHODS.contains(line, methodStart, methodEnd)) {
                int pathEnd = pathStart;
                // The path ends at whitespace, a quote, or the same separator that precedes it.
                while (CharScanner.at(line, pathEnd) > ' '
                        && line.charAt(pathEnd) != '"'
                        && line.charAt(pathEnd) != line.charAt(pathStart - 1)) {
                    pathEnd++;
                }
                String status = findStatus(line, pathEnd, Math.min(line.length(), pathEnd + STATUS_DISTANCE_MAX));
                status = status.isEmpty()
                        ? findStatus(line, Math.max(0, methodStart - STATUS_DISTANCE_MAX), methodStart)
                        : status;
                if (!status.isEmpty()) {
                    entryBuilder.field("method", line.substring(methodStart, methodEnd));
                    entryBuilder.field("path", line.substring(pathStart, pathEnd));
                    entryBuilder.field("status", status);
                }
                return level(status);
            }
        }
        return LogEntryLevel.UNKNOWN;
    }

    /**
     * Returns the first plausible HTTP status. Skips numbers after an unrelated word, as in "took 500", or before a
     * unit.
     */
    private static String findStatus(String line, int from, int to) {
        for (int index = from; index < to; index++) {
            char first = line.charAt(index);
            if (first < '1'
                    || first > '5'
                    || CharScanner.digitsEnd(line, index) != index + 3
                    || !isSeparator(line, index + 3)) {
                continue;
            }
            int code = Integer.parseInt(line, index, index + 3, 10);
            // Approximate the codes in use: x00 to x11, 400 to 431, 451, and nginx's 444 and 499.
            boolean isKnownStatusCode =
                    code % 100 <= (first == '4' ? 31 : 11) || code == 444 || code == 451 || code == 499;
            // Find the word before the number, as in "status 200", "status=200" or "status: 200".
            int wordEnd = index > 1 && line.charAt(index - 2) == ':' ? index - 2 : Math.max(0, index - 1);
            int wordStart = wordEnd;
            while (wordStart > from && CharScanner.isLetter(line.charAt(wordStart - 1))) {
                wordStart--;
            }
            boolean isAfterWord =
                    wordStart < wordEnd && isSeparator(line, wordStart - 1) && " =:".indexOf(line.charAt(wordEnd)) >= 0;
            // Detect the milliseconds of a time such as 10:00:00,200.
            boolean isFraction = index > 3 && line.charAt(index - 1) == ',' && line.charAt(index - 4) == ':';
            // A number before "]:" is a process id, as in "sshd[404]:".
            if (isKnownStatusCode
                    && !isFraction
                    && (isAfterWord
                            ? WORDS_BEFORE_STATUS.contains(line, wordStart, wordEnd)
                            : isSeparator(line, index - 1))
                    && !line.startsWith("]:", index + 3)
                    && !UNITS.contains(line, index + 4, CharScanner.lettersEnd(line, index + 4))) {
                return line.substring(index, index + 3);
            }
        }
        return "";
    }

    private static boolean isSeparator(String line, int index) {
        return index < 0 || index >= line.length() || SEPARATORS.indexOf(line.charAt(index)) >= 0;
    }
}
