package io.synap.replication.tiering;

import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of one run in the store. Guarded by the {@link RunTable}; a pin keeps the content and the source unchanged. */
final class StoredRun {
    static final int UNKNOWN = -1;

    final RunId id;
    /** Only reader threads take it, so that they do not read the same block at once. */
    final Object reading = new Object();

    volatile int length = UNKNOWN;

    // The file.
    boolean hasFile;
    long fileBytes;
    boolean damaged;

    // Until the file is durable. Content and source stay until the last pin ends.
    boolean unwritten;
    /** Whether a thread writes it. */
    boolean claimed;

    RunBufferPool.@Nullable Buffer content;

    @Nullable
    StoredRun source;

    List<RunRange> erased = List.of();

    @Nullable
    IOException writeFailure;

    // What replay does after the last snapshot.
    boolean addedByReplay;
    boolean readByReplay;

    // What prevents its deletion.
    int references;
    int reservations;
    int holds;
    int pins;
    /** The number of snapshots that had begun at the last release. */
    long releasedAt;

    StoredRun(RunId id) {
        this.id = id;
    }

    boolean isStored() {
        return hasFile && !damaged;
    }

    /** Whether neither memory nor an intact file has its content. Until a rewrite is durable, that depends on its source. */
    boolean isUnreadable() {
        return unwritten ? source != null && source.isUnreadable() : !isStored();
    }

    boolean isReleased() {
        return references == 0 && reservations == 0;
    }

    boolean isHeld() {
        return holds > 0 || pins > 0;
    }

    /** Whether the snapshot with this ticket, or the log after it, can refer to the run. */
    boolean isNeededFrom(long ticket) {
        return !isReleased() || releasedAt >= ticket;
    }
}
