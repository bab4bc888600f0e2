package io.synap.logs.mining.pattern;

import java.util.Arrays;
import java.util.HexFormat;

/** Small copy-on-write sets of hashes stored as arrays, and conversion between a hash and a pattern id. */
final class SmallHashSets {
    static final long[] NONE = {};

    private SmallHashSets() {}

    static String toId(long hash) {
        return "p" + HexFormat.of().toHexDigits(hash);
    }

    static long ofId(String id) {
        return HexFormat.fromHexDigitsToLong(id, 1, id.length());
    }

    /** Returns the value's index, or -1 if it is absent. */
    static int indexOf(long[] set, long value) {
        for (int i = 0; i < set.length; i++) {
            if (set[i] == value) {
                return i;
            }
        }
        return -1;
    }

    /** Returns the set with the value added. A full set is returned unchanged. */
    static long[] with(long[] set, long value, int sizeMax) {
        if (set.length >= sizeMax || indexOf(set, value) >= 0) {
            return set;
        }
        long[] larger = Arrays.copyOf(set, set.length + 1);
        larger[set.length] = value;
        return larger;
    }

    static long[] union(long[] set, long[] other, int sizeMax) {
        long[] result = set;
        for (long value : other) {
            result = with(result, value, sizeMax);
        }
        return result;
    }
}
