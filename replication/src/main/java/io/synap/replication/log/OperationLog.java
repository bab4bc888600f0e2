package io.synap.replication.log;

import io.synap.protocol.thread.Threads;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log of a node's applied operations, stored in segment files. Thread-safe; the operations of a shard
 * are appended under its lock, in the order of their sequences.
 *
 * <p>Appending copies the operation into a ring buffer in native memory. After {@link #hasCapacity} it never waits or
 * does I/O, and allocates only for large records. Without capacity, the caller applies backpressure and registers with
 * {@link #whenCapacity}.
 *
 * <p>The writer thread drains the ring buffer into the current segment. Under {@link FsyncPolicy#ALWAYS} it also syncs,
 * as a group commit: everything appended during one fsync shares the next one. Under the other policies a separate
 * thread syncs, and an appending thread may {@linkplain #endBatchOrWriteInline write a small batch itself}.
 *
 * <p>A <em>log position</em> counts the bytes appended since the process started, and is not stored. A record is
 * {@link #appended}, then {@link #written}, and then {@link #synced}. Under ALWAYS it is {@link #committed} when it is
 * synced. Otherwise it is committed when it is written, except under EVERYSEC while an fsync is overdue. A
 * {@link WalPosition}, in contrast, is a segment and an offset on disk.
 *
 * <p>After a failed write or fsync the log stays failed: nothing more counts as synced, because the state on disk is
 * unknown. {@link #close} writes an end record, by which recovery recognizes a clean shutdown.
 */
public final class OperationLog implements WriteAheadLog, AutoCloseable {
    /** A disk that takes this long for one write or fsync is reported. */
    public static final long STALLED_SECONDS = 5;

    private static final long SHORT_PARK_NANOS = 1_000_000;
    private static final long DEFERRED_WRITE_NANOS = 10_000_000;

    /** After an fsync, the next batch has this long to carry the mark, which saves a system call. */
    private static final long MARK_DELAY_NANOS = 10_000_000;

    /** Under EVERYSEC, commits stop when an fsync is this late. */
    private static final long SYNC_GRACE_MILLIS = 1000;

    /**
     * The longest time that the writer parks, and the time after the last read at which the log no longer counts as
     * tailed.
     */
    private static final long IDLE_NANOS = 1_000_000_000;

    private static final long SYNC_POLL_NANOS = 100_000;

    // These references never change. The ring is package-private for tests that stop an append half-way.
    final WalRingBuffer ring;
    private final WalAppendBuffer appendBuffer;
    private final WalOptions options;
    private final WalSegmentChain chain;
    private final WalWriter writer;
    private final WalSyncer syncer;
    private final Thread writerThread;
    private final Thread syncerThread;
    private final WalFailureLatch failure = new WalFailureLatch();
    private final FsyncWatermark fsyncWatermark;
    private final WalCommitWatermark commitWatermark;
    private final WalReadableWatermark readableWatermark;
    private final WalRetentionHolds holds = new WalRetentionHolds(Long.MAX_VALUE);
    /** Held by the thread that writes to the segments. An event loop never waits for it. */
    private final ReentrantLock writeLock = new ReentrantLock();

    // Written by any thread.
    volatile boolean syncRequested;
    private volatile boolean rollRequested;
    private volatile boolean closing;
    private volatile boolean defersWrites;
    /** The time at which a change feed or a replica last called {@link #pollReadableEnd}. */
    private volatile long lastTailedNanos = System.nanoTime() - IDLE_NANOS;
    // Owned by the writer.
    private final GroupCommitDelay groupCommitDelay = new GroupCommitDelay();
    /** The pause that follows the last fsync under ALWAYS. */
    private long groupCommitPauseNanos;
    /** Whether the writer has synced since it was last idle. */
    private boolean isMarkDue;
    /** The position that must be written before the next requested sync; the maximum value if none was requested. */
    private long syncTarget = Long.MAX_VALUE;

    OperationLog(WalOptions options, WalSegmentChain chain, long[] sequences, Clock clock) {
        this.options = options;
        this.chain = chain;
        this.appendBuffer = new WalAppendBuffer(options, failure);
        this.ring = appendBuffer.ring;
        this.readableWatermark = new WalReadableWatermark(chain, options.fsync() == FsyncPolicy.ALWAYS);
        this.fsyncWatermark = new FsyncWatermark(ring, chain, failure);
        this.commitWatermark = new WalCommitWatermark(sequences);
        this.writer = new WalWriter(appendBuffer, chain, clock, sequences);
        this.syncer = new WalSyncer(
                options.fsync() == FsyncPolicy.EVERYSEC ? options.syncIntervalMillis() : 0, this::syncInBackground);
        this.writerThread = Thread.ofPlatform().name("synap-log").unstarted(this::runWriter);
        this.syncerThread = Thread.ofPlatform().name("synap-log-sync").unstarted(syncer);
        appendBuffer.setConsumer(writerThread);
    }

    void start() throws IOException {
        writer.start();
        // Writes the first record of the segment: from here on the directory is in use.
        chain.sync();
        if (!options.stepped()) {
            writerThread.start();
            syncerThread.start();
        }
    }

    // --- Appending ---

    @Override
    public boolean hasCapacity(long bytes) {
        return appendBuffer.hasCapacity(bytes);
    }

    @Override
    public LogCapacity capacity() {
        return chain.capacity();
    }

    /** {@inheritDoc} Disk space for records inside the ring buffer is already reserved. */
    @Override
    public boolean hasDiskCapacity(long bytes) {
        return bytes <= options.inlineBytesMax() || chain.hasDiskSpaceFor(bytes);
    }

    /** Waits until {@link #hasCapacity} is true. Not for event loops. */
    public void awaitCapacity(long bytes) throws IOException {
        while (!hasCapacity(bytes)) {
            if (failed()) {
                throw new IOException("the log has failed", failure());
            }
            if (isStepped()) {
                step();
                continue;
            }
            CountDownLatch capacityAvailable = new CountDownLatch(1);
            whenCapacity(capacityAvailable::countDown);
            endBatch();
            try {
                var _ = capacityAvailable.await(1, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("the server is stopping", e);
            }
        }
    }

    @Override
    public void whenCapacity(Runnable callback) {
        appendBuffer.whenCapacity(callback);
    }

    @Override
    public long append(int shard, long sequence, long time, long operation, int length) {
        return appendBuffer.append(shard, sequence, time, operation, length);
    }

    @Override
    public long append(WalRecordBuilder record) {
        return appendBuffer.append(record);
    }

    @Override
    public long appendReplayed(WalRecordBuilder record) {
        return appendBuffer.append(record);
    }

    /** Ends a batch of appends: wakes the writer if it is parked. */
    @Override
    public void endBatch() {
        appendBuffer.endBatch();
    }

    /**
     * {@inheritDoc} A write to the page cache takes less time than two thread hand-offs. Under ALWAYS the hand-offs
     * stay, so that no event loop waits for an fsync.
     */
    @Override
    public void endBatchOrWriteInline() {
        if (options.fsync() != FsyncPolicy.ALWAYS && !options.stepped() && writeLock.tryLock()) {
            try {
                if (!closing && !failure.isSet() && writer.drainInline()) {
                    publishProgress();
                }
            } catch (Throwable e) {
                fail(e);
            } finally {
                writeLock.unlock();
            }
        }
        if (ring.consumed() != ring.claimed()) {
            endBatch();
        }
    }

    @Override
    public void requestSync() {
        syncRequested = true;
        appendBuffer.wakeConsumer();
    }

    /** Lets the log continue in the next segment as soon as there is disk space for it. Not for event loops. */
    public void requestSegmentRoll() {
        // The caller waits for the preparation of that segment, because replies would wait with the writer.
        var _ = chain.awaitCanRollEarly();
        rollRequested = true;
        requestSync();
    }

    /**
     * Batches writes to at most one every 10 ms, unless the log is tailed, synced or full. Used when the records are
     * already durable in the Raft log.
     */
    void deferWrites() {
        defersWrites = true;
    }

    // --- Progress ---

    /** Returns 0: reads never wait, because no other server can write. */
    @Override
    public long readBarrier() {
        return 0;
    }

    /** Returns null, because only the replicated log of a cluster member reports committed sequences. */
    @Override
    public @Nullable ShardSequenceVector sequences() {
        return null;
    }

    /** Returns the log position before which everything is durable. */
    @Override
    public long synced() {
        return fsyncWatermark.position();
    }

    @Override
    public long committed() {
        return commitWatermark.position();
    }

    @Override
    public boolean isCommitted(int shard, long sequence) {
        return commitWatermark.contains(shard, sequence);
    }

    @Override
    public void onCommitted(LogPositionListener listener) {
        commitWatermark.addListener(listener);
    }

    /** Waits until everything before this log position is durable, whatever the policy. */
    public void awaitSynced(long position) throws IOException {
        requestSync();
        while (synced() < position) {
            if (failed()) {
                throw new IOException("the log has failed", failure());
            }
            if (options.stepped()) {
                step();
            } else {
                LockSupport.parkNanos(SYNC_POLL_NANOS);
            }
        }
    }

    /** Returns the log position before which everything was written to the operating system. */
    public long written() {
        return ring.consumed();
    }

    /** Returns the log position after the last record appended, including records that are still being copied. */
    public long appended() {
        return ring.claimed();
    }

    /** Adds a listener that is called after each fsync, on the thread that synced. */
    @Override
    public void onSynced(LogPositionListener listener) {
        fsyncWatermark.addListener(listener);
    }

    /** Sets a listener for the duration of each fsync in nanoseconds, called on the thread that synced. */
    public void onSyncDuration(LongConsumer listener) {
        fsyncWatermark.setDurationListener(listener);
    }

    @Override
    public boolean failed() {
        return failure.isSet();
    }

    public @Nullable Throwable failure() {
        return failure.cause();
    }

    /** Adds a listener that is called when the log fails, or at once if it has already failed. */
    public void onFailure(Consumer<Throwable> listener) {
        failure.addListener(listener);
    }

    /** Fails the log if its directory was moved or deleted, or its last segment is missing. */
    public void failIfFilesMissing() {
        try {
            chain.requireSegmentExists();
        } catch (IOException e) {
            fail(e);
        }
    }

    /** Returns how long the current write or fsync has been waiting for the disk; 0 if there is none. */
    public long diskWaitNanos() {
        return chain.diskWaitNanos();
    }

    /** The number of fsyncs since the start. */
    public long syncCount() {
        return fsyncWatermark.syncCount();
    }

    /** The bytes stored since the start. */
    public long storedBytes() {
        return chain.totalBytesWritten();
    }

    /** The end of the stored log. */
    public WalPosition writtenFilePosition() {
        return chain.writtenPosition();
    }

    /** Returns the position on disk before which everything is durable. */
    public WalPosition syncedFilePosition() {
        return chain.syncedPosition();
    }

    /**
     * Returns the position up to which readers may read the stored log: the end of the written part, or under
     * {@link FsyncPolicy#ALWAYS} of the synced part, because clients must not see data that a power cut can remove. The
     * call also marks the log as tailed, which suspends {@link #deferWrites} for a second.
     */
    public WalPosition pollReadableEnd() {
        lastTailedNanos = System.nanoTime();
        return readableWatermark.end();
    }

    /**
     * Reads the operations after these sequences, existing ones and new ones.
     *
     * @throws WalTrimmedException if the log no longer contains all of them
     */
    public WalTailer openTailer(ShardSequenceVector sequences) throws WalTrimmedException {
        return readableWatermark.follow(sequences);
    }

    /** Returns the oldest sequences after which the log still contains every operation. */
    public ShardSequenceVector oldestSequences() {
        return chain.oldestSequences();
    }

    /**
     * Runs the action on the thread that has written whenever {@link #pollReadableEnd} has advanced. The action must only wake
     * another thread. After adding it, the caller must read what already exists.
     */
    public void onReadable(Runnable action) {
        readableWatermark.add(action);
    }

    /** Removes an action of {@link #onReadable}. */
    public void removeOnReadable(Runnable action) {
        readableWatermark.remove(action);
    }

    /** The numbers of the segments that contain all operations after these sequences, ascending. */
    public List<Long> segmentsFrom(ShardSequenceVector sequences) {
        return chain.segmentsFrom(sequences);
    }

    /**
     * Deletes the segments that contain only operations up to these sequences, except those retained for replicas.
     * Returns the number of deleted segments.
     */
    public int trim(ShardSequenceVector sequences) throws IOException {
        return chain.trim(
                sequences, holds.firstNeededSegment(segment -> chain.bytesAfter(new WalPosition(segment, 0))));
    }

    /** The number of the oldest segment. */
    public long firstSegment() {
        return chain.firstSegment();
    }

    /** The parts of the log that are kept for replicas. */
    public WalRetentionHolds retentionHolds() {
        return holds;
    }

    /** The size of the stored log after a position. */
    public long bytesAfter(WalPosition position) {
        return chain.bytesAfter(position);
    }

    // --- The writer's thread ---

    private void runWriter() {
        try {
            while (!closing && !failure.isSet()) {
                waitForWork(runWriterIteration());
            }
            if (!failure.isSet()) {
                drainAndWriteEndRecord();
            }
        } catch (Throwable e) {
            fail(e);
        }
    }

    /** Runs one iteration of the writer. Returns whether there was anything to write. */
    private boolean runWriterIteration() throws IOException {
        writeLock.lock();
        try {
            if (failure.isSet()) {
                // An inline write may have failed, and left a part of its batch in the file.
                return false;
            }
            boolean wrote = writer.drain();
            if (rollRequested && chain.awaitCanRollEarly()) {
                rollRequested = false;
                writer.roll();
            }
            syncIfDue();
            publishProgress();
            return wrote;
        } finally {
            writeLock.unlock();
        }
    }

    /** Commits what the fsync policy allows, and notifies all who wait for the log. Needs the write lock. */
    private void publishProgress() {
        ring.limitToDiskSpace(chain.updateCapacityAndGetBufferLimit());
        if (synced() == written() || mayCommitUnsynced()) {
            writer.commitWritten(commitWatermark);
        } else {
            commitWatermark.advance(synced());
        }
        readableWatermark.notifyReaders();
        appendBuffer.wakeCapacityWaiters();
    }

    private boolean mayCommitUnsynced() {
        if (failure.isSet()) {
            return false;
        }
        long unsyncedNanosMax = TimeUnit.MILLISECONDS.toNanos(options.syncIntervalMillis() + SYNC_GRACE_MILLIS);
        return switch (options.fsync()) {
            case ALWAYS -> false;
            // A stepped log has no timer that syncs it.
            case EVERYSEC -> options.stepped() || fsyncWatermark.nanosSinceSync() < unsyncedNanosMax;
            case OS -> true;
        };
    }

    /** Whether the log runs without threads, so that a deterministic test drives it with {@link #step}. */
    public boolean isStepped() {
        return options.stepped();
    }

    /**
     * Runs one iteration of the writer and the syncer on the calling thread. Only for a
     * {@linkplain WalOptions#stepped stepped} log.
     */
    public void step() {
        try {
            if (!failure.isSet() && !runWriterIteration()) {
                recordSyncedPositionIfIdle();
            }
            if (syncer.takeRequest() && syncInBackground()) {
                readableWatermark.notifyReaders();
            }
        } catch (Throwable e) {
            fail(e);
        }
    }

    private void syncIfDue() throws IOException {
        if (options.fsync() == FsyncPolicy.ALWAYS) {
            syncRequested = false;
            long fsyncNanos = fsyncWatermark.sync();
            isMarkDue |= fsyncNanos > 0;
            groupCommitPauseNanos = fsyncNanos == 0
                    ? 0
                    : groupCommitDelay.pauseNanos(fsyncNanos, writer.drainedRecords(), appended() != written());
            return;
        }
        if (syncRequested && syncTarget == Long.MAX_VALUE) {
            // Cleared before the claimed position is read, so that everything appended before the request is included.
            syncRequested = false;
            syncTarget = ring.claimed();
            writer.drain();
        }
        // Threads may still be copying into space they have claimed; the request waits for them.
        boolean isTargetWritten = ring.consumed() >= syncTarget;
        if (isTargetWritten) {
            syncTarget = Long.MAX_VALUE;
        }
        // Under the OS policy, also sync after a segment roll, because full segments are closed only after an fsync.
        if (isTargetWritten || (options.fsync() == FsyncPolicy.OS && chain.hasUnsyncedFullSegments())) {
            syncer.request();
        }
    }

    /** Pauses the writer between batches. Replies wait for it, so it never polls unless it defers writes. */
    private void waitForWork(boolean wrote) throws IOException {
        if (groupCommitPauseNanos > 0 && ring.isHalfEmpty()) {
            LockSupport.parkNanos(groupCommitPauseNanos);
        } else if (defersWrites && wrote && ring.isHalfEmpty() && !isTailed()) {
            // The Raft log already has these records and no reader tails this log, so collect a larger batch.
            LockSupport.parkNanos(DEFERRED_WRITE_NANOS);
        } else if (defersWrites && ring.claimed() != ring.consumed() && ring.isHalfEmpty()) {
            LockSupport.parkNanos(SHORT_PARK_NANOS);
        } else if (appendBuffer.park(isMarkDue ? MARK_DELAY_NANOS : IDLE_NANOS, () -> syncRequested || closing)) {
            isMarkDue = false;
            recordSyncedPositionIfIdle();
        }
    }

    private boolean isTailed() {
        return System.nanoTime() - lastTailedNanos <= IDLE_NANOS;
    }

    /** Writes a mark, without which recovery could take damage to the last synced records for a torn write. */
    private void recordSyncedPositionIfIdle() throws IOException {
        writeLock.lock();
        try {
            writer.markIdle();
        } finally {
            writeLock.unlock();
        }
    }

    private void drainAndWriteEndRecord() throws IOException {
        syncer.stop();
        Threads.join(syncerThread);
        writeLock.lock();
        try {
            while (!failure.isSet() && writer.drain()) {
                // Continue until nothing is left.
            }
            fsyncWatermark.sync();
            if (!failure.isSet()) {
                writer.commitWritten(commitWatermark);
                writer.end();
            }
        } finally {
            writeLock.unlock();
        }
    }

    // --- Syncing ---

    /** Runs one fsync for the syncer. Returns false if the log has failed. */
    private boolean syncInBackground() {
        try {
            fsyncWatermark.sync();
            if (committed() < written()) {
                // Commits have waited for this fsync.
                appendBuffer.wakeConsumer();
            }
            return !failure.isSet();
        } catch (Throwable e) {
            fail(e);
            return false;
        }
    }

    private void fail(Throwable cause) {
        failure.set(cause);
        syncer.stop();
        appendBuffer.wakeCapacityWaiters();
        LockSupport.unpark(writerThread);
    }

    /** Writes and syncs everything, and writes an end record. No operation may be appended any more. */
    @Override
    public void close() throws IOException {
        closing = true;
        chain.stopWaitingForDiskSpace();
        LockSupport.unpark(writerThread);
        if (options.stepped()) {
            runWriter();
        }
        Threads.join(writerThread);
        syncer.stop();
        Threads.join(syncerThread);
        chain.close();
        Throwable cause = failure.cause();
        if (cause != null) {
            throw new IOException("the log had failed before it was closed", cause);
        }
    }

    /** Frees the memory of a closed log, which no thread may use any more. */
    public void freeMemory() {
        ring.release();
    }
}
