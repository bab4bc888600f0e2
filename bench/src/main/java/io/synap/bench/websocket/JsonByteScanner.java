package io.synap.bench.websocket;

import java.nio.charset.StandardCharsets;

/**
 * Finds parts of JSON text by their bytes, which is faster than parsing if messages are only counted. Thread-safe, no
 * state.
 */
final class JsonByteScanner {
    private static final int EXCERPT_BYTES_MAX = 200;

    private JsonByteScanner() {}

    /** Returns the first index of the pattern in the range, or -1. */
    static int find(byte[] pattern, byte[] bytes, int from, int to) {
        int last = to - pattern.length;
        for (int at = from; at <= last; at++) {
            if (bytes[at] == pattern[0] && isAt(pattern, bytes, at)) {
                return at;
            }
        }
        return -1;
    }

    /** Returns the last index of the pattern in the range, or -1. */
    static int findLast(byte[] pattern, byte[] bytes, int from, int to) {
        for (int at = to - pattern.length; at >= from; at--) {
            if (bytes[at] == pattern[0] && isAt(pattern, bytes, at)) {
                return at;
            }
        }
        return -1;
    }

    /** Whether the pattern occurs at this index; the array must be long enough. */
    static boolean isAt(byte[] pattern, byte[] bytes, int at) {
        for (int i = 0; i < pattern.length; i++) {
            if (bytes[at + i] != pattern[i]) {
                return false;
            }
        }
        return true;
    }

    /** The number whose digits start at this position. */
    static long parseNumber(byte[] bytes, int from, int to) {
        long number = 0;
        for (int at = from; at < to && bytes[at] >= '0' && bytes[at] <= '9'; at++) {
            number = number * 10 + (bytes[at] - '0');
        }
        return number;
    }

    /** Returns a truncated excerpt for error messages. */
    static String excerpt(byte[] bytes, int from, int length) {
        return new String(bytes, from, Math.min(length, EXCERPT_BYTES_MAX), StandardCharsets.UTF_8);
    }
}
