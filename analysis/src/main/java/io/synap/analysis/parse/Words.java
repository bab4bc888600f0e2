package io.synap.analysis.parse;

import java.util.Arrays;

/** A small set of short ASCII words, in any case. A search allocates nothing. Immutable, thread-safe. */
public final class Words {
    /** The English names of months and weekdays. */
    public static final Words DATES = new Words("jan feb mar apr may jun jul aug sep sept oct nov dec"
            + " january february march april june july august september october november december"
            + " mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday");

    /** The levels of common logging libraries, syslog and PostgreSQL. */
    static final Words LEVELS =
            new Words("trace debug info notice warn warning error err fatal critical crit alert emerg"
                    + " panic severe fine finer finest config verbose trc dbg inf wrn ftl log v d i w e f t");

    private static final int CHARS_MAX = 9;

    private final long[] sorted;

    /** @param words separated by blanks; each has at most nine characters */
    public Words(String words) {
        sorted = Arrays.stream(words.split(" "))
                .mapToLong(word -> packed(word, 0, word.length()))
                .sorted()
                .toArray();
    }

    /** Whether a part of a text is one of the words. */
    public boolean contains(String text, int from, int to) {
        return from < to && to - from <= CHARS_MAX && Arrays.binarySearch(sorted, packed(text, from, to)) >= 0;
    }

    private static long packed(String text, int from, int to) {
        long packed = 0;
        for (int i = from; i < to; i++) {
            char each = text.charAt(i);
            if (each <= ' ' || each >= 0x80) {
                return -1;
            }
            packed = packed << 7 | (each >= 'A' && each <= 'Z' ? each + ('a' - 'A') : each);
        }
        return packed;
    }
}
