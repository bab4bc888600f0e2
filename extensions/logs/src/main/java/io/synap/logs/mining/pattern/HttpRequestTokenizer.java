package io.synap.logs.mining.pattern;

import io.synap.extension.http.EndpointNormalizer;
import io.synap.logs.parse.KeywordSet;

/**
 * Tokenizes the request and the status of an access log line as method, route and status class: {@code "GET /orders/<*>" 5xx}. Stateless.
 */
final class HttpRequestTokenizer {
    private static final KeywordSet METHODS = new KeywordSet("get head post put patch delete options trace propfind");
    private static final KeywordSet ASSET_EXTENSIONS =
            new KeywordSet("js mjs css map png jpg jpeg gif svg webp avif woff woff2 ttf pdf zip gz mp3 mp4");
    private static final int SEGMENTS_MAX = 8;
    private static final int SEGMENT_CHARS_MAX = 40;
    private static final int STATUS_CHARS = 3;
    /** A path segment with at least this many hyphens is a slug, and is treated as a parameter. */
    private static final int SLUG_HYPHENS_MIN = 3;

    // Delimiter sets, as bit masks over the character codes below 64.
    private static final long FIELD_ENDS = 1L << ' ' | 1L << '"';
    private static final long PATH_ENDS = 1L << '?' | 1L << '#' | 1L << ';';
    private static final long STATUS_ENDS = 1L << ' ' | 1L << ',';
    private static final long SEGMENT_ENDS = 1L << '/';

    private HttpRequestTokenizer() {}

    /** Returns a bit mask of the token positions from the method to the status. */
    static long requestPositions(int[] tokens) {
        long keywords = 0;
        for (int i = 0; i < tokens.length; i++) {
            keywords |= LogMessageTokens.isKeyword(tokens[i]) ? 1L << i : 0;
        }
        // The method and the status are the only keyword tokens. This sets all bits from the first to the last of them.
        return Long.highestOneBit(keywords) * 2 - Long.lowestOneBit(keywords);
    }

    /**
     * Adds the tokens of {@code GET /path HTTP/1.1" 200 OK}, where protocol, quote and reason phrase are optional.
     * Method and status become keywords, which never merge into a variable; quotes become marks (punctuation tokens).
     *
     * @param from the start of the method, or of the quote before it
     * @return the index after the consumed text; {@code from} if no request starts there
     */
    static int read(String line, int from, int end, LogMessageTokens tokens) {
        int methodStart = line.charAt(from) == '"' ? from + 1 : from;
        int targetStart = methodStart;
        while (targetStart < end && line.charAt(targetStart) >= 'A' && line.charAt(targetStart) <= 'Z') {
            targetStart++;
        }
        if (targetStart - methodStart < "GET".length()
                || !(line.startsWith(" /", targetStart) || line.startsWith(" http", targetStart))
                || !METHODS.contains(line, methodStart, targetStart++)) {
            return from;
        }
        int targetEnd = endOf(line, targetStart, end, FIELD_ENDS);
        int requestEnd = line.startsWith(" HTTP/", targetEnd) ? endOf(line, targetEnd + 1, end, FIELD_ENDS) : targetEnd;
        // The status follows a space, and also a closing quote if the request is quoted.
        int statusStart = requestEnd + (methodStart > from ? 2 : 1);
        if (!isStatus(line, statusStart, end) || (methodStart > from && line.charAt(requestEnd) != '"')) {
            return from;
        }
        if (methodStart > from) {
            tokens.addPunctuation(from, methodStart);
        }
        tokens.addKeyword(methodStart, targetStart - 1, targetStart - 1);
        readRoute(line, targetStart, endOf(line, targetStart, targetEnd, PATH_ENDS), tokens);
        if (methodStart > from) {
            tokens.addPunctuation(requestEnd, requestEnd + 1);
        }
        // Only the first digit is constant, so that 500 and 503 both become 5xx.
        tokens.addKeyword(statusStart, statusStart + 1, statusStart + STATUS_CHARS);
        return isReasonPhrase(line, statusStart + STATUS_CHARS, end) ? end : statusStart + STATUS_CHARS;
    }

    private static boolean isStatus(String line, int from, int end) {
        return from + STATUS_CHARS <= end
                && line.charAt(from - 1) == ' '
                && endOf(line, from, end, STATUS_ENDS) == from + STATUS_CHARS
                && line.charAt(from) >= '1'
                && line.charAt(from) <= '5'
                && Character.isDigit(line.charAt(from + 1))
                && Character.isDigit(line.charAt(from + 2));
    }

    /** Whether the rest of the line consists of capitalized words, such as "Not Found". */
    private static boolean isReasonPhrase(String line, int from, int end) {
        for (int i = from + 1; i < end; i++) {
            char c = line.charAt(i);
            if (line.charAt(i - 1) == ' ' ? !Character.isUpperCase(c) : c != ' ' && !Character.isLetter(c)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Adds a token for each slash and path segment. The scheme and host of an absolute URL become one variable, and so
     * does the rest of the path from segment {@link #SEGMENTS_MAX} on.
     */
    private static void readRoute(String line, int from, int to, LogMessageTokens tokens) {
        int slash = from;
        if (line.charAt(from) != '/') {
            slash = endOf(line, Math.min(to, from + "https://".length()), to, SEGMENT_ENDS);
            tokens.addRouteSegment(from, slash, /* isParameter= */ true);
        }
        for (int count = 1; slash < to; count++) {
            int next = count == SEGMENTS_MAX ? to : endOf(line, slash + 1, to, SEGMENT_ENDS);
            tokens.addRouteSlash(slash);
            if (next > slash + 1) {
                tokens.addRouteSegment(slash + 1, next, count == SEGMENTS_MAX || isParameter(line, slash + 1, next));
            }
            slash = next;
        }
    }

    /**
     * Whether a path segment varies between requests to one route: a number, an id, a slug, a static asset, an e-mail
     * address, or escaped or very long text.
     */
    private static boolean isParameter(String line, int from, int to) {
        int hyphens = 0;
        int digits = 0;
        int dot = to;
        for (int i = from; i < to; i++) {
            char c = line.charAt(i);
            if (c < 'A' || c > 'z') {
                if (c == '%' || c == '<' || (c == '@' && i > from) || Character.isISOControl(c)) {
                    return true;
                }
                hyphens += c == '-' ? 1 : 0;
                digits += c >= '0' && c <= '9' ? 1 : 0;
                dot = c == '.' && i > from ? i : dot;
            }
        }
        return digits == to - from
                || to - from > SEGMENT_CHARS_MAX
                || hyphens >= SLUG_HYPHENS_MIN
                || ASSET_EXTENSIONS.contains(line, dot + 1, to)
                || (digits > 0 && isId(line, from, dot, to));
    }

    /** An id can have a file extension, as 7.json has. */
    private static boolean isId(String line, int from, int dot, int to) {
        return EndpointNormalizer.isId(line.substring(from, dot))
                || (dot < to && EndpointNormalizer.isId(line.substring(from, to)));
    }

    /** Returns the index of the first character in the delimiter bit mask, or {@code end} if there is none. */
    private static int endOf(String line, int from, int end, long delimiters) {
        for (int i = from; i < end; i++) {
            char c = line.charAt(i);
            if (c < Long.SIZE && (delimiters >>> c & 1) != 0) {
                return i;
            }
        }
        return end;
    }
}
