package io.synap.protocol.memory;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Reads and writes of raw native memory by address. Thread-safe in the sense that it has no state;
 * who may touch which address is the caller's contract.
 *
 * <p>All multi-byte values are little-endian and may be unaligned, except for the ordered accesses, whose address must
 * be a multiple of eight. Addresses are not checked: a wrong one crashes the process. So addresses never come from
 * input; they come from one of Synap's allocators or from a live direct buffer.
 */
public final class RawMemory {
    private static final MemorySegment ALL = MemoryAccessHandles.ALL;
    private static final ValueLayout.OfByte BYTE = ValueLayout.JAVA_BYTE;
    private static final ValueLayout.OfShort SHORT =
            ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle ORDERED_LONG =
            ValueLayout.JAVA_LONG.withOrder(ByteOrder.LITTLE_ENDIAN).varHandle();

    private static final VarHandle ARRAY_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private static final MemoryAccessHandles ACCESSORS = new MemoryAccessHandles(MemoryAccessHandles.isUnsafeAllowed());
    private static final MethodHandle GET_BYTE = ACCESSORS.getter("getByte", BYTE);
    private static final MethodHandle GET_SHORT = ACCESSORS.getter("getShort", SHORT);
    private static final MethodHandle GET_INT = ACCESSORS.getter("getInt", INT);
    private static final MethodHandle GET_LONG = ACCESSORS.getter("getLong", LONG);
    private static final MethodHandle PUT_BYTE = ACCESSORS.setter("putByte", BYTE);
    private static final MethodHandle PUT_SHORT = ACCESSORS.setter("putShort", SHORT);
    private static final MethodHandle PUT_INT = ACCESSORS.setter("putInt", INT);
    private static final MethodHandle PUT_LONG = ACCESSORS.setter("putLong", LONG);
    private static final MethodHandle COPY = ACCESSORS.copier();

    private RawMemory() {}

