package io.synap.protocol.state;

import io.synap.protocol.tiering.RunId;
import java.io.IOException;
import java.util.Map;

/**
 * A shard's content at one sequence, read in slices while the shard continues to change. Confined to one thread; it
 * takes the shard's lock for one slice at a time, never while the sink runs.
 */
public interface ShardImage extends AutoCloseable {
    /** The sequence of the content. */
    long sequence();

    /** The shard's time at that sequence. */
    long time();

    /** The runs that it refers to, with the lengths of their content. They are retained until it is closed or fails. */
    default Map<RunId, Integer> runs() {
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
        /** Complete items, in the form that {@link StateMachine#restoreItems} takes; valid during the call. */
        void items(long address, long length) throws IOException;
    }
}
