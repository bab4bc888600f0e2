package io.synap.logs.mining.pattern;

import io.synap.extension.text.TextTruncation;

/** Truncates, hashes and sizes the strings of patterns. */
final class PatternStrings {
    private static final int STRING_BYTES = 40;

    private PatternStrings() {}

    /** Returns a substring, truncated with an ellipsis if it exceeds the limit. */
    static String truncate(String text, int from, int to, int charsMax) {
        if (to - from <= charsMax) {
            return text.substring(from, to);
        }
        return TextTruncation.truncate(text.substring(from, from + charsMax), charsMax - 3) + "...";
    }

    /**
     * Seeded FNV-1a with a final bit mix. Pattern ids and stored statistics depend on this function, so it must never
     * change.
     */
    static long hash(long seed, String text) {
        long hash = seed ^ 0xCBF29CE484222325L;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * 0x100000001B3L;
        }
        hash = (hash ^ hash >>> 32) * 0x9E3779B97F4A7C15L;
        hash = (hash ^ hash >>> 29) * 0xBF58476D1CE4E5B9L;
        return hash ^ hash >>> 32;
    }

    /** The estimated heap size of a string. */
    static int bytes(String text) {
        int combinedBits = 0;
        for (int i = 0; i < text.length(); i++) {
            combinedBits |= text.charAt(i);
        }
        return STRING_BYTES + text.length() * (combinedBits > 0xFF ? 2 : 1);
    }
}
