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

/** Creates segment files before they are needed. Thread-safe. */
public final class WalSegmentPreallocator {
    /** Linux caches a file in folios of the size of its writes, and each later write and fsync examines all blocks of a folio. */
    private static final long FILL_BYTES = 16 << 10;

    /** On a small disk, a segment uses at most this fraction, so that snapshots have space too. */
    private static final int PARTS_OF_DISK = 4;

    private static final long SMALLEST_BYTES = 4 << 20;
    /**
     * The minimum size of the first segment. A server must be able to start on a nearly full disk, so that data can be
     * deleted.
     */
    private static final long SMALLEST_FIRST_BYTES = 64 << 10;

    private final FileStore files;
    private final Path directory;
    private final ReplicationHistoryId history;
    private final long segmentBytes;
    private final boolean filled;
    private final RandomGenerator random;
    private final Executor executor;

    /**
     * @param filled whether all blocks of a segment are written at once. Then a later fsync writes only the new data
     * and no metadata of the file system, which is an advantage if every write waits for its fsync.
     */
    public WalSegmentPreallocator(
            FileStore files,
            Path directory,
            ReplicationHistoryId history,
            long segmentBytes,
            boolean filled,
            RandomGenerator random,
            Executor executor) {
        this.files = files;
        this.directory = directory;
        this.history = history;
        this.segmentBytes = segmentBytes;
        this.filled = filled;
        this.random = random;
        this.executor = executor;
    }

    CompletableFuture<PreparedWalSegment> prepare(long number) {
        int salt = random.nextInt();
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return prepareNow(number, salt, SMALLEST_BYTES);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                executor);
    }

    /** Prepares the first segment of a run, which is needed at once. */
    public PreparedWalSegment prepareNow(long number) throws IOException {
        return prepareNow(number, random.nextInt(), SMALLEST_FIRST_BYTES);
    }

    /** The content is written before the file gets its name, so a file with a segment's name always has a header. */
    private PreparedWalSegment prepareNow(long number, int salt, long bytesMin) throws IOException {
        Path path = WalSegmentNames.path(directory, number);
        Path aside = WalSegmentNames.preparing(directory, number);
        if (files.exists(path)) {
            throw new IOException(path + " already exists; is another server writing here?");
        }
        if (files.exists(aside)) {
            files.delete(aside);
        }
        FileHandle file = files.create(aside);
        Path created = aside;
        try {
            WalSegmentHeader header = new WalSegmentHeader(number, history, salt);
            long bytes = allocate(file, Math.min(bytesMin, segmentBytes));
            header.write(file);
            if (filled) {
                fill(file, bytes);
            }
            file.sync();
            files.rename(aside, path);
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
    private long allocate(FileHandle file, long least) throws IOException {
        long part = Math.max(SMALLEST_BYTES, files.freeBytes(directory) / PARTS_OF_DISK & -8);
        long bytes = Math.min(part, segmentBytes);
        while (true) {
            try {
                file.allocate(bytes);
                return bytes;
            } catch (IOException e) {
                if (!FileErrors.isFull(e) || bytes == least) {
                    throw e;
                }
                bytes = Math.max(least, bytes / 2 & -8);
            }
        }
    }

    private static void fill(FileHandle file, long bytes) throws IOException {
        long zeros = MallocAllocator.allocate(FILL_BYTES);
        try {
            long position = WalSegmentHeader.BYTES;
            while (position < bytes) {
                long length = Math.min(FILL_BYTES, bytes - position);
                file.write(position, zeros, length);
                position += length;
            }
        } finally {
            MallocAllocator.free(zeros);
        }
    }
}