    public static byte getByte(long address) {
        try {
            return (byte) GET_BYTE.invokeExact(address);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    public static int getUnsignedByte(long address) {
        return getByte(address) & 0xff;
    }

    public static int getUnsignedShort(long address) {
        try {
            return (short) GET_SHORT.invokeExact(address) & 0xffff;
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    public static int getInt(long address) {
        try {
            return (int) GET_INT.invokeExact(address);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    public static long getLong(long address) {
        try {
            return (long) GET_LONG.invokeExact(address);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    /**
     * Reads up to eight bytes as a little-endian number. Two overlapping reads cover the range without touching memory
     * outside it.
     */
    public static long getPartialLong(long address, int length) {
        if (length >= 4) {
            return Integer.toUnsignedLong(getInt(address))
                    | Integer.toUnsignedLong(getInt(address + length - 4)) << (8 * (length - 4));
        }
        if (length >= 2) {
            return getUnsignedShort(address) | (long) getUnsignedShort(address + length - 2) << (8 * (length - 2));
        }
        return length == 0 ? 0 : getUnsignedByte(address);
    }

    public static void putByte(long address, byte value) {
        try {
            PUT_BYTE.invokeExact(address, value);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    public static void putShort(long address, short value) {
        try {
            PUT_SHORT.invokeExact(address, value);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    public static void putInt(long address, int value) {
        try {
            PUT_INT.invokeExact(address, value);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    public static void putLong(long address, long value) {
        try {
            PUT_LONG.invokeExact(address, value);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    /** Acquire read; pairs with {@link #putLongRelease}. */
    public static long getLongAcquire(long address) {
        return (long) ORDERED_LONG.getAcquire(ALL, address);
    }

    /** Release write: a thread that reads this value with acquire also sees everything written before it. */
    public static void putLongRelease(long address, long value) {
        ORDERED_LONG.setRelease(ALL, address, value);
    }

    /** Adds atomically and returns the sum. The address must be a multiple of eight. */
    public static long addAndGetLong(long address, long delta) {
        return (long) ORDERED_LONG.getAndAdd(ALL, address, delta) + delta;
    }

    /** Copies; the ranges may overlap. */
    public static void copy(long source, long target, long length) {
        // For short ranges, a few overlapping word copies are faster than calling the JVM's copy routine. All reads
        // precede the writes, so the ranges may overlap.
        if (length >= 8 && length <= 32) {
            long inner = Math.min(8, length - 8);
            long first = getLong(source);
            long second = getLong(source + inner);
            long third = getLong(source + length - 8 - inner);
            long last = getLong(source + length - 8);
            putLong(target, first);
            putLong(target + inner, second);
            putLong(target + length - 8 - inner, third);
            putLong(target + length - 8, last);
        } else if (length >= 4 && length < 8) {
            int first = getInt(source);
            int last = getInt(source + length - 4);
            putInt(target, first);
            putInt(target + length - 4, last);
        } else if (length == 1) {
            putByte(target, getByte(source));
        } else if (length != 0) {
            bulkCopy(source, target, length);
        }
    }

    private static void bulkCopy(long source, long target, long length) {
        try {
            COPY.invokeExact(source, target, length);
        } catch (Throwable e) {
            throw MemoryAccessHandles.unchecked(e);
        }
    }

    public static void copy(byte[] source, int offset, long target, int length) {
        MemorySegment.copy(source, offset, ALL, BYTE, target, length);
    }

    public static void copy(long source, byte[] target, int offset, int length) {
        MemorySegment.copy(ALL, BYTE, source, target, offset, length);
    }

    public static byte[] toArray(long address, int length) {
        byte[] bytes = new byte[length];
        copy(address, bytes, 0, length);
        return bytes;
    }

    public static void fill(long address, long length, byte value) {
        ALL.asSlice(address, length).fill(value);
    }

    /** Whether the native memory contains exactly these bytes. */
    public static boolean contentEquals(long address, int length, byte[] bytes) {
        if (length != bytes.length) {
            return false;
        }
        int i = 0;
        for (; i + 8 <= length; i += 8) {
            if (getLong(address + i) != (long) ARRAY_LONG.get(bytes, i)) {
                return false;
            }
        }
        for (; i < length; i++) {
            if (getByte(address + i) != bytes[i]) {
                return false;
            }
        }
        return true;
    }

    /** Whether two ranges contain the same bytes. */
    public static boolean contentEquals(long left, long right, int length) {
        if (length < 8) {
            return getPartialLong(left, length) == getPartialLong(right, length);
        }
        // The first 16 bytes and the last 8 need no loop. The words may overlap.
        int last = length - 8;
        int second = Math.min(8, last);
        long differing = (getLong(left) ^ getLong(right))
                | (getLong(left + second) ^ getLong(right + second))
                | (getLong(left + last) ^ getLong(right + last));
        for (int i = 16; differing == 0 && i < last; i += 8) {
            differing = getLong(left + i) ^ getLong(right + i);
        }
        return differing == 0;
    }

    /** Compares two ranges as unsigned bytes: negative if the left one is first. */
    public static int compare(long left, long right, int length) {
        int i = 0;
        for (; length >= 8 && i < length; i += 8) {
            // The last word overlaps the one before it.
            i = Math.min(i, length - 8);
            if (getLong(left + i) != getLong(right + i)) {
                return Long.compareUnsigned(
                        Long.reverseBytes(getLong(left + i)), Long.reverseBytes(getLong(right + i)));
            }
        }
        for (; i < length; i++) {
            if (getByte(left + i) != getByte(right + i)) {
                return getUnsignedByte(left + i) - getUnsignedByte(right + i);
            }
        }
        return 0;
    }

    /** A segment over a range, for channels and checksums. It must not be used after the memory is freed. */
    public static MemorySegment segment(long address, long length) {
        return ALL.asSlice(address, length);
    }
}
