package io.synap.server.core.metrics;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.BinaryNameEscaper;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A direct-mapped cache from resource names to their slots in {@link BoundedLabelValues}. A hit allocates nothing, even
 * for a name in native memory. Confined to one event loop.
 */
public final class MetricLabelCache {
    private static final int CACHE_SIZE = 256;

    /** 2^64 divided by the golden ratio, for Fibonacci hashing. */
    private static final long MULTIPLIER = 0x9e37_79b9_7f4a_7c15L;

    private static final VarHandle ARRAY_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final BoundedLabelValues names;
    private final byte[] @Nullable [] cachedNames = new byte[CACHE_SIZE][];
    private final int[] cachedSlots = new int[CACHE_SIZE];

    public MetricLabelCache(BoundedLabelValues names) {
        this.names = names;
    }

    /** Returns the slot of a name. A free slot is assigned only if the resource exists. */
    public int slotOf(long name, int length, boolean exists) {
        if (length > BoundedLabelValues.NAME_BYTES_MAX) {
            return BoundedLabelValues.OTHER;
        }
        int cacheIndex = cacheIndex(name, length);
        byte[] cached = cachedNames[cacheIndex];
        if (cached != null && RawMemory.contentEquals(name, length, cached)) {
            return cachedSlots[cacheIndex];
        }
        return find(RawMemory.toArray(name, length), cacheIndex, exists);
    }

    /** As {@link #slotOf(long, int, boolean)}, for a name on the heap. */
    public int slotOf(byte[] name, boolean exists) {
        if (name.length > BoundedLabelValues.NAME_BYTES_MAX) {
            return BoundedLabelValues.OTHER;
        }
        int cacheIndex = cacheIndex(name);
        byte[] cached = cachedNames[cacheIndex];
        if (cached != null && Arrays.equals(name, cached)) {
            return cachedSlots[cacheIndex];
        }
        return find(name, cacheIndex, exists);
    }

    private int find(byte[] name, int cacheIndex, boolean exists) {
        String text = BinaryNameEscaper.escape(name);
        int slot = exists ? names.slotOf(text) : names.find(text);
        // Do not cache the shared slot for a missing resource, which may get its own slot once it exists.
        if (exists || slot != BoundedLabelValues.OTHER) {
            cachedNames[cacheIndex] = name;
            cachedSlots[cacheIndex] = slot;
        }
        return slot;
    }

    /**
     * Hashes a name to its cache index. Most names differ at their start or end, so the middle of a long name is
     * ignored.
     */
    private static int cacheIndex(long name, int length) {
        if (length >= Long.BYTES) {
            return cacheIndex(RawMemory.getLong(name), RawMemory.getLong(name + length - Long.BYTES), length);
        }
        long packed = 0;
        for (int i = 0; i < length; i++) {
            packed = packed << Byte.SIZE | (RawMemory.getByte(name + i) & 0xff);
        }
        return cacheIndex(packed, 0, length);
    }

    /** Like {@link #cacheIndex(long, int)}, with the same result for the same name. */
    private static int cacheIndex(byte[] name) {
        int length = name.length;
        if (length >= Long.BYTES) {
            return cacheIndex((long) ARRAY_LONG.get(name, 0), (long) ARRAY_LONG.get(name, length - Long.BYTES), length);
        }
        long packed = 0;
        for (byte b : name) {
            packed = packed << Byte.SIZE | (b & 0xff);
        }
        return cacheIndex(packed, 0, length);
    }

    private static int cacheIndex(long first, long last, int length) {
        long mixed = ((first * MULTIPLIER) ^ last ^ length) * MULTIPLIER;
        return (int) (mixed >>> (Long.SIZE - Integer.numberOfTrailingZeros(CACHE_SIZE)));
    }
}
