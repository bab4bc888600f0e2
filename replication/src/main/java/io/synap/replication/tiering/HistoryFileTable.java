package io.synap.replication.tiering;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks all history files (immutable files of older stream events): which are unwritten (queued for writing), stored
 * or unreadable, and which may be deleted. Thread-safe; its lock is never held during I/O. It signals when the writer
 * threads have work or have made progress.
 *
 * <p>Four counters keep a file alive: references by streams, reservations by incoming shard migrations, holds by
 * transfers and reseals, and pins by I/O in flight. A file without references and reservations is "released". A reseal
 * copies a source file with some ranges erased, or merges several; until it is written, reads use the sources.
 *
 * <p>Each snapshot gets an increasing serial number when it begins. A file that was released before that is referenced
 * neither by the snapshot nor by the log after it. Recovery can use either of the two snapshots in the manifest, so a
 * file is deleted only if it was released before the older snapshot began. The snapshots found at startup have serial
 * number 0, which keeps all files.
 */
final class HistoryFileTable {
    private static final int BATCH_FILES_MAX = 16;
    private static final int BATCH_BYTES = 256 << 10;

    private final HistoryFileBufferPool buffers;
    private final BlockCache cache;

    private final Map<HistoryFileId, HistoryFileState> states = new LinkedHashMap<>();
    private final SequencedSet<HistoryFileState> unwritten = new LinkedHashSet<>();

    /** The released files without a hold, in the order in which they can be deleted. */
    private final SequencedSet<HistoryFileState> released = new LinkedHashSet<>();

    /** The released files with a hold, which no snapshot frees. */
    private final Set<HistoryFileState> held = new HashSet<>();

    private final Set<HistoryFileState> unreadable = new LinkedHashSet<>();

    /** The serial number of the snapshot that began last, which may be unfinished. */
    private long lastSnapshotSerial;

    /** The serial number of the newer of the two snapshots in the manifest. */
    private long newerSnapshotSerial;

    private long olderSnapshotSerial;

    /** Counts the wake-ups, so that {@link #awaitSignal} misses none. */
    private long signals;

    private long fileCount;
    private long diskBytes;
    private long cacheHits;
    private long cacheMisses;
    private long readErrors;
    private long writeErrors;

    // Written under the lock.
    private final AtomicLong unwrittenBytes = new AtomicLong();
    private final AtomicLong finishedWrites = new AtomicLong();
    private final AtomicLong deletions = new AtomicLong();
    private volatile int releasedCount;
    private volatile long lastProgressNanos;
    private volatile boolean failing;
    private volatile boolean closed;

    HistoryFileTable(HistoryFileBufferPool buffers, BlockCache cache) {
        this.buffers = buffers;
        this.cache = cache;
    }

    // --- Adding and reading ---

    /**
     * If the file is already stored or queued for writing, records that a log replay would create it, and returns true.
     */
    synchronized boolean markAddedByReplayIfPresent(HistoryFileId id) {
        HistoryFileState state = states.get(id);
        if (state == null || !(state.unwritten || state.isStored())) {
            return false;
        }
        state.addedByReplay = true;
        return true;
    }

    synchronized void enqueueContent(HistoryFileId id, int length, HistoryFileBufferPool.Buffer content) {
        if (closed || markAddedByReplayIfPresent(id) || getOrCreate(id).content != null) {
            buffers.release(content);
            return;
        }
        HistoryFileState state = getOrCreate(id);
        state.content = content;
        enqueue(state, length);
    }

    /** Queues a reseal: a copy of the source file with these ranges erased. */
    synchronized void enqueueReseal(HistoryFileId id, HistoryFileId source, int length, List<HistoryFileRange> erased) {
        enqueueCopy(id, length, HistoryFileCopy.erasing(getOrCreate(source), length, erased));
    }

    /** Queues a reseal that consists of these ranges. */
    synchronized void enqueueMerge(HistoryFileId id, List<HistoryFileRange> ranges) {
        int length = ranges.stream().mapToInt(HistoryFileRange::length).sum();
        enqueueCopy(id, length, HistoryFileCopy.merging(ranges, this::getOrCreate));
    }

