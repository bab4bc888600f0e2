package io.synap.protocol.wire;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A cache of command and field names, because the same few names occur repeatedly. Thread-safe: a thread that does not see another
 * thread's entry yet creates the string again.
 */
final class WireNameCache {
    private static final int CAPACITY = 1024;
    private static final int NAME_CHARS_MAX = 40;
    private static final @Nullable String[] NAMES = new String[CAPACITY];

    private WireNameCache() {}

    /** The name for these bytes; null if it is too long or not ASCII, because such names are not cached. */
    static @Nullable String find(byte[] bytes, int from, int length) {
        if (length > NAME_CHARS_MAX) {
            return null;
        }
        int hash = length;
        for (int i = from; i < from + length; i++) {
            if (bytes[i] < 0) {
                return null;
            }
            hash = 31 * hash + bytes[i];
        }
        int slot = (hash ^ hash >>> 10) & CAPACITY - 1;
        String cached = NAMES[slot];
        if (cached != null && matches(cached, bytes, from, length)) {
            return cached;
        }
        String decoded = new String(bytes, from, length, StandardCharsets.ISO_8859_1);
        NAMES[slot] = decoded;
        return decoded;
    }

    private static boolean matches(String name, byte[] bytes, int from, int length) {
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
