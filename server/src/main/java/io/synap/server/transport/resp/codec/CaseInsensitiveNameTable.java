package io.synap.server.transport.resp.codec;

import io.synap.protocol.memory.RawMemory;
import org.jspecify.annotations.Nullable;

/**
 * A map from short ASCII names to values that ignores case and creates no strings. Confined to its owner; read-only
 * once filled.
 */
public final class CaseInsensitiveNameTable<T> {
    private static final int NAME_BYTES_MAX = 24;
    private static final int SLOTS = 1024;
    private static final long ONES = 0x0101_0101_0101_0101L;
    private final long[] words = new long[SLOTS * 3];
    private final @Nullable Object[] values = new @Nullable Object[SLOTS];
    private int count;

    /** Adds a name in upper case, of 1 to 24 letters. */
    public void put(String name, T value) {
        if (name.isEmpty() || name.length() > NAME_BYTES_MAX || ++count > SLOTS / 2) {
            throw new IllegalArgumentException("cannot take the name " + name);
        }
        long first = word(name, 0);
        long second = word(name, 8);
        int slot = slot(first, second);
        while (values[slot] != null) {
            slot = slot + 1 & SLOTS - 1;
        }
        words[3 * slot] = first;
        words[3 * slot + 1] = second;
        words[3 * slot + 2] = word(name, 16);
        values[slot] = value;
    }

    /** The value of a name in native memory, or null. */
    @Nullable
    public T get(long address, int length) {
        // A zero byte at the end would be lost in the words.
        if (length == 0 || length > NAME_BYTES_MAX || RawMemory.getByte(address + length - 1) == 0) {
            return null;
        }
        long first = word(address, Math.min(length, 8));
        long second = length > 8 ? word(address + 8, Math.min(length - 8, 8)) : 0;
        return get(first, second, length > 16 ? word(address + 16, length - 16) : 0);
    }

    /** The value of a name in upper case, or null. */
    @Nullable
    public T get(String name) {
        return get(word(name, 0), word(name, 8), word(name, 16));
    }

    @SuppressWarnings("unchecked")
    private @Nullable T get(long first, long second, long third) {
        int slot = slot(first, second);
        while (values[slot] != null) {
            if (words[3 * slot] == first && words[3 * slot + 1] == second && words[3 * slot + 2] == third) {
                return (T) values[slot];
            }
            slot = slot + 1 & SLOTS - 1;
        }
        return null;
    }

    /** Up to eight bytes, with the ASCII letters in upper case. */
    private static long word(long address, int length) {
        long word = RawMemory.getBytes(address, length);
        // The highest bit of a byte says whether it is between a and z.
        long ascii = word & 0x7f * ONES;
        long lower = (ascii + (0x80 - 'a') * ONES) & ~(ascii + (0x7f - 'z') * ONES) & ~word & ONES << 7;
        return word ^ lower >>> 2;
    }

    /** The memory of up to eight ASCII characters as a long, the first character first. */
    public static long word(String name, int from) {
        long word = 0;
        for (int i = from; i < Math.min(name.length(), from + 8); i++) {
            word |= (long) name.charAt(i) << (8 * (i - from));
        }
        return word;
    }

    private static int slot(long first, long second) {
        long mixed = (first ^ second * 31) * 0x9E3779B97F4A7C15L;
        return (int) (mixed >>> 54);
    }
}