    private void enqueueCopy(HistoryFileId id, int length, HistoryFileCopy copy) {
        // A replay of this operation after a restart would read the sources, so recovery requires those files.
        copy.sources().forEach(source -> source.readByReplay = true);
        if (!closed && !markAddedByReplayIfPresent(id)) {
            HistoryFileState state = getOrCreate(id);
            copy.sources().forEach(source -> source.holds++);
            state.copy = copy;
            enqueue(state, length);
        }
        copy.sources().forEach(this::reclassify);
    }

    /**
     * Queues a file for writing. Until the next snapshot a log replay would recreate the file, which
     * {@code addedByReplay} records.
     */
    private void enqueue(HistoryFileState state, int length) {
        state.length = length;
        state.unwritten = true;
        state.addedByReplay = true;
        state.releasedAtSnapshot = lastSnapshotSerial;
        if (unwritten.isEmpty()) {
            lastProgressNanos = System.nanoTime();
        }
        unwritten.add(state);
        unwrittenBytes.addAndGet(length);
        reclassify(state);
        signal();
    }

    /**
     * Copies a range from memory or the block cache to the native address {@code target}. Returns false on a cache
     * miss.
     */
    synchronized boolean tryReadFromMemory(HistoryFileId id, int position, int length, long target) {
        HistoryFileState state = states.get(id);
        boolean isHit = state != null && tryRead(state, position, length, target);
        cacheHits += isHit ? 1 : 0;
        cacheMisses += isHit ? 0 : 1;
        return isHit;
    }

