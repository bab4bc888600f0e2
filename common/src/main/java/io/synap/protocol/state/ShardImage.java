package io.synap.protocol.state;

import io.synap.protocol.tiering.HistoryFileId;
import java.io.IOException;
import java.util.Map;

/**
 * A point-in-time snapshot of a shard at one operation sequence number. It is read in slices while the shard continues
 * to change. Confined to one thread; it takes the shard's lock for one slice at a time, never while the sink runs.
 */
public interface ShardImage extends AutoCloseable {
    /** The sequence of the content. */
    long sequence();

    /** The shard's time at that sequence. */
    long time();

    /**
     * Returns the history files that the image refers to, with their content lengths. They are retained until the image
     * is closed or fails.
     */
    default Map<HistoryFileId, Integer> historyFiles() {
        return Map.of();
    }

    /**
     * Passes the next slice to the sink; false when the image is complete.
     *
     * @throws ShardImageOverrunException if the shard changed faster than the image was read; the image is unusable then
     */
    boolean next(Sink sink) throws IOException;

    /** Closes the image, complete or not, and frees its memory. */
    @Override
    void close();

    /** Receives items of an image. */
    interface Sink {
        /**
         * Receives complete items in the format of {@link StateMachine#restoreItems}. The memory is valid only during
         * the call.
         */
        void items(long address, long length) throws IOException;
    }
}
