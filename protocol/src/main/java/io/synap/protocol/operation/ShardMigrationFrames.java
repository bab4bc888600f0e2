package io.synap.protocol.operation;

import io.synap.protocol.memory.RawMemory;

/**
 * The copy of a shard that moves to another group: frames, which are cut into {@link ShardControlOperation.Piece}s anywhere. Stateless.
 *
 * <pre>
 *  0  i32  length of the content
 *  4  i64  sequence; -1 if the content is items of an image
 * 12  i64  the shard's time at that sequence
 * 20  the content: items, then none for the end of the image, then one operation in each frame
 * </pre>
 */
public final class ShardMigrationFrames {

    public static final int HEADER_BYTES = 20;

    /** The sequence of a frame with items. */
    public static final long ITEMS = -1;

    private ShardMigrationFrames() {}

    public static void putHeader(long frame, int length, long sequence, long time) {
        RawMemory.putInt(frame, length);
        RawMemory.putLong(frame + 4, sequence);
        RawMemory.putLong(frame + 12, time);
    }

    public static int length(long frame) {
        return RawMemory.getInt(frame);
    }

    public static long sequence(long frame) {
        return RawMemory.getLong(frame + 4);
    }

    public static long time(long frame) {
        return RawMemory.getLong(frame + 12);
    }
}
