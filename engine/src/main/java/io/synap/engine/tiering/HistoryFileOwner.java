package io.synap.engine.tiering;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;

/** The room that a {@link SealedHistoryFile} belongs to. The file's shard image item is keyed by the room's name. */
public interface HistoryFileOwner {
    /** The size of an item of the room with a body of this size. */
    long itemBytes(long bodyBytes);

    /** Starts an item of the room or of one of its parts. */
    ShardImageItemWriter beginItem(ShardImageBuffer target, byte type);
}
