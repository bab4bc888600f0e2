package io.synap.logs.mining.pattern;

import io.synap.extension.http.EndpointNormalizer;
import io.synap.logs.parse.KeywordSet;

/**
 * Tokenizes the request and the status of an access log line as method, route and status class: {@code "GET /orders/<*>" 5xx}. Stateless.
 */
final class HttpRequestTokenizer {
    private static final KeywordSet METHODS = new KeywordSet("get head post put patch delete options trace propfind");
    private static final KeywordSet ASSETS =
            new KeywordSet("js mjs css map png jpg jpeg gif svg webp avif woff woff2 ttf pdf zip gz mp3 mp4");
    private static final int SEGMENTS_MAX = 8;
    private static final int SEGMENT_CHARS_MAX = 40;
    private static final int STATUS_CHARS = 3;
    /** A segment with so many hyphens is a title. */
    private static final int SLUG_HYPHENS_MIN = 3;

    private HttpRequestTokenizer() {}

    /** The positions from the method to the status, as bits. */
    static long positions(int[] tokens) {
        long found = 0;
        for (int i = 0; i < tokens.length; i++) {
            found |= LogMessageTokens.isKeyword(tokens[i]) ? 1L << i : 0;
        }
        return Long.highestOneBit(found) * 2 - Long.lowestOneBit(found);
    }

    /**
     * Adds the tokens of {@code GET /path HTTP/1.1" 200 OK}, where protocol, quote and reason phrase are optional.
     *
     * @param from the start of the method, or of the quote before it
     * @return the index after them; {@code from} if something else is there
     */
    static int read(String line, int from, int end, LogMessageTokens tokens) {
        int method = line.charAt(from) == '"' ? from + 1 : from;
        int target = method;
        while (target < end && line.charAt(target) >= 'A' && line.charAt(target) <= 'Z') {
            target++;
        }
        if (!(line.startsWith(" /", target) || line.startsWith(" http", target))
                || !METHODS.contains(line, method, target++)) {
            return from;
        }
        int targetEnd = endOf(line, target, end, " \"");
        int close = line.startsWith(" HTTP/", targetEnd) ? endOf(line, targetEnd + 1, end, " \"") : targetEnd;
        int status = close + (method > from ? 2 : 1);
        if (!isStatus(line, status, end) || (method > from && line.charAt(close) != '"')) {
            return from;
        }
        if (method > from) {
            tokens.mark(from, method);
        }
        tokens.keyword(method, target - 1, target - 1);
        route(line, target, endOf(line, target, targetEnd, "?#;"), tokens);
        if (method > from) {
            tokens.mark(close, close + 1);
        }
        tokens.keyword(status, status + 1, status + STATUS_CHARS);
        return isReasonPhrase(line, status + STATUS_CHARS, end) ? end : status + STATUS_CHARS;
    }

    private static boolean isStatus(String line, int from, int end) {
        return from + STATUS_CHARS <= end
                && line.charAt(from - 1) == ' '
                && endOf(line, from, end, " ,") == from + STATUS_CHARS
                && line.charAt(from) >= '1'
                && line.charAt(from) <= '5'
                && Character.isDigit(line.charAt(from + 1))
                && Character.isDigit(line.charAt(from + 2));
    }

    private static boolean isReasonPhrase(String line, int from, int end) {
        for (int i = from + 1; i < end; i++) {
            char each = line.charAt(i);
            if (line.charAt(i - 1) == ' ' ? !Character.isUpperCase(each) : each != ' ' && !Character.isLetter(each)) {
                return false;
            }
        }
        return true;
    }

    private static void route(String line, int from, int to, LogMessageTokens tokens) {
        int slash = from;
        if (line.charAt(from) != '/') {
            slash = endOf(line, Math.min(to, from + "https://".length()), to, "/");
            tokens.segment(from, slash, true);
        }
        for (int count = 1; slash < to; count++) {
            int next = count == SEGMENTS_MAX ? to : endOf(line, slash + 1, to, "/");
            tokens.slash(slash);
            if (next > slash + 1) {
                tokens.segment(slash + 1, next, count == SEGMENTS_MAX || isParameter(line.substring(slash + 1, next)));
            }
            slash = next;
        }
    }

    private static boolean isParameter(String segment) {
        int hyphens = 0;
        boolean isWord = true;
        for (int i = 0; i < segment.length(); i++) {
            char each = segment.charAt(i);
            if (each == '%' || each == '<' || Character.isISOControl(each) || i == SEGMENT_CHARS_MAX) {
                return true;
            }
            hyphens += each == '-' ? 1 : 0;
            isWord &= each >= 'a';
        }
        int dot = segment.lastIndexOf('.');
        return !isWord
                && (hyphens >= SLUG_HYPHENS_MIN
                        || EndpointNormalizer.isId(segment)
                        || (dot > 0 && ASSETS.contains(segment, dot + 1, segment.length())));
    }

    private static int endOf(String line, int from, int end, String delimiters) {
        int first = end;
        for (int i = 0; i < delimiters.length() && from < first; i++) {
            int found = line.indexOf(delimiters.charAt(i), from, first);
            first = found < 0 ? first : found;
        }
        return first;
    }
}
