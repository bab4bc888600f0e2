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

    public static boolean has(long eight, int wanted) {
        return hasBelow(eight ^ (ONES * wanted), 1);
    }

    /** Steps over groups of eight bytes that have neither the character nor a zero, and returns the index after them. */
    static int skipWithout(byte[] bytes, int from, int to, int wanted) {
        int next = from;
        while (next + Long.BYTES <= to && !has(at(bytes, next), wanted) && !has(at(bytes, next), 0)) {
            next += Long.BYTES;
        }
        return next;
    }

    /** Only a byte below the limit gains its high bit by the subtraction. */
    public static boolean hasBelow(long eight, int limit) {
        return ((eight - ONES * limit) & ~eight & HIGH_BITS) != 0;
    }
}
