package io.synap.logs.parse;

/** A small case-insensitive set of short ASCII words. A search allocates nothing. Immutable, thread-safe. */
public final class KeywordSet {
    /** The English names of the months, a group for each; the weekdays are the last group. */
    public static final KeywordSet DATES =
            new KeywordSet("jan january, feb february, mar march, apr april, may, jun june, jul july,"
                    + " aug august, sep sept september, oct october, nov november, dec december,"
                    + " mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday");

    private static final int CHARS_MAX = 9;
    /** The table has four slots for each of 64 words. */
    private static final int SLOT_BITS = 8;

    private final long[] keys = new long[1 << SLOT_BITS];
    private final byte[] groups = new byte[1 << SLOT_BITS];

    /** @param words separated by blanks, and groups of them by commas; fewer than 256, each with at most nine characters */
    public KeywordSet(String words) {
        String[] parts = words.split(",", -1);
        for (int group = 0; group < parts.length; group++) {
            for (String word : parts[group].strip().split(" ", -1)) {
                long key = pack(word, 0, word.length());
                int slot = slot(key);
                keys[slot] = key;
                groups[slot] = (byte) group;
            }
        }
    }

    /** Whether the substring is one of the words. */
    public boolean contains(String text, int from, int to) {
        return group(text, from, to) >= 0;
    }

    /** Returns the index of the group that contains the substring, or -1. */
    int group(String text, int from, int to) {
        if (from >= to || to - from > CHARS_MAX) {
            return -1;
        }
        int slot = slot(pack(text, from, to));
        return keys[slot] == 0 ? -1 : groups[slot];
    }

    /** Returns the key's slot, or the empty slot where linear probing ends. */
    private int slot(long key) {
        int slot = (int) ((key * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - SLOT_BITS));
        while (keys[slot] != 0 && keys[slot] != key) {
            slot = (slot + 1) & (keys.length - 1);
        }
        return slot;
    }

    /**
     * Packs a word into a long, in lower case with seven bits per character. Returns -1 if it has whitespace or a
     * non-ASCII character.
     */
    private static long pack(String text, int from, int to) {
        long packed = 0;
        for (int i = from; i < to; i++) {
            char c = text.charAt(i);
            if (c <= ' ' || c >= 0x80) {
                return -1;
            }
            packed = packed << 7 | (c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
        }
        return packed;
    }
}
