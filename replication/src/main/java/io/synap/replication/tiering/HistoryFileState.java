package io.synap.replication.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bookkeeping for one history file, an immutable file of older stream events. A file is "unwritten" until it is
 * durable; its bytes then come from {@link #content} or, for a reseal, from the sources of its {@link #copy}. A reseal
 * copies another file with some ranges erased, or merges several files. A file is "released" when no stream or migration needs it.
 *
 * <p>Guarded by the {@link HistoryFileTable}. While the file is pinned, its content and source do not change.
 */
final class HistoryFileState {
    static final int UNKNOWN_LENGTH = -1;

    final HistoryFileId id;
    /** Prevents two reader threads from loading the same block at once. No other thread takes this lock. */
    final Object readLock = new Object();

    volatile int length = UNKNOWN_LENGTH;

    // The file on disk.
    boolean hasFile;
    long fileBytes;
    boolean damaged;

    // The state until the file is durable. The content and the source are kept until the last pin is released.
    boolean unwritten;
    /** Whether a thread is writing the file. */
    boolean claimed;

    HistoryFileBufferPool.@Nullable Buffer content;

    /** The parts of other files that a reseal copies. */
    @Nullable
    HistoryFileCopy copy;

    @Nullable
    IOException writeFailure;

    // Whether replaying the log after the last snapshot would create this file, or read it as a source.
    boolean addedByReplay;
    boolean readByReplay;

    // The number of references from stream rooms. This and the following counters prevent deletion.
    int references;

    /** The number of reservations by incoming shard migrations. */
    int reservations;

    /** The number of transfers and reseals that need the file. */
    int holds;

    /** The number of reads and writes in flight. */
    int pins;
    /** The serial number of the latest snapshot that had begun when the file was last released. */
    long releasedAtSnapshot;

    HistoryFileState(HistoryFileId id) {
        this.id = id;
    }

    boolean isStored() {
        return hasFile && !damaged;
    }

    /**
     * Whether the content is neither in memory nor intact on disk. An unwritten reseal is unreadable if a source is.
     */
    boolean isUnreadable() {
        return unwritten ? sources().stream().anyMatch(HistoryFileState::isUnreadable) : !isStored();
    }

    /** The files that a reseal copies; none for other files. */
    List<HistoryFileState> sources() {
        return copy == null ? List.of() : copy.sources();
    }

    boolean isReleased() {
        return references == 0 && reservations == 0;
    }

    boolean isHeld() {
        return holds > 0 || pins > 0;
    }

    /** Whether the snapshot with this serial number, or the log after it, can refer to the file. */
    boolean isNeededFrom(long snapshotSerial) {
        return !isReleased() || releasedAtSnapshot >= snapshotSerial;
    }
}
