package io.synap.server.core.metrics;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.BinaryNameEscaper;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds the slots of names, without creating objects for recently used names in native memory. Confined to one event
 * loop.
 */
public final class MetricLabelCache {
    private static final int CACHED = 256;
    private static final long MULTIPLIER = 0x9e37_79b9_7f4a_7c15L;
    private static final VarHandle ARRAY_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final BoundedLabelValues names;
    private final byte[] @Nullable [] cachedNames = new byte[CACHED][];
    private final int[] cachedSlots = new int[CACHED];

    public MetricLabelCache(BoundedLabelValues names) {
        this.names = names;
    }

    /** The slot of a name. A new name only gets a slot if {@code known} is true. */
    public int slotOf(long name, int length, boolean known) {
        if (length > BoundedLabelValues.NAME_BYTES_MAX) {
            return BoundedLabelValues.OTHER;
        }
        int place = place(name, length);
        byte[] cached = cachedNames[place];
        if (cached != null && RawMemory.same(name, length, cached)) {
            return cachedSlots[place];
        }
        return find(RawMemory.toArray(name, length), place, known);
    }

    /** As {@link #slotOf(long, int, boolean)}, for a name on the heap. */
    public int slotOf(byte[] name, boolean known) {
        if (name.length > BoundedLabelValues.NAME_BYTES_MAX) {
            return BoundedLabelValues.OTHER;
        }
        int place = place(name);
        byte[] cached = cachedNames[place];
        if (cached != null && Arrays.equals(name, cached)) {
            return cachedSlots[place];
        }
        return find(name, place, known);
    }

    private int find(byte[] name, int place, boolean known) {
        String text = BinaryNameEscaper.of(name);
        int slot = known ? names.slotOf(text) : names.find(text);
        if (known || slot != BoundedLabelValues.OTHER) {
            cachedNames[place] = name;
            cachedSlots[place] = slot;
        }
        return slot;
    }

    /** Most names differ at their start or end, so the middle of a long name is ignored. */
    private static int place(long name, int length) {
        if (length >= Long.BYTES) {
            return place(RawMemory.getLong(name), RawMemory.getLong(name + length - Long.BYTES), length);
        }
        long all = 0;
        for (int i = 0; i < length; i++) {
            all = all << Byte.SIZE | (RawMemory.getByte(name + i) & 0xff);
        }
        return place(all, 0, length);
    }

    /** As {@link #place(long, int)}, with the same result for the same name. */
    private static int place(byte[] name) {
        int length = name.length;
        if (length >= Long.BYTES) {
            return place((long) ARRAY_LONG.get(name, 0), (long) ARRAY_LONG.get(name, length - Long.BYTES), length);
        }
        long all = 0;
        for (byte each : name) {
            all = all << Byte.SIZE | (each & 0xff);
        }
        return place(all, 0, length);
    }

    private static int place(long first, long last, int length) {
        long mixed = ((first * MULTIPLIER) ^ last ^ length) * MULTIPLIER;
        return (int) (mixed >>> (Long.SIZE - Integer.numberOfTrailingZeros(CACHED)));
    }
}