    private boolean tryRead(HistoryFileState state, int position, int length, long target) {
        if (state.content != null) {
            Objects.checkFromIndexSize(position, length, state.length);
            RawMemory.copy(state.content.address() + position, target, length);
            return true;
        }
        if (cache.read(state.id, position, length, target)) {
            return true;
        }
        if (state.copy == null) {
            return false;
        }
        RawMemory.fill(target, length, (byte) 0);
        for (HistoryFileCopy.Part part : state.copy.partsWithin(position, length)) {
            if (!tryRead(part.source(), part.sourcePosition(), part.length(), target + part.position() - position)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Pins the file of a range, and the reseal sources that a read of the range depends on.
     *
     * @param pinned the files that the caller has pinned and must unpin, to which this adds
     * @param onDisk receives the ranges of the files on disk that have the content; none for content in memory
     */
    synchronized void pinForReading(
            HistoryFileRange range,
            Set<HistoryFileState> pinned,
            BiConsumer<HistoryFileState, HistoryFileRange> onDisk) {
        pinRange(getOrCreate(range.fileId()), range.position(), range.length(), pinned, onDisk);
    }

    private static void pinRange(
            HistoryFileState state,
            int position,
            int length,
            Set<HistoryFileState> pinned,
            BiConsumer<HistoryFileState, HistoryFileRange> onDisk) {
        if (pinned.add(state)) {
            state.pins++;
        }
        if (!state.unwritten) {
            onDisk.accept(state, new HistoryFileRange(state.id, position, length));
        } else if (state.copy != null) {
            for (HistoryFileCopy.Part part : state.copy.partsWithin(position, length)) {
                pinRange(part.source(), part.sourcePosition(), part.length(), pinned, onDisk);
            }
        }
    }

    synchronized HistoryFileState pin(HistoryFileId id) {
        HistoryFileState state = getOrCreate(id);
        state.pins++;
        return state;
    }

    synchronized void unpin(HistoryFileState state) {
        state.pins--;
        reclassify(state);
    }

    // --- References ---

    /** Adds a reference to a file. Returns whether the file is unreadable. */
    synchronized boolean retain(HistoryFileId id, int length) {
        HistoryFileState state = getOrCreate(id);
        state.length = length;
        state.references++;
        reclassify(state);
        return unreadable.contains(state);
    }

    /** Removes a reference, and records the serial number of the last snapshot that can still refer to the file. */
    synchronized void release(HistoryFileId id) {
        HistoryFileState state = states.get(id);
        if (state == null || state.references == 0) {
            throw new IllegalStateException("the history file " + id + " is not retained");
        }
        state.references--;
        state.releasedAtSnapshot = lastSnapshotSerial;
        reclassify(state);
    }

    synchronized void adjustReservations(HistoryFileId id, int delta) {
        HistoryFileState state = getOrCreate(id);
        state.reservations += delta;
        state.releasedAtSnapshot = lastSnapshotSerial;
        reclassify(state);
    }

    synchronized void adjustHolds(HistoryFileId id, int delta) {
        HistoryFileState state = getOrCreate(id);
        state.holds += delta;
        reclassify(state);
    }

    // --- Files ---

    /** Records a file that was found at startup. */
    synchronized void addExisting(HistoryFileId id, long bytes) {
        HistoryFileState state = getOrCreate(id);
        updateDiskUsage(state, /* exists= */ true, bytes);
        reclassify(state);
    }

    /** Records that a pinned file is durable. */
    synchronized void markStored(HistoryFileState state, long bytes, boolean damaged) {
        // A file that appears without a local write, as in a transfer, counts as just released. It is therefore kept
        // for two more snapshots.
        if (!state.hasFile && !state.unwritten) {
            state.releasedAtSnapshot = lastSnapshotSerial;
        }
        updateDiskUsage(state, /* exists= */ true, bytes);
        state.damaged = damaged;
        dequeue(state);
        reclassify(state);
    }

    /** Records that a pinned file could not be read. Returns whether it was considered intact before. */
    synchronized boolean recordReadFailure(HistoryFileState state, IOException failure) {
        // A replica can request a file that has been merged and deleted since it was listed.
        readErrors += state.hasFile || state.references > 0 ? 1 : 0;
        boolean wasStored = state.isStored();
        if (failure instanceof MissingHistoryFileException) {
            updateDiskUsage(state, /* exists= */ false, 0);
        }
        state.damaged = state.hasFile;
        reclassify(state);
        return wasStored;
    }

    /**
     * Claims and pins the next file to write, or from a long queue a batch of small files. A reseal is skipped until
     * its source files are written.
     */
    synchronized List<HistoryFileState> claimNextUnwritten() {
        int filesMax = failing || unwritten.size() < BATCH_FILES_MAX ? 1 : BATCH_FILES_MAX;
        List<HistoryFileState> batch = new ArrayList<>();
        long bytes = 0;
        for (HistoryFileState state : unwritten) {
            if (!closed && !state.claimed && state.sources().stream().noneMatch(source -> source.unwritten)) {
                state.claimed = true;
                state.pins++;
                batch.add(state);
                bytes += state.length;
                if (batch.size() == filesMax || bytes >= BATCH_BYTES) {
                    break;
                }
            }
        }
        return batch;
    }

    /** Releases a file that {@link #claimNextUnwritten} has claimed. */
    synchronized void unclaim(HistoryFileState state) {
        state.claimed = false;
        unpin(state);
    }

    /** Records a failed write. The content stays in memory, and the write is retried after the other files. */
    synchronized void recordWriteFailure(HistoryFileState state, IOException failure) {
        writeErrors++;
        lastProgressNanos = System.nanoTime();
        if (state.unwritten) {
            state.writeFailure = failure;
            unwritten.addLast(state);
            failing = true;
        }
        // Wake the waiters without counting a signal, which would cut short the writer's retry delay.
        notifyAll();
    }

    /** Gives up on a reseal whose sources are lost, so that it does not block snapshots. The file counts as missing. */
    synchronized void abandonReseal(HistoryFileState state) {
        writeErrors++;
        dequeue(state);
        reclassify(state);
    }

    /**
     * Removes a file from the write queue. This counts as progress, clears {@link #failing}, and releases the holds on a
     * reseal's sources.
     */
    private void dequeue(HistoryFileState state) {
        if (unwritten.remove(state)) {
            state.unwritten = false;
            state.writeFailure = null;
            unwrittenBytes.addAndGet(-state.length);
            finishedWrites.incrementAndGet();
            lastProgressNanos = System.nanoTime();
            failing = false;
            for (HistoryFileState source : state.sources()) {
                source.holds--;
                reclassify(source);
            }
            signal();
        }
    }

    /**
     * Removes one file that is no longer needed from the table, and returns its id, or null. The caller deletes it from
     * disk.
     */
    synchronized @Nullable HistoryFileId takeDeletable() {
        if (closed) {
            return null;
        }
        for (HistoryFileState state : released) {
            // The files after this one wait for a snapshot too.
            if (state.isNeededFrom(olderSnapshotSerial)) {
                break;
            }
            if (!state.isHeld()) {
                updateDiskUsage(state, /* exists= */ false, 0);
                dequeue(state);
                reclassify(state);
                deletions.incrementAndGet();
                return state.id;
            }
        }
        return null;
    }

    private void updateDiskUsage(HistoryFileState state, boolean exists, long bytes) {
        fileCount += (exists ? 1 : 0) - (state.hasFile ? 1 : 0);
        diskBytes += bytes - state.fileBytes;
        state.hasFile = exists;
        state.fileBytes = bytes;
    }

    // --- Snapshots ---

    synchronized long beginSnapshot() {
        return ++lastSnapshotSerial;
    }

    /**
     * Records that a snapshot has read all shards. A recovery from it skips the earlier operations, so it neither
     * recreates nor reads their files.
     */
    synchronized void onSnapshotShardsWritten() {
        for (HistoryFileState state : states.values()) {
            state.addedByReplay = false;
            state.readByReplay = false;
        }
    }

    /**
     * Returns the files that recovery needs and cannot recreate by replaying the log; see
     * {@link RequiredHistoryFileList}.
     */
    synchronized List<HistoryFileId> requiredForRecovery() {
        return select(
                state -> (state.references > 0 || state.readByReplay) && !state.addedByReplay && !state.unwritten);
    }

    /** Records that a snapshot was added to the manifest, which keeps two. */
    synchronized void onSnapshotAddedToManifest(long snapshotSerial, boolean replacesNewest) {
        if (!replacesNewest) {
            olderSnapshotSerial = newerSnapshotSerial;
        }
        newerSnapshotSerial = snapshotSerial;
        signal();
    }

    /** Returns the unwritten files that match the filter. If there are any, failed writes are retried at once. */
    synchronized List<HistoryFileState> selectUnwrittenAndRetry(Predicate<HistoryFileState> filter) {
        List<HistoryFileState> selected = unwritten.stream().filter(filter).toList();
        if (!selected.isEmpty()) {
            unwritten.forEach(state -> state.writeFailure = null);
            signal();
        }
        return selected;
    }

    /**
     * Returns whether the file is no longer waiting to be written.
     *
     * @throws IOException if an attempt to write the file or one of its sources has failed
     */
    synchronized boolean checkWriteFinished(HistoryFileState state) throws IOException {
        if (state.writeFailure != null) {
            throw new IOException(state.writeFailure.getMessage(), state.writeFailure);
        }
        for (HistoryFileState source : state.unwritten ? state.sources() : List.<HistoryFileState>of()) {
            var _ = checkWriteFinished(source);
        }
        return !state.unwritten;
    }

    /** The size of the files whose deletion waits only for snapshots; 0 if there are none. */
    synchronized long reclaimableBytes() {
        long bytes = 0;
        for (HistoryFileState state : released) {
            if (state.isNeededFrom(olderSnapshotSerial)) {
                // Count at least one byte, so that the result is positive whenever such a file exists.
                bytes += Math.max(1, state.hasFile ? state.fileBytes : state.length);
            }
        }
        return bytes;
    }

    /** The size of the released files on disk, whatever delays their deletion. */
    synchronized long releasedBytes() {
        return Stream.concat(released.stream(), held.stream())
                .mapToLong(state -> state.fileBytes)
                .sum();
    }

    /** The number of released files without a hold. */
    int releasedCount() {
        return releasedCount;
    }

    /** The number of released files with a hold. */
    synchronized int heldCount() {
        return held.size();
    }

    // --- Queries ---

    synchronized List<HistoryFileId> select(Predicate<HistoryFileState> filter) {
        return states.values().stream().filter(filter).map(state -> state.id).toList();
    }

    /** Returns the files that the newest snapshot, the log after it or the current data can refer to. */
    synchronized List<HistoryFileId> neededSinceNewestSnapshot() {
        return select(state ->
                state.isNeededFrom(newerSnapshotSerial) && (state.hasFile || state.unwritten || state.references > 0));
    }

    synchronized boolean stateMatches(HistoryFileId id, Predicate<HistoryFileState> condition) {
        HistoryFileState state = states.get(id);
        return state != null && condition.test(state);
    }

    synchronized long fileBytes(HistoryFileId id) {
        HistoryFileState state = states.get(id);
        return state == null ? 0 : state.fileBytes;
    }

    synchronized int contentLength(HistoryFileId id) {
        HistoryFileState state = states.get(id);
        return state == null ? 0 : Math.max(0, state.length);
    }

    synchronized List<HistoryFileId> unreadableFiles() {
        return unreadable.stream().map(state -> state.id).toList();
    }

    /** The number of files, including those that wait to be written or deleted. */
    synchronized int size() {
        return states.size();
    }

    synchronized HistoryFileStoreStats stats() {
        return new HistoryFileStoreStats(
                fileCount,
                diskBytes,
                unwrittenBytes.get(),
                cache.bytes(),
                cacheHits,
                cacheMisses,
                readErrors,
                writeErrors,
                unreadable.size());
    }

    long unwrittenBytes() {
        return unwrittenBytes.get();
    }

    /** The time since the last write completed or failed; 0 if no file is unwritten. */
    long stalledNanos() {
        return unwrittenBytes.get() == 0 ? 0 : System.nanoTime() - lastProgressNanos;
    }

    long finishedWrites() {
        return finishedWrites.get();
    }

    long deletions() {
        return deletions.get();
    }

    /** Whether the last attempt to write a file has failed. */
    boolean isFailing() {
        return failing;
    }

    boolean isClosed() {
        return closed;
    }

    synchronized void signal() {
        signals++;
        notifyAll();
    }

    synchronized long signals() {
        return signals;
    }

    /** Waits for a signal, unless {@link #signals} has advanced beyond {@code seen}. It can return early. */
    @SuppressWarnings("WaitNotInLoop") // The callers loop.
    synchronized void awaitSignal(long seen, long millis) throws InterruptedException {
        if (signals == seen) {
            wait(millis);
        }
    }

    /**
     * Frees all memory that is not pinned. Unwritten files are dropped, because the log or the snapshot has their
     * events.
     */
    synchronized void close() {
        closed = true;
        new ArrayList<>(unwritten).forEach(this::freeUnlessPinned);
        signal();
    }

    private HistoryFileState getOrCreate(HistoryFileId id) {
        return states.computeIfAbsent(id, HistoryFileState::new);
    }

    /** Updates the sets after a file's state has changed, and frees what is no longer needed. */
    private void reclassify(HistoryFileState state) {
        if (!state.unwritten || closed) {
            freeUnlessPinned(state);
        }
        boolean exists = state.hasFile || state.unwritten;
        boolean isReleased = exists && state.isReleased();
        boolean wasHeld = held.contains(state);
        addOrRemove(held, state, isReleased && state.holds > 0);
        addOrRemove(released, state, isReleased && state.holds == 0);
        if (wasHeld && released.contains(state) && !state.isNeededFrom(olderSnapshotSerial)) {
            released.addFirst(state);
        }
        releasedCount = released.size();
        addOrRemove(unreadable, state, state.references > 0 && state.isUnreadable());
        if (!exists && state.isReleased() && !state.isHeld()) {
            states.remove(state.id, state);
        }
    }

    private void freeUnlessPinned(HistoryFileState state) {
        if (state.pins == 0) {
            if (state.content != null) {
                buffers.release(state.content);
            }
            state.content = null;
            state.copy = null;
        }
    }

    private static void addOrRemove(Set<HistoryFileState> set, HistoryFileState state, boolean member) {
        if (member) {
            set.add(state);
        } else {
            set.remove(state);
        }
    }
}
