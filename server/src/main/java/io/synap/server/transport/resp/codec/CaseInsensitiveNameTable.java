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

    /** A long with 1 in every byte. Multiplying a byte value by it repeats that value in all eight bytes. */
    private static final long ONES = 0x0101_0101_0101_0101L;
    /** The keys of an open-addressing hash table. Each slot has three longs, which hold the name in upper case. */
    private final long[] words = new long[SLOTS * 3];

    private final @Nullable Object[] values = new @Nullable Object[SLOTS];
    private int count;

    /** Adds a name in upper case, of 1 to 24 letters. */
    public void put(String name, T value) {
        if (name.isEmpty() || name.length() > NAME_BYTES_MAX || ++count > SLOTS / 2) {
            throw new IllegalArgumentException("cannot add the name " + name);
        }
        long first = packWord(name, 0);
        long second = packWord(name, 8);
        int slot = slot(first, second);
        while (values[slot] != null) {
            slot = slot + 1 & SLOTS - 1;
        }
        words[3 * slot] = first;
        words[3 * slot + 1] = second;
        words[3 * slot + 2] = packWord(name, 16);
        values[slot] = value;
    }

    /** The value of a name in native memory, or null. */
    @Nullable
    public T get(long address, int length) {
        // A trailing zero byte could not be distinguished from the padding of the packed name.
        if (length == 0 || length > NAME_BYTES_MAX || RawMemory.getByte(address + length - 1) == 0) {
            return null;
        }
        long first = packUpperCaseWord(address, Math.min(length, 8));
        long second = length > 8 ? packUpperCaseWord(address + 8, Math.min(length - 8, 8)) : 0;
        return get(first, second, length > 16 ? packUpperCaseWord(address + 16, length - 16) : 0);
    }

    /** The value of a name in upper case, or null. */
    @Nullable
    public T get(String name) {
        return get(packWord(name, 0), packWord(name, 8), packWord(name, 16));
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

    /** Packs up to eight bytes into a long, and converts ASCII letters to upper case. */
    private static long packUpperCaseWord(long address, int length) {
        long word = RawMemory.getPartialLong(address, length);
        // Tests all eight bytes at once (SWAR). The first sum sets a byte's high bit if the byte is at least 'a', and
        // the second if it is above 'z'; ~word excludes non-ASCII bytes.
        long ascii = word & 0x7f * ONES;
        long lowerCaseHighBits = (ascii + (0x80 - 'a') * ONES) & ~(ascii + (0x7f - 'z') * ONES) & ~word & ONES << 7;
        // Shifting each marker from 0x80 to 0x20 gives the ASCII case bit, which the XOR clears.
        return word ^ lowerCaseHighBits >>> 2;
    }

    /** Packs up to eight ASCII characters into a long, in little-endian order. */
    public static long packWord(String name, int from) {
        long word = 0;
        for (int i = from; i < Math.min(name.length(), from + 8); i++) {
            word |= (long) name.charAt(i) << (8 * (i - from));
        }
        return word;
    }

    /**
     * Hashes the first 16 bytes of a name by Fibonacci hashing. The top 10 bits of the product select one of the 1,024
     * slots.
     */
    private static int slot(long first, long second) {
        long mixed = (first ^ second * 31) * 0x9E3779B97F4A7C15L;
        return (int) (mixed >>> 54);
    }
}
