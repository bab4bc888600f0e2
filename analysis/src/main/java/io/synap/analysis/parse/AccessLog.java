package io.synap.analysis.parse;

import java.util.Arrays;

/**
 * Parses the Common and Combined Log Formats. The message starts with the request, and the status decides the level.
 */
final class AccessLog {
    /** The client, the identity and the user; a virtual host can stand before them. */
    private static final int WORDS_MIN = 3;

    private static final int STATUS_CHARS = 3;

    private AccessLog() {}

    /** Whether the line has that format; if not, the builder is unchanged. */
    static boolean read(String line, Draft draft, Times times) {
        int close = line.indexOf("] \"");
        int open = close < 0 ? -1 : line.lastIndexOf('[', close);
        if (open < 2 * WORDS_MIN || line.charAt(open - 1) != ' ' || times.scan(line, open + 1) != close) {
            return false;
        }
        int requestEnd = Chars.quoteEnd(line, close + 3);
        int status = requestEnd + 2;
        String[] words = line.substring(0, open - 1).split(" ", WORDS_MIN + 2);
        // The name of the user comes from the client, and can have blanks.
        int client = words.length == WORDS_MIN || (words.length > WORDS_MIN && words[1].equals("-")) ? 0 : 1;
        if (Chars.digitsEnd(line, status) != status + STATUS_CHARS
                || words.length < WORDS_MIN
                || (client > 0 && words.length > WORDS_MIN + 1)) {
            return false;
        }
        draft.time(times.nanos(), times.isExact());
        draft.level = line.charAt(status) == '5' ? Level.ERROR : line.charAt(status) == '4' ? Level.WARN : Level.INFO;
        draft.message = line.substring(close + 2);
        draft.fieldIfAny("host", client > 0 ? words[0] : "");
        draft.fieldIfAny("client", words[client]);
        draft.fieldIfAny("user", String.join(" ", Arrays.copyOfRange(words, client + 2, words.length)));
        giveRequest(line, close + 3, requestEnd, draft);
        draft.field("status", line.substring(status, status + STATUS_CHARS));
        int bytes = Chars.blanksEnd(line, status + STATUS_CHARS);
        int bytesEnd = Chars.wordEnd(line, bytes);
        draft.fieldIfAny("bytes", line.substring(bytes, bytesEnd));
        int refererEnd = giveQuoted(line, bytesEnd, "referer", draft);
        giveQuoted(line, refererEnd, "user_agent", draft);
        draft.format(refererEnd > bytesEnd ? "combined" : "clf");
        return true;
    }

    private static void giveRequest(String line, int from, int to, Draft draft) {
        int first = line.indexOf(' ', from, to);
        if (first < 0) {
            draft.fieldIfAny("request", line.substring(from, to));
            return;
        }
        int last = line.lastIndexOf(' ', to - 1);
        draft.field("method", line.substring(from, first));
        draft.field("path", line.substring(first + 1, last > first ? last : to));
        draft.fieldIfAny("protocol", last > first ? line.substring(last + 1, to) : "");
    }

    /** Returns the end of the quoted value after this blank; the index of the blank if there is none. */
    private static int giveQuoted(String line, int blank, String name, Draft draft) {
        if (!line.startsWith(" \"", blank)) {
            return blank;
        }
        int end = Chars.quoteEnd(line, blank + 2);
        draft.fieldIfAny(name, Chars.unescaped(line, blank + 2, end));
        return end + 1;
    }
}
