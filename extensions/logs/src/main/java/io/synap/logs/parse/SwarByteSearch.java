package io.synap.logs.parse;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Searches eight bytes at once for an ASCII character (SWAR). Stateless. */
public final class SwarByteSearch {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final long ONES = 0x0101010101010101L;
    private static final long HIGH_BITS = 0x8080808080808080L;

    private SwarByteSearch() {}

    public static long at(byte[] bytes, int index) {
        return (long) LONGS.get(bytes, index);
    }

    public static boolean has(long word, int target) {
        return hasBelow(word ^ (ONES * target), 1);
    }

    /** Steps over groups of eight bytes that have neither the character nor a zero, and returns the index after them. */
    static int skipWithout(byte[] bytes, int from, int to, int target) {
        int next = from;
        while (next + Long.BYTES <= to && !has(at(bytes, next), target) && !has(at(bytes, next), 0)) {
            next += Long.BYTES;
        }
        return next;
    }

    /** Whether any of the eight bytes is below the limit. Only such a byte gains its high bit in the subtraction. */
    public static boolean hasBelow(long word, int limit) {
        return ((word - ONES * limit) & ~word & HIGH_BITS) != 0;
    }
}
