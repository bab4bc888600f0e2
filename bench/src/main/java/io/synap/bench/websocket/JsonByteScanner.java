package io.synap.bench.websocket;

import java.nio.charset.StandardCharsets;

/**
 * Finds parts of JSON text by their bytes, which is faster than parsing if messages are only counted. Thread-safe, no
 * state.
 */
final class JsonByteScanner {
    private static final int SHOWN_BYTES = 200;

    private JsonByteScanner() {}

    /** The first position of the part between two positions; -1 if it is not found. */
    static int find(byte[] piece, byte[] bytes, int from, int to) {
        int last = to - piece.length;
        for (int at = from; at <= last; at++) {
            if (bytes[at] == piece[0] && isAt(piece, bytes, at)) {
                return at;
            }
        }
        return -1;
    }

    /** The last position of the part between two positions; -1 if it is not found. */
    static int findLast(byte[] piece, byte[] bytes, int from, int to) {
        for (int at = to - piece.length; at >= from; at--) {
            if (bytes[at] == piece[0] && isAt(piece, bytes, at)) {
                return at;
            }
        }
        return -1;
    }

    /** Whether the part is at this position; the array must be long enough. */
    static boolean isAt(byte[] piece, byte[] bytes, int at) {
        for (int i = 0; i < piece.length; i++) {
            if (bytes[at + i] != piece[i]) {
                return false;
            }
        }
        return true;
    }

    /** The number whose digits start at this position. */
    static long number(byte[] bytes, int from, int to) {
        long number = 0;
        for (int at = from; at < to && bytes[at] >= '0' && bytes[at] <= '9'; at++) {
            number = number * 10 + (bytes[at] - '0');
        }
        return number;
    }

    /** A text for error messages. */
    static String shown(byte[] bytes, int from, int length) {
        return new String(bytes, from, Math.min(length, SHOWN_BYTES), StandardCharsets.UTF_8);
    }
}
