package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;

/**
 * The stream format of a shard migration: a sequence of frames, which is split into
 * {@link ShardControlOperation.MigrationChunk}s at arbitrary positions. Stateless.
 *
 * <p>The first frames contain the items of a shard image. An empty frame ends the image, and each later frame contains
 * one operation.
 *
 * <pre>
 *  0  i32  length of the content
 *  4  i64  sequence; -1 if the content is image items
 * 12  i64  the shard's time at that sequence
 * 20  the content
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
