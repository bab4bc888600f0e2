package io.synap.protocol.wire;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A cache of command and field names, because the same few names occur repeatedly. Thread-safe: a thread that does not see another
 * thread's entry yet creates the string again.
 */
final class WireNameCache {
    private static final int KEPT = 1024;
    private static final int KEPT_CHARS_MAX = 40;
    private static final @Nullable String[] ALL = new String[KEPT];

    private WireNameCache() {}

    /** The name for these bytes; null if it is too long or not ASCII, because such names are not cached. */
    static @Nullable String find(byte[] bytes, int from, int length) {
        if (length > KEPT_CHARS_MAX) {
            return null;
        }
        int hash = length;
        for (int i = from; i < from + length; i++) {
            if (bytes[i] < 0) {
                return null;
            }
            hash = 31 * hash + bytes[i];
        }
        int place = (hash ^ hash >>> 10) & KEPT - 1;
        String known = ALL[place];
        if (known != null && isThat(known, bytes, from, length)) {
            return known;
        }
        String made = new String(bytes, from, length, StandardCharsets.ISO_8859_1);
        ALL[place] = made;
        return made;
    }

    private static boolean isThat(String name, byte[] bytes, int from, int length) {
        if (name.length() != length) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (name.charAt(i) != bytes[from + i]) {
                return false;
            }
        }
        return true;
    }
}
