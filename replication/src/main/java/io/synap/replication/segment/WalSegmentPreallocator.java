package io.synap.replication.segment;

import io.synap.protocol.memory.MallocAllocator;
import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistoryId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * Creates the segment files of the write-ahead log, and reserves their disk space, before they are needed. Thread-safe.
 */
public final class WalSegmentPreallocator {
    /**
     * The size of each write that zero-fills a segment. It is small, because Linux caches a file in folios of the size
     * of its writes, and each later write and fsync examines all blocks of a folio.
     */
    public static final int FILL_BYTES = 16 << 10;

    /** On a small disk, a segment uses at most a quarter of the free space, so that snapshots have space too. */
    private static final int FREE_SPACE_DIVISOR = 4;

    private static final long SEGMENT_BYTES_MIN = 4 << 20;
    /**
     * The minimum size of the first segment. A server must be able to start on a nearly full disk, so that data can be
     * deleted.
     */
    private static final long FIRST_SEGMENT_BYTES_MIN = 64 << 10;

    private final FileStore files;
    private final Path directory;
    private final ReplicationHistoryId history;
    private final long segmentBytes;
    private final boolean syncsBeforeReply;
    private final RandomGenerator random;
    private final Executor executor;
    private volatile long firstNumber;
    private volatile boolean isFillCancelled;

    /**
     * Creates a preallocator.
     *
     * @param syncsBeforeReply whether every write waits for its fsync. All blocks of a segment are then written in
     *     advance, so that a later fsync writes only data and no file system metadata
     */
    public WalSegmentPreallocator(
            FileStore files,
            Path directory,
            ReplicationHistoryId history,
            long segmentBytes,
            boolean syncsBeforeReply,
            RandomGenerator random,
            Executor executor) {
        this.files = files;
        this.directory = directory;
        this.history = history;
        this.segmentBytes = segmentBytes;
        this.syncsBeforeReply = syncsBeforeReply;
        this.random = random;
        this.executor = executor;
    }

    CompletableFuture<PreparedWalSegment> prepare(long number) {
        int salt = random.nextInt();
        long bytesMax = bytesMax(number);
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return prepareNow(number, salt, SEGMENT_BYTES_MIN, bytesMax);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                executor);
    }

    /** Synchronously prepares the first segment after startup. */
    public PreparedWalSegment prepareNow(long number) throws IOException {
        firstNumber = number;
        return prepareNow(number, random.nextInt(), FIRST_SEGMENT_BYTES_MIN, bytesMax(number));
    }

    /** Zero-filled segments begin small and double, so that neither the start nor its first writes wait for a long fill. */
    private long bytesMax(long number) {
        long doublings = Math.min(number - firstNumber, Integer.SIZE);
        return syncsBeforeReply ? Math.min(SEGMENT_BYTES_MIN << doublings, segmentBytes) : segmentBytes;
    }

    /** Ends the zero fill of the segment in preparation early, because the log is being closed. */
    void cancelFill() {
        isFillCancelled = true;
    }

    /**
     * Creates a segment under a temporary name and then renames it, so that a file with a segment's name always has a
     * header.
     */
    private PreparedWalSegment prepareNow(long number, int salt, long bytesMin, long bytesMax) throws IOException {
        Path path = WalSegmentNames.path(directory, number);
        Path temporary = WalSegmentNames.temporaryPath(directory, number);
        if (files.exists(path)) {
            throw new IOException(path + " already exists; is another server writing here?");
        }
        if (files.exists(temporary)) {
            files.delete(temporary);
        }
        FileHandle file = files.create(temporary);
        Path created = temporary;
        try {
            WalSegmentHeader header = new WalSegmentHeader(number, history, salt, syncsBeforeReply);
            long bytes = allocate(file, Math.min(bytesMin, bytesMax), bytesMax);
            header.write(file);
            if (syncsBeforeReply) {
                fill(file, bytes);
            }
            file.sync();
            files.rename(temporary, path);
            created = path;
            files.syncDirectory(directory);
            return new PreparedWalSegment(header, file, bytes);
        } catch (IOException | RuntimeException e) {
            file.close();
            if (files.exists(created)) {
                // Frees the space on a full disk, and the name for the next attempt.
                files.delete(created);
            }
            throw e;
        }
    }

    /** Reserves space for the segment, less if the disk or the quota does not have enough; returns the size. */
    private long allocate(FileHandle file, long bytesMin, long bytesMax) throws IOException {
        // "& -8" rounds a size down to a multiple of 8 bytes.
        long diskShareBytes = Math.max(SEGMENT_BYTES_MIN, files.freeBytes(directory) / FREE_SPACE_DIVISOR & -8);
        long bytes = Math.min(diskShareBytes, bytesMax);
        while (true) {
            try {
                file.allocate(bytes);
                return bytes;
            } catch (IOException e) {
                if (!FileErrors.isFull(e) || bytes == bytesMin) {
                    throw e;
                }
                bytes = Math.max(bytesMin, bytes / 2 & -8);
            }
        }
    }

    private void fill(FileHandle file, long bytes) throws IOException {
        long zeros = MallocAllocator.allocate(FILL_BYTES);
        try {
            long position = WalSegmentHeader.BYTES;
            while (position < bytes && !isFillCancelled) {
                long length = Math.min(FILL_BYTES, bytes - position);
                file.write(position, zeros, length);
                position += length;
            }
        } finally {
            MallocAllocator.free(zeros);
        }
    }
}
