package io.synap.protocol.tiering;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;

/**
 * The tiered storage of rooms (streams). Old events move from memory into history files, whose content is an immutable
 * byte array. Thread-safe. No method blocks or does file I/O, so all may be called under a shard's lock. The engine's
 * state never depends on their results.
 */
public interface HistoryFileStore {
    /** Keeps loaded ranges in the cache until it is closed. */
    interface Pin extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * Adds a history file. It is readable immediately, and becomes durable in the background.
     *
     * @param content copies {@code length} bytes to the given address during this call; not called if the file exists
     */
    void add(HistoryFileId fileId, int length, LongConsumer content);

    /**
     * Adds a copy of a history file in which some ranges are zeroed. The other ranges are readable immediately. The
     * store keeps the source until the copy is durable.
     *
     * @param erased the ranges of the source to zero, in ascending order
     */
    void addCopyWithErasedRanges(HistoryFileId fileId, HistoryFileId source, int length, List<HistoryFileRange> erased);

    /**
     * Adds a history file whose content is these ranges of other files, one after another. It is readable immediately.
     * The store keeps the sources until the file is durable.
     */
    void addMerged(HistoryFileId fileId, List<HistoryFileRange> ranges);

    /**
     * Increments a file's reference count for a room, a dead letter or an open image. Called after {@link #add} and
     * after each restore.
     */
    void retain(HistoryFileId fileId, int length);

    /**
     * Releases a reference. The file is deleted once neither the state nor a retained snapshot or log can refer to it.
     */
    void release(HistoryFileId fileId);

    /**
     * Adds a weak reference, which prevents deletion as {@link #retain} does, but does not require the file to exist. A
     * store that never deletes files ignores it.
     */
    default void retainWeakly(HistoryFileId fileId) {}

    /** Releases a weak reference. */
    default void releaseWeakly(HistoryFileId fileId) {}

    /** Copies a range to the target if all of it is in memory. Otherwise it returns false, and the target's content is undefined. */
    boolean readIfInMemory(HistoryFileId fileId, int position, int length, long target);

    /**
     * Loads ranges, so that {@link #readIfInMemory} finds them until the pin is closed. It may also read ahead. The stage completes on any
     * thread; it fails with an {@link java.io.IOException} that names the file if that is damaged or missing.
     */
    CompletionStage<Pin> loadAndPin(List<HistoryFileRange> ranges);
}
