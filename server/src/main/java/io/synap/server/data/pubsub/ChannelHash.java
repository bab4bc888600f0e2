package io.synap.server.data.pubsub;

import io.synap.protocol.memory.RawMemory;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** The hash of a channel's name, which is the same for a name on the heap and in native memory. Stateless. */
final class ChannelHash {
    private static final long MULTIPLIER = 0x9e37_79b9_7f4a_7c15L;
    private static final VarHandle ARRAY_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private ChannelHash() {}

    static int of(long name, int length) {
        long hash = length;
        int offset = 0;
        for (; offset + Long.BYTES <= length; offset += Long.BYTES) {
            hash = mix(hash, RawMemory.getLong(name + offset));
        }
        long tail = 0;
        for (; offset < length; offset++) {
            tail = tail << Byte.SIZE | RawMemory.getUnsignedByte(name + offset);
        }
        return finish(mix(hash, tail));
    }

    static int of(byte[] name) {
        long hash = name.length;
        int offset = 0;
        for (; offset + Long.BYTES <= name.length; offset += Long.BYTES) {
            hash = mix(hash, (long) ARRAY_LONG.get(name, offset));
        }
        long tail = 0;
        for (; offset < name.length; offset++) {
            tail = tail << Byte.SIZE | (name[offset] & 0xff);
        }
        return finish(mix(hash, tail));
    }

    private static long mix(long hash, long word) {
        long mixed = (hash ^ word) * MULTIPLIER;
        return mixed ^ (mixed >>> 32);
    }

    private static int finish(long hash) {
        return (int) ((hash * MULTIPLIER) >>> 32);
    }
}
