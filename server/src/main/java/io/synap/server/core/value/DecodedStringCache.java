package io.synap.server.core.value;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Caches short texts, so that names of commands and arguments are not decoded for each request. It has a fixed number
 * of slots, and the hash of a text selects its slot. Thread-safe: entries never change, and a text that is lost in a
 * race is decoded again.
 */
final class DecodedStringCache {
    private static final int SLOTS = 1024;
    private static final int BYTES_MAX = 40;

    private static final class Entry {
        private final byte[] bytes;
        private final String text;

        Entry(byte[] bytes, String text) {
            this.bytes = bytes;
            this.text = text;
        }
    }

    private final @Nullable Entry[] slots = new @Nullable Entry[SLOTS];

    String get(byte[] bytes, int from, int length) {
        if (length > BYTES_MAX) {
            return ProtoReader.text(bytes, from, length);
        }
        int hash = 0;
        for (int i = 0; i < length; i++) {
            hash = 31 * hash + bytes[from + i];
        }
        int slot = (hash ^ (hash >>> 10)) & (SLOTS - 1);
        Entry entry = slots[slot];
        if (entry != null && Arrays.equals(entry.bytes, 0, entry.bytes.length, bytes, from, from + length)) {
            return entry.text;
        }
        String text = ProtoReader.text(bytes, from, length);
        slots[slot] = new Entry(Arrays.copyOfRange(bytes, from, from + length), text);
        return text;
    }
}
