package io.synap.protocol.tiering;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;

/**
 * Stores the content of runs, which is an immutable array of bytes. Thread-safe. No method waits or accesses a file, so each may be
 * called under a shard's lock. The state never depends on what they return.
 */
public interface RunStore {
    /** Keeps loaded ranges in the cache until it is closed. */
    interface Pin extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * Adds a run. It can be read at once, and becomes durable in the background.
     *
     * @param content copies {@code length} bytes to the address during this call; it is not called if the file exists
     */
    void add(RunId run, int length, LongConsumer content);

    /**
     * Adds a run with the content of another one, in which some ranges are zero. Reads of the other ranges work at once. The store keeps
     * the source until the run is durable.
     *
     * @param erased ranges of the source, in ascending order
     */
    void addErased(RunId run, RunId source, int length, List<RunRange> erased);

    /** Counts a reference to a run: from a room, a dead letter or an open image. It follows {@link #add} and each restore. */
    void retain(RunId run, int length);

    /** Ends a reference. The file is deleted when neither the state nor a kept snapshot or log can refer to it. */
    void release(RunId run);

    /** Counts a weak reference: it keeps a file as {@link #retain} does, but the file may be absent. A store that never deletes ignores it. */
    default void reserve(RunId run) {}

    /** Ends a weak reference. */
    default void unreserve(RunId run) {}

    /** Copies a range to the target if all of it is in memory. Otherwise it returns false, and the target's content is undefined. */
    boolean read(RunId run, int position, int length, long target);

    /**
     * Loads ranges, so that {@link #read} finds them until the pin is closed. It may also read ahead. The stage completes on any
     * thread; it fails with an {@link java.io.IOException} that names the file if that is damaged or missing.
     */
    CompletionStage<Pin> load(List<RunRange> ranges);
}
