package io.synap.logs.parse;

import java.util.Arrays;

/**
 * Parses the Common and Combined Log Formats, such as {@code 10.0.0.1 - bob [01/Mar/2026:10:00:00 +0000] "GET /
 * HTTP/1.1" 200 512}. The message starts with the request, and the status decides the level.
 */
final class AccessLogParser {
    /** The fields before the timestamp: client, identity and user. A virtual host may precede them. */
    private static final int WORDS_MIN = 3;

    private static final int STATUS_CHARS = 3;
    private static final int SUFFIX_WORDS_MAX = 4;

    private AccessLogParser() {}

    /** Parses an access log line. Returns false and leaves the builder unchanged for other formats. */
    static boolean read(String line, LogEntryBuilder entryBuilder, TimestampParser timestampParser) {
        int timeCloseBracket = line.indexOf("] \"");
        int timeOpenBracket = timeCloseBracket < 0 ? -1 : line.lastIndexOf('[', timeCloseBracket);
        if (timeOpenBracket < 2 * WORDS_MIN
                || line.charAt(timeOpenBracket - 1) != ' '
                || timestampParser.scan(line, timeOpenBracket + 1) != timeCloseBracket) {
            return false;
        }
        int requestEnd = CharScanner.quoteEnd(line, timeCloseBracket + 3);
        int statusStart = requestEnd + 2;
        String[] words = line.substring(0, timeOpenBracket - 1).split(" ", WORDS_MIN + 2);
        // The client address is the first word, or the second after a virtual host. User names can contain spaces, so
        // extra words imply a virtual host only if the second word is not the identity placeholder "-".
        int clientIndex = words.length == WORDS_MIN || (words.length > WORDS_MIN && words[1].equals("-")) ? 0 : 1;
        if (CharScanner.digitsEnd(line, statusStart) != statusStart + STATUS_CHARS
                || words.length < WORDS_MIN
                || (clientIndex > 0 && words.length > WORDS_MIN + 1)) {
            return false;
        }
        entryBuilder.time(timestampParser.resolveEpochNanos(), timestampParser.hasYearAndOffset());
        entryBuilder.level = line.charAt(statusStart) == '5'
                ? LogEntryLevel.ERROR
                : line.charAt(statusStart) == '4' ? LogEntryLevel.WARN : LogEntryLevel.INFO;
        entryBuilder.message = line.substring(timeCloseBracket + 2);
        entryBuilder.fieldIfPresent("host", clientIndex > 0 ? words[0] : "");
        entryBuilder.fieldIfPresent("client", words[clientIndex]);
        entryBuilder.fieldIfPresent("user", String.join(" ", Arrays.copyOfRange(words, clientIndex + 2, words.length)));
        HttpRequestFields.addRequestLine(line, timeCloseBracket + 3, requestEnd, entryBuilder);
        entryBuilder.field("status", line.substring(statusStart, statusStart + STATUS_CHARS));
        int bytesStart = CharScanner.blanksEnd(line, statusStart + STATUS_CHARS);
        int bytesEnd = CharScanner.wordEnd(line, bytesStart);
        entryBuilder.fieldIfPresent("bytes", line.substring(bytesStart, bytesEnd));
        int refererEnd = readQuotedField(line, bytesEnd, "referer", entryBuilder);
        int end = readQuotedField(line, refererEnd, "user_agent", entryBuilder);
        entryBuilder.setFormatIfAbsent(refererEnd > bytesEnd ? "combined" : "clf");
        entryBuilder.isOneLine = true;
        readSuffix(line, end, entryBuilder, timestampParser);
        return true;
    }

    /**
     * Reads trailing fields. Many nginx configurations append $request_time, with three decimal places, or key=value
     * pairs.
     */
    private static void readSuffix(
            String line, int from, LogEntryBuilder entryBuilder, TimestampParser timestampParser) {
        for (int position = CharScanner.blanksEnd(line, from), i = 0;
                position < line.length() && i < SUFFIX_WORDS_MAX;
                i++) {
            int end = line.charAt(position) == '"'
                    ? CharScanner.quoteEnd(line, position + 1) + 1
                    : CharScanner.wordEnd(line, position);
            if (CharScanner.decimalEnd(line, position) == end && CharScanner.digitsEnd(line, position) == end - 4) {
                HttpRequestFields.addDuration(line.substring(position, end), "s", entryBuilder);
                return;
            }
            if (LogfmtParser.read(line, position, entryBuilder, timestampParser, /* takesMessage= */ false)) {
                return;
            }
            position = CharScanner.blanksEnd(line, end);
        }
    }

    /** Returns the end of the quoted value after this blank; the index of the blank if there is none. */
    private static int readQuotedField(String line, int spaceIndex, String name, LogEntryBuilder entryBuilder) {
        if (!line.startsWith(" \"", spaceIndex)) {
            return spaceIndex;
        }
        int end = CharScanner.quoteEnd(line, spaceIndex + 2);
        entryBuilder.fieldIfPresent(name, CharScanner.unescape(line, spaceIndex + 2, end));
        return end + 1;
    }
}
