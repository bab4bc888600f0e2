package io.synap.logs.parse;

import java.util.Arrays;

/**
 * Parses the Common and Combined Log Formats. The message starts with the request, and the status decides the level.
 */
final class AccessLogParser {
    /** The client, the identity and the user; a virtual host can stand before them. */
    private static final int WORDS_MIN = 3;

    private static final int STATUS_CHARS = 3;

    private AccessLogParser() {}

    /** Whether the line has that format; if not, the builder is unchanged. */
    static boolean read(String line, LogEntryBuilder entryBuilder, TimestampParser times) {
        int close = line.indexOf("] \"");
        int open = close < 0 ? -1 : line.lastIndexOf('[', close);
        if (open < 2 * WORDS_MIN || line.charAt(open - 1) != ' ' || times.scan(line, open + 1) != close) {
            return false;
        }
        int requestEnd = CharScanner.quoteEnd(line, close + 3);
        int status = requestEnd + 2;
        String[] words = line.substring(0, open - 1).split(" ", WORDS_MIN + 2);
        // The name of the user comes from the client, and can have blanks.
        int client = words.length == WORDS_MIN || (words.length > WORDS_MIN && words[1].equals("-")) ? 0 : 1;
        if (CharScanner.digitsEnd(line, status) != status + STATUS_CHARS
                || words.length < WORDS_MIN
                || (client > 0 && words.length > WORDS_MIN + 1)) {
            return false;
        }
        entryBuilder.time(times.nanos(), times.isExact());
        entryBuilder.level = line.charAt(status) == '5'
                ? LogEntryLevel.ERROR
                : line.charAt(status) == '4' ? LogEntryLevel.WARN : LogEntryLevel.INFO;
        entryBuilder.message = line.substring(close + 2);
        entryBuilder.fieldIfAny("host", client > 0 ? words[0] : "");
        entryBuilder.fieldIfAny("client", words[client]);
        entryBuilder.fieldIfAny("user", String.join(" ", Arrays.copyOfRange(words, client + 2, words.length)));
        giveRequest(line, close + 3, requestEnd, entryBuilder);
        entryBuilder.field("status", line.substring(status, status + STATUS_CHARS));
        int bytes = CharScanner.blanksEnd(line, status + STATUS_CHARS);
        int bytesEnd = CharScanner.wordEnd(line, bytes);
        entryBuilder.fieldIfAny("bytes", line.substring(bytes, bytesEnd));
        int refererEnd = giveQuoted(line, bytesEnd, "referer", entryBuilder);
        giveQuoted(line, refererEnd, "user_agent", entryBuilder);
        entryBuilder.format(refererEnd > bytesEnd ? "combined" : "clf");
        return true;
    }

    private static void giveRequest(String line, int from, int to, LogEntryBuilder entryBuilder) {
        int first = line.indexOf(' ', from, to);
        if (first < 0) {
            entryBuilder.fieldIfAny("request", line.substring(from, to));
            return;
        }
        int last = line.lastIndexOf(' ', to - 1);
        entryBuilder.field("method", line.substring(from, first));
        entryBuilder.field("path", line.substring(first + 1, last > first ? last : to));
        entryBuilder.fieldIfAny("protocol", last > first ? line.substring(last + 1, to) : "");
    }

    /** Returns the end of the quoted value after this blank; the index of the blank if there is none. */
    private static int giveQuoted(String line, int blank, String name, LogEntryBuilder entryBuilder) {
        if (!line.startsWith(" \"", blank)) {
            return blank;
        }
        int end = CharScanner.quoteEnd(line, blank + 2);
        entryBuilder.fieldIfAny(name, CharScanner.unescaped(line, blank + 2, end));
        return end + 1;
    }
}
