package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.NextWalSegment;
import io.synap.replication.segment.PreparedWalSegment;
import io.synap.replication.segment.WalSegmentHeader;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.segment.WalSegmentPreallocator;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segment files of the write-ahead log: it appends to the current segment, rolls to a preallocated next one,
 * fsyncs, and deletes old segments.
 *
 * <p>Besides operations, it writes control records. A <em>start</em> record opens each segment with every shard's
 * sequence number. A <em>mark</em> stores the fsynced position, so that recovery can tell a torn write from corruption.
 * The <em>end</em> record shows a clean shutdown.
 *
 * <p>Writing needs the log's write lock; {@link #sync}, {@link #trim} and the accessors are thread-safe.
 */
final class WalSegmentChain implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(WalSegmentChain.class);
    /** Reserved in every segment for the last mark and the end record. */
    private static final int END_BYTES = WalRecordFormat.MARK_BYTES + WalRecordFormat.START_OR_CLOSE_BYTES;

    private static final long RETRY_NANOS = 100_000_000;
    private static final long[] NO_SEQUENCES = {};

    /** When the disk is full, delete operations are accepted at least until one eighth of the segment is left. */
    private static final int RESERVE_DIVISOR = 8;

    /** A batch up to this size is copied behind its mark, so that one system call writes both. */
    private static final int COPIED_BATCH_BYTES_MAX = 16 << 10;

    /** A write that takes longer has waited for more than the page cache. */
    private static final long SLOW_WRITE_NANOS = 1_000_000;

    /** After a slow write, the disk counts as slow for this multiple of its duration. */
    private static final int SLOW_DISK_FACTOR = 10;

    // Immutable.
    private final FileStore files;
    private final Path directory;
    private final WalOptions options;

    private final Object directoryIdentity;

    /** A separate file with the last fsynced position, by which recovery detects a truncated log. */
    private final WalWatermark watermark;

    private final DiskStallTimer writeTimer;
    private final DiskStallTimer syncTimer;

    // Guarded by the log's write lock.
    private final FileIoBuffer controlRecordBuffer =
            new FileIoBuffer(WalRecordFormat.MARK_BYTES + COPIED_BATCH_BYTES_MAX);
    private final NextWalSegment next;
    private PreparedWalSegment current;
    private long offset;

    /** The offset after the current segment's start record. */
    private long firstRecordEnd;

    private WalPosition lastMarkedPosition;

    /** The size of the mark in {@link #controlRecordBuffer} that the next write puts before its data; 0 for none. */
    private int stagedMarkBytes;

    private long slowDiskEndNanos = System.nanoTime();

    // Written by the writer.
    private volatile long totalBytesWritten;
    private volatile LogCapacity capacity = LogCapacity.ENOUGH;
    // Written by the thread that closes the log.
    private volatile boolean stopping;

    // Full segments that are closed after their final fsync. This field and the following ones are guarded by this.
    private final List<FileHandle> retiredFiles = new ArrayList<>();
    private final List<LiveWalSegment> liveSegments = new ArrayList<>();
    /** The offset after the last record of each full segment, by segment number. */
    private final Map<Long, Long> endOffsets = new HashMap<>();

    private FileHandle currentFile;
    private WalPosition written;

    /** The checksum salt of the segment that contains {@link #written}. */
    private int writtenSalt;

    private WalPosition syncedPosition;

    /** Starts the chain with its first segment, whose file is already durable. */
    WalSegmentChain(
            FileStore files,
            Path directory,
            WalSegmentPreallocator preallocator,
            PreparedWalSegment first,
            WalOptions options,
            List<LiveWalSegment> older)
            throws IOException {
        this.files = files;
        this.directory = directory;
        this.directoryIdentity = files.identity(directory);
        this.options = options;
        this.writeTimer = new DiskStallTimer(directory, "a write");
        this.syncTimer = new DiskStallTimer(directory, "an fsync");
        liveSegments.addAll(older);
        for (LiveWalSegment segment : older) {
            try (FileHandle file = files.openForReading(WalSegmentNames.path(directory, segment.number()))) {
                endOffsets.put(segment.number(), file.size());
            }
        }
        this.current = first;
        this.currentFile = first.file();
        this.offset = WalSegmentHeader.BYTES;
        // Recovery has synced everything before this position.
        this.syncedPosition = new WalPosition(first.header().number(), offset);
        this.written = syncedPosition;
        this.lastMarkedPosition = syncedPosition;
        this.watermark = new WalWatermark(files, directory);
        this.next = new NextWalSegment(preallocator, () -> stopping);
        next.prepare(first.header().number() + 1);
    }

    /** Writes the start record, which contains the sequences at the start of the current segment. */
    void writeStartRecord(long time, long[] sequences) throws IOException {
        synchronized (this) {
            liveSegments.add(new LiveWalSegment(current.header().number(), ShardSequenceVector.of(sequences)));
        }
        writeControl(WalRecordFormat.START, time, syncedPosition(), sequences);
        firstRecordEnd = offset;
    }

    /** Returns the random value that the current segment mixes into its record checksums. */
    int salt() {
        return current.header().salt();
    }

    /** The offset for the next record in the current segment's file. */
    long offset() {
        return offset + stagedMarkBytes;
    }

    /**
     * Returns whether a record fits into the current segment after {@code batchedBytes} that are not written yet. The
     * first record after the start record always fits, whatever its size.
     */
    boolean fits(long batchedBytes, long length) {
        return offset() + batchedBytes + length <= current.bytes() - END_BYTES
                || (offset() == firstRecordEnd && batchedBytes == 0);
    }

    /** Whether a write is likely to reach only the page cache: no fsync is running, and recent writes were fast. */
    boolean isWriteLikelyFast() {
        return capacity == LogCapacity.ENOUGH
                && syncTimer.elapsedNanos() == 0
                && System.nanoTime() - slowDiskEndNanos >= 0;
    }

    /** Writes records after the staged mark, and waits if there is no disk space for them. */
    void write(long address, long length) throws IOException {
        while (!tryWrite(address, length)) {
            capacity = LogCapacity.NONE;
            LockSupport.parkNanos(RETRY_NANOS);
        }
    }

    /**
     * Writes records after the staged mark; false if there was no disk space. This can happen only for a record larger
     * than a segment, or on file systems that cannot reserve space. The next write must then repeat these records.
     */
    boolean tryWrite(long address, long length) throws IOException {
        if (stagedMarkBytes == 0) {
            return tryAppend(address, length);
        }
        long mark = controlRecordBuffer.address();
        if (length > COPIED_BATCH_BYTES_MAX) {
            return tryAppend(mark, stagedMarkBytes) && tryAppend(address, length);
        }
        RawMemory.copy(address, mark + stagedMarkBytes, length);
        return tryAppend(mark, stagedMarkBytes + length);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the holder of the write lock updates it.
    private boolean tryAppend(long address, long length) throws IOException {
        writeTimer.begin();
        try {
            current.file().write(offset, address, length);
        } catch (IOException e) {
            if (stopping || !FileErrors.isFull(e)) {
                throw e;
            }
            return false;
        } finally {
            long nanos = writeTimer.end();
            if (nanos > SLOW_WRITE_NANOS) {
                slowDiskEndNanos = System.nanoTime() + SLOW_DISK_FACTOR * nanos;
            }
        }
        stagedMarkBytes = 0;
        offset += length;
        totalBytesWritten += length;
        synchronized (this) {
            written = new WalPosition(current.header().number(), offset);
            writtenSalt = salt();
        }
        return true;
    }

    /** Returns how long the write or fsync in progress has been waiting for the disk. */
    long diskWaitNanos() {
        return Math.max(writeTimer.elapsedNanos(), syncTimer.elapsedNanos());
    }

    /**
     * Updates {@link #capacity()}. If the next segment cannot be allocated, the log first accepts only deletes and then
     * nothing as the current segment fills. Returns how many bytes may be buffered for writing; Long.MAX_VALUE for no
     * limit.
     */
    long updateCapacityAndGetBufferLimit() {
        boolean isDiskFull = next.lacksSpace();
        long remainingBytes = current.bytes() - offset;
        LogCapacity newCapacity = LogCapacity.ENOUGH;
        // Keep this margin for writes that were already admitted. In a small segment it is reduced, so that deletes,
        // whose records are small, remain possible.
        long margin = 2 * options.reserveBytes();
        if (isDiskFull && remainingBytes <= Math.min(margin, current.bytes() / RESERVE_DIVISOR)) {
            newCapacity = LogCapacity.NONE;
        } else if (isDiskFull && remainingBytes <= Math.max(margin, current.bytes() / 2)) {
            newCapacity = LogCapacity.REMOVALS_ONLY;
        }
        if (newCapacity != capacity) {
            LOG.warn("{}: {}", directory, newCapacity.describe());
            capacity = newCapacity;
        }
        boolean isSpaceLimited = isDiskFull || current.bytes() < options.segmentBytes();
        // Each of the two segments may waste its tail: the closing control records, plus a gap too small for the next
        // record.
        return isSpaceLimited && newCapacity != LogCapacity.NONE
                ? remainingBytes + next.bytes() - 2L * (options.inlineBytesMax() + END_BYTES)
                : Long.MAX_VALUE;
    }

    /** Returns which writes the remaining disk space allows: all, only deletes, or none. */
    LogCapacity capacity() {
        return capacity;
    }

    /** Whether there is space for a record of this size, as far as this is known without reserving it. */
    boolean hasDiskSpaceFor(long length) {
        try {
            return files.freeBytes(directory) > length + options.reserveBytes();
        } catch (IOException e) {
            LOG.debug("the free space of {} is not known", directory, e);
            return true;
        }
    }

    /** Stops waiting for disk space. Called when the log is being closed. */
    void stopWaitingForDiskSpace() {
        stopping = true;
    }

    /**
     * Returns whether {@link #roll} would succeed without waiting for disk space. Blocks until the pending attempt to
     * preallocate the next segment has ended. Thread-safe.
     */
    boolean awaitCanRollEarly() {
        return capacity == LogCapacity.ENOUGH && next.awaitAttempt();
    }

    /** Continues in the next segment. The previous one still has to be synced. */
    void roll(long time, long[] sequences) throws IOException {
        PreparedWalSegment nextSegment = next.take(() -> capacity = LogCapacity.NONE);
        synchronized (this) {
            retiredFiles.add(currentFile);
            endOffsets.put(current.header().number(), offset);
            // The written position advances only with the start record, because a segment without it counts as unused.
            currentFile = nextSegment.file();
        }
        current = nextSegment;
        // The start record has the synced position too.
        stagedMarkBytes = 0;
        offset = WalSegmentHeader.BYTES;
        next.prepare(nextSegment.header().number() + 1);
        writeStartRecord(time, sequences);
    }

    /** Lets the next write begin with a mark record, if the synced position has advanced since the last mark. */
    void stageSyncMarkIfAdvanced(long time) {
        WalPosition synced = syncedPosition();
        // A segment that an oversized record has already extended may grow further.
        boolean fits = offset + END_BYTES <= current.bytes() || offset > current.bytes();
        // If the mark does not fit, the start record of the next segment carries the position.
        if (fits && synced.isAfter(lastMarkedPosition)) {
            stagedMarkBytes = putControl(WalRecordFormat.MARK, time, synced, NO_SEQUENCES);
            lastMarkedPosition = synced;
        }
    }

    /** As {@link #stageSyncMarkIfAdvanced}, and writes the mark without other records. */
    void writeSyncMarkIfAdvanced(long time) throws IOException {
        stageSyncMarkIfAdvanced(time);
        if (stagedMarkBytes > 0) {
            write(controlRecordBuffer.address(), 0);
        }
    }

    /** Writes the end record. */
    void writeEndRecord(long time, long[] sequences) throws IOException {
        if (writtenPosition().isAfter(syncedPosition())) {
            // The end record states that everything before it is durable, and a mark may have followed the last sync.
            sync();
        }
        WalPosition endPosition = new WalPosition(current.header().number(), offset);
        writeControl(WalRecordFormat.CLOSE, time, endPosition, sequences);
        current.file().setSize(offset);
        try {
            current.file().sync();
        } catch (IOException e) {
            // The next start must not find an end record that may not be on the disk.
            current.file().setSize(endPosition.offset());
            throw e;
        }
    }

    private void writeControl(byte type, long time, WalPosition synced, long[] sequences) throws IOException {
        write(controlRecordBuffer.address(), putControl(type, time, synced, sequences));
    }

    /** Encodes a control record for the end of the file into {@link #controlRecordBuffer}, and returns its length. */
    private int putControl(byte type, long time, WalPosition synced, long[] sequences) {
        long record = controlRecordBuffer.address();
        int length = WalRecordFormat.putControl(record, type, time, synced, sequences);
        WalRecordFormat.writeChecksum(controlRecordBuffer.checksum(), record, length, salt(), offset);
        return length;
    }

    /** Makes everything durable that was written before the call. */
    void sync() throws IOException {
        List<FileHandle> filesToRetire;
        FileHandle last;
        WalPosition position;
        int salt;
        synchronized (this) {
            filesToRetire = List.copyOf(retiredFiles);
            last = currentFile;
            position = written;
            salt = writtenSalt;
        }
        syncTimer.begin();
        try {
            for (FileHandle file : filesToRetire) {
                file.sync();
            }
            last.sync();
        } finally {
            syncTimer.end();
        }
        requireSegmentExists(position.segment());
        watermark.write(position, salt);
        synchronized (this) {
            retiredFiles.subList(0, filesToRetire.size()).clear();
            syncedPosition = position;
        }
        for (FileHandle file : filesToRetire) {
            file.close();
        }
    }

    /**
     * Fails if the directory or the current segment was deleted or replaced, so that a restart would not find the
     * segment.
     */
    void requireSegmentExists() throws IOException {
        requireSegmentExists(writtenPosition().segment());
    }

    private void requireSegmentExists(long segment) throws IOException {
        if (!isSameDirectory() || !files.exists(path(segment))) {
            throw new IOException(directory.toAbsolutePath()
                    + " was deleted, moved or replaced while the server was running; further writes would be lost");
        }
    }

    private boolean isSameDirectory() throws IOException {
        try {
            return files.identity(directory).equals(directoryIdentity);
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** The number of bytes written. */
    long totalBytesWritten() {
        return totalBytesWritten;
    }

    synchronized boolean hasUnsyncedFullSegments() {
        return !retiredFiles.isEmpty();
    }

    synchronized WalPosition syncedPosition() {
        return syncedPosition;
    }

    synchronized WalPosition writtenPosition() {
        return written;
    }

    /** Opens a segment for reading. If it is still being written, the reader must be told how far it may read. */
    WalSegmentReader openSegmentReader(long number) throws IOException {
        if (!files.exists(path(number))) {
            throw new CorruptDataException(path(number), 0, "the segment is missing");
        }
        return new WalSegmentReader(files, directory, number);
    }

    Path path(long number) {
        return WalSegmentNames.path(directory, number);
    }

    synchronized long firstSegment() {
        return liveSegments.getFirst().number();
    }

    /** Returns the sequences at the start of the oldest segment. The chain contains all later operations. */
    synchronized ShardSequenceVector oldestSequences() {
        return liveSegments.getFirst().start();
    }

    /**
     * Returns the last segment that starts at or before these sequences; null if the log no longer reaches back that
     * far.
     */
    synchronized @Nullable LiveWalSegment segmentAt(ShardSequenceVector sequences) {
        LiveWalSegment lastCandidate = null;
        for (LiveWalSegment segment : liveSegments) {
            if (!segment.start().isWithin(sequences)) {
                return lastCandidate;
            }
            lastCandidate = segment;
        }
        return lastCandidate;
    }

    /** The numbers of the segments that contain everything after these sequences, ascending. */
    synchronized List<Long> segmentsFrom(ShardSequenceVector sequences) {
        int first = 0;
        while (first + 1 < liveSegments.size()
                && liveSegments.get(first + 1).start().isWithin(sequences)) {
            first++;
        }
        return liveSegments.subList(first, liveSegments.size()).stream()
                .map(LiveWalSegment::number)
                .toList();
    }

    /** The size of the log after a position. */
    synchronized long bytesAfter(WalPosition position) {
        long after = written.offset() - position.offset();
        for (LiveWalSegment segment : liveSegments) {
            if (segment.number() >= position.segment() && segment.number() < written.segment()) {
                after += endOffsets.getOrDefault(segment.number(), 0L);
            }
        }
        return Math.max(0, after);
    }

    /**
     * Deletes the segments before {@code firstRetained} that contain only operations up to these sequences. Returns
     * their count.
     */
    int trim(ShardSequenceVector sequences, long firstRetained) throws IOException {
        long firstKeptSegment = Math.min(firstRetained, segmentsFrom(sequences).getFirst());
        // Keep the last synced segment. Later segments have no durable start record, so a power cut could otherwise
        // leave no log at all.
        firstKeptSegment = Math.min(firstKeptSegment, syncedPosition().segment());
        int deleted = 0;
        while (true) {
            LiveWalSegment oldest;
            long usedBytes;
            synchronized (this) {
                oldest = liveSegments.getFirst();
                if (oldest.number() >= firstKeptSegment) {
                    return deleted;
                }
                // Unlist the segment before deleting it, so that a reader that misses the file reports it as trimmed
                // rather than corrupt.
                liveSegments.removeFirst();
                usedBytes = endOffsets.getOrDefault(oldest.number(), Long.MAX_VALUE);
            }
            retire(oldest, usedBytes);
            // A failed delete lists the segment again, so its size is dropped only now.
            synchronized (this) {
                endOffsets.remove(oldest.number());
            }
            deleted++;
        }
    }

    /**
     * Removes one segment durably. Segments are removed one at a time, so that neither a power cut nor a failure can
     * leave a gap in the log.
     */
    private void retire(LiveWalSegment oldest, long usedBytes) throws IOException {
        Path path = path(oldest.number());
        try {
            if (files.exists(path)) {
                files.retire(path, usedBytes);
            }
            files.syncDirectory(directory);
        } catch (IOException e) {
            synchronized (this) {
                liveSegments.addFirst(oldest);
            }
            throw e;
        }
    }

    /** Closes the files; a prepared segment that was not used is deleted. */
    @Override
    public void close() throws IOException {
        try (watermark) {
            discardPrepared();
        } finally {
            synchronized (this) {
                for (FileHandle file : retiredFiles) {
                    file.close();
                }
                retiredFiles.clear();
                currentFile.close();
            }
            controlRecordBuffer.close();
        }
    }

    private void discardPrepared() throws IOException {
        PreparedWalSegment unused = next.abandon();
        if (unused != null) {
            unused.file().close();
            if (isSameDirectory()) {
                files.delete(WalSegmentNames.path(directory, unused.header().number()));
                files.syncDirectory(directory);
            }
        }
    }
}
