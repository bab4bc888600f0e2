package io.synap.replication.log;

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
 * The segment files of a log that is being written. Writing is confined to the log writer's thread; {@link #sync},
 * {@link #trim} and the accessors are thread-safe.
 */
final class WalSegmentChain implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(WalSegmentChain.class);
    /** Reserved in every segment for the last mark and the end record. */
    private static final int END_BYTES = WalRecordFormat.MARK_BYTES + WalRecordFormat.VECTOR_BYTES;

    private static final long RETRY_NANOS = 100_000_000;

    /** Removals can use a segment until one of these is left. */
    private static final int PARTS_OF_SEGMENT = 8;

    // Immutable.
    private final FileStore files;
    private final Path directory;
    private final WalOptions options;

    private final Object identity;
    private final WalWatermark watermark;
    private final DiskStallTimer writeWait;
    private final DiskStallTimer syncWait;

    // Owned by the writer.
    private final FileIoBuffer control = new FileIoBuffer(WalRecordFormat.VECTOR_BYTES);
    private final NextWalSegment next;
    private PreparedWalSegment current;
    private long offset;
    private long firstRecordEnd;
    private WalPosition marked;

    // Written by the writer.
    private volatile long bytes;
    private volatile LogCapacity capacity = LogCapacity.ENOUGH;
    // Written by the thread that closes the log.
    private volatile boolean stopping;

    // Guarded by this.
    private final List<FileHandle> retired = new ArrayList<>();
    private final List<LiveWalSegment> live = new ArrayList<>();
    /** Where the records end in the full segments. */
    private final Map<Long, Long> ends = new HashMap<>();

    private FileHandle writing;
    private WalPosition written;
    private int writtenSalt;
    private WalPosition known;

    /** Starts the chain with its first segment, whose file is already durable. */
    WalSegmentChain(
            FileStore files,
            Path directory,
            WalSegmentPreallocator preparer,
            PreparedWalSegment first,
            WalOptions options,
            List<LiveWalSegment> older)
            throws IOException {
        this.files = files;
        this.directory = directory;
        this.identity = files.identity(directory);
        this.options = options;
        this.writeWait = new DiskStallTimer(directory, "a write");
        this.syncWait = new DiskStallTimer(directory, "an fsync");
        live.addAll(older);
        for (LiveWalSegment each : older) {
            try (FileHandle file = files.openForReading(WalSegmentNames.path(directory, each.number()))) {
                ends.put(each.number(), file.size());
            }
        }
        this.current = first;
        this.writing = first.file();
        this.offset = WalSegmentHeader.BYTES;
        // Recovery has synced everything before.
        this.known = new WalPosition(first.header().number(), offset);
        this.written = known;
        this.marked = known;
        this.watermark = new WalWatermark(files, directory);
        this.next = new NextWalSegment(preparer, () -> stopping);
        next.prepare(first.header().number() + 1);
    }

    /** Writes the start record, which contains the sequences at the start of the current segment. */
    void start(long time, long[] sequences) throws IOException {
        synchronized (this) {
            live.add(new LiveWalSegment(current.header().number(), ShardSequenceVector.of(sequences)));
        }
        writeControl(WalRecordFormat.START, time, known(), sequences);
        firstRecordEnd = offset;
    }

    int salt() {
        return current.header().salt();
    }

    /** The offset for the next record in the current segment's file. */
    long offset() {
        return offset;
    }

    /** Whether this many bytes fit into the current segment; a single record always does, whatever its size. */
    boolean fits(long pending, long length) {
        return offset + pending + length <= current.bytes() - END_BYTES || (offset == firstRecordEnd && pending == 0);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the writer updates it.
    void write(long address, long length) throws IOException {
        while (!tryWrite(address, length)) {
            capacity = LogCapacity.NONE;
            LockSupport.parkNanos(RETRY_NANOS);
        }
        offset += length;
        bytes += length;
        synchronized (this) {
            written = new WalPosition(current.header().number(), offset);
            writtenSalt = salt();
        }
    }

    /**
     * Writes data; false if there was no disk space. This can happen only for a record larger than a segment, or on
     * file systems that cannot reserve space. The data that was not written stays in memory and waits.
     */
    private boolean tryWrite(long address, long length) throws IOException {
        writeWait.begin();
        try {
            current.file().write(offset, address, length);
            return true;
        } catch (IOException e) {
            if (stopping || !FileErrors.isFull(e)) {
                throw e;
            }
            return false;
        } finally {
            writeWait.end();
        }
    }

    /** For how long the present write or sync has been waiting. */
    long diskWaitNanos() {
        return Math.max(writeWait.nanos(), syncWait.nanos());
    }

    /** Checks the disk space; returns how many bytes may be waiting to be written. */
    long checkCapacity() {
        boolean lacking = next.lacksSpace();
        long left = current.bytes() - offset;
        LogCapacity now = LogCapacity.ENOUGH;
        // Writes in progress can need the margin. Removals are small, so a small segment gives them most of it.
        long margin = 2 * options.reserveBytes();
        if (lacking && left <= Math.min(margin, current.bytes() / PARTS_OF_SEGMENT)) {
            now = LogCapacity.NONE;
        } else if (lacking && left <= Math.max(margin, current.bytes() / 2)) {
            now = LogCapacity.REMOVALS_ONLY;
        }
        if (now != capacity) {
            LOG.warn("{}: {}", directory, now.describe());
            capacity = now;
        }
        boolean small = lacking || current.bytes() < options.segmentBytes();
        // Minus the ends of segments, into which the next record may not fit.
        return small && now != LogCapacity.NONE
                ? left + next.bytes() - 2L * (options.inlineBytesMax() + END_BYTES)
                : Long.MAX_VALUE;
    }

    /** The available disk space. */
    LogCapacity capacity() {
        return capacity;
    }

    /** Whether there is space for a record of this size, as far as this is known without reserving it. */
    boolean hasCapacityFor(long length) {
        try {
            return files.freeBytes(directory) > length + options.reserveBytes();
        } catch (IOException e) {
            LOG.debug("the free space of {} is not known", directory, e);
            return true;
        }
    }

    /** The log is being closed, so it no longer waits for disk space. */
    void stopWaiting() {
        stopping = true;
    }

    /** Whether {@link #roll} would not wait for disk space, and leave capacity unused meanwhile. */
    boolean canRollEarly() {
        return capacity == LogCapacity.ENOUGH && next.awaitAttempt();
    }

    /** Continues in the next segment. The previous one still has to be synced. */
    void roll(long time, long[] sequences) throws IOException {
        PreparedWalSegment following = next.take(() -> capacity = LogCapacity.NONE);
        synchronized (this) {
            retired.add(writing);
            ends.put(current.header().number(), offset);
            // The position is not advanced until the start is written, because a segment without a start is not in use.
            writing = following.file();
        }
        current = following;
        offset = WalSegmentHeader.BYTES;
        next.prepare(following.header().number() + 1);
        start(time, sequences);
    }

    /** Writes which part is known to be synced, unless that was already written. */
    void mark(long time) throws IOException {
        WalPosition synced = known();
        boolean fits = offset + END_BYTES <= current.bytes() || offset > current.bytes();
        // If there is no capacity for it, the start of the next segment contains it.
        if (fits && synced.isAfter(marked)) {
            writeControl(WalRecordFormat.MARK, time, synced, new long[0]);
            marked = synced;
        }
    }

    /** Writes the end record. */
    void end(long time, long[] sequences) throws IOException {
        if (written().isAfter(known())) {
            // The end record states that everything before it is durable, and a mark may have followed the last sync.
            sync();
        }
        WalPosition here = new WalPosition(current.header().number(), offset);
        writeControl(WalRecordFormat.CLOSE, time, here, sequences);
        current.file().setSize(offset);
        try {
            current.file().sync();
        } catch (IOException e) {
            // The next start must not find an end record that may not be on the disk.
            current.file().setSize(here.offset());
            throw e;
        }
    }

    private void writeControl(byte type, long time, WalPosition synced, long[] sequences) throws IOException {
        long record = control.address();
        int length = WalRecordFormat.putControl(record, type, time, synced, sequences);
        WalRecordFormat.seal(control.checksum(), record, length, salt(), offset);
        write(record, length);
    }

    /** Makes everything durable that was written before the call. */
    void sync() throws IOException {
        List<FileHandle> full;
        FileHandle last;
        WalPosition position;
        int salt;
        synchronized (this) {
            full = List.copyOf(retired);
            last = writing;
            position = written;
            salt = writtenSalt;
        }
        syncWait.begin();
        try {
            for (FileHandle file : full) {
                file.sync();
            }
            last.sync();
        } finally {
            syncWait.end();
        }
        ensureInPlace(position.segment());
        watermark.write(position, salt);
        synchronized (this) {
            retired.removeAll(full);
            known = position;
        }
        for (FileHandle file : full) {
            file.close();
        }
    }

    /** Fails if a start would not find the current segment. */
    void ensureInPlace() throws IOException {
        ensureInPlace(written().segment());
    }

    private void ensureInPlace(long segment) throws IOException {
        if (!isInPlace() || !files.exists(path(segment))) {
            throw new IOException(directory.toAbsolutePath()
                    + " was deleted, moved or replaced while the server was running; further writes would be lost");
        }
    }

    private boolean isInPlace() throws IOException {
        try {
            return files.identity(directory).equals(identity);
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** The number of bytes written. */
    long bytes() {
        return bytes;
    }

    synchronized boolean hasRetired() {
        return !retired.isEmpty();
    }

    synchronized WalPosition known() {
        return known;
    }

    synchronized WalPosition written() {
        return written;
    }

    /** Opens a segment for reading. If it is still being written, the reader must be told how far it may read. */
    WalSegmentReader read(long number) throws IOException {
        if (!files.exists(path(number))) {
            throw new CorruptDataException(path(number), 0, "the segment is missing");
        }
        return new WalSegmentReader(files, directory, number);
    }

    Path path(long number) {
        return WalSegmentNames.path(directory, number);
    }

    synchronized long firstSegment() {
        return live.getFirst().number();
    }

    /** The chain contains everything after these sequences. */
    synchronized ShardSequenceVector oldest() {
        return live.getFirst().start();
    }

    /** The last segment in use that starts at or before these sequences; none if later operations were deleted. */
    synchronized @Nullable LiveWalSegment segmentAt(ShardSequenceVector sequences) {
        LiveWalSegment found = null;
        for (LiveWalSegment segment : live) {
            if (!segment.start().isWithin(sequences)) {
                return found;
            }
            found = segment;
        }
        return found;
    }

    /** The numbers of the segments that contain everything after these sequences, ascending. */
    synchronized List<Long> segmentsFrom(ShardSequenceVector sequences) {
        int first = 0;
        while (first + 1 < live.size() && live.get(first + 1).start().isWithin(sequences)) {
            first++;
        }
        return live.subList(first, live.size()).stream()
                .map(LiveWalSegment::number)
                .toList();
    }

    /** The size of the log after a position. */
    synchronized long bytesAfter(WalPosition position) {
        long after = written.offset() - position.offset();
        for (LiveWalSegment each : live) {
            if (each.number() >= position.segment() && each.number() < written.segment()) {
                after += ends.getOrDefault(each.number(), 0L);
            }
        }
        return Math.max(0, after);
    }

    /** Deletes the segments before {@code kept} that contain only operations up to these sequences. */
    int trim(ShardSequenceVector sequences, long kept) throws IOException {
        long needed = Math.min(kept, segmentsFrom(sequences).getFirst());
        // The start of a later segment is not durable, so a power cut could leave no log at all.
        needed = Math.min(needed, known().segment());
        int deleted = 0;
        while (true) {
            LiveWalSegment oldest;
            synchronized (this) {
                oldest = live.getFirst();
                if (oldest.number() >= needed) {
                    return deleted;
                }
                // Removed first, so that a reader that does not find the file can determine the reason.
                live.removeFirst();
                ends.remove(oldest.number());
            }
            delete(oldest);
            deleted++;
        }
    }

    /** One at a time, so that neither a power cut nor a failure can leave a gap in the middle. */
    private void delete(LiveWalSegment oldest) throws IOException {
        Path path = path(oldest.number());
        try {
            if (files.exists(path)) {
                files.delete(path);
            }
            files.syncDirectory(directory);
        } catch (IOException e) {
            synchronized (this) {
                live.addFirst(oldest);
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
                for (FileHandle file : retired) {
                    file.close();
                }
                retired.clear();
                writing.close();
            }
            control.close();
        }
    }

    private void discardPrepared() throws IOException {
        PreparedWalSegment unused = next.abandon();
        if (unused != null) {
            unused.file().close();
            if (isInPlace()) {
                files.delete(WalSegmentNames.path(directory, unused.header().number()));
                files.syncDirectory(directory);
            }
        }
    }
}
