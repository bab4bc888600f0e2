package io.synap.replication.log;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.PreparedWalSegment;
import io.synap.replication.segment.WalSegmentHeader;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.segment.WalSegmentPreallocator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Operations on the segment files of the write-ahead log: finding the segments to replay, truncating the log, and
 * opening it for appends. "Sequences" are the last operation number of each shard. Thread-safe, no state.
 */
public final class WalFiles {
    private WalFiles() {}

    /**
     * Reads the start sequences of each segment from its first record. Unused segments and segments with an invalid
     * first record are left out.
     */
    public static List<LiveWalSegment> readSegmentStarts(FileStore files, Path directory) throws IOException {
        List<LiveWalSegment> starts = new ArrayList<>();
        for (long number : WalSegmentNames.list(files, directory)) {
            try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
                if (reader.next() == WalSegmentReader.Outcome.RECORD
                        && WalRecordFormat.type(reader.record()) == WalRecordFormat.START) {
                    long[] start = WalRecordFormat.sequences(reader.record());
                    starts.add(new LiveWalSegment(number, ShardSequenceVector.of(start)));
                }
            } catch (CorruptDataException ignored) {
                // The scan reports this if it reaches the segment.
            }
        }
        return starts;
    }

    /**
     * Returns the number of the segment at which a replay after these sequences must start; -1 if the log no longer
     * reaches back that far.
     */
    public static long firstNeeded(List<LiveWalSegment> starts, ShardSequenceVector sequences) {
        long first = -1;
        for (LiveWalSegment segment : starts) {
            if (segment.start().isWithin(sequences)) {
                first = segment.number();
            }
        }
        return first;
    }

    /** The total size of the segment files. */
    public static long bytes(FileStore files, Path directory, List<LiveWalSegment> segments) throws IOException {
        long bytes = 0;
        for (LiveWalSegment segment : segments) {
            try (FileHandle file = files.openForReading(WalSegmentNames.path(directory, segment.number()))) {
                bytes += file.size();
            }
        }
        return bytes;
    }

    /** Returns the replication history (comparable to a Redis replication ID) in which a segment was written. */
    public static ReplicationHistoryId historyOf(FileStore files, Path directory, long number) throws IOException {
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            return reader.header().history();
        }
    }

    /** Returns whether the server that wrote a segment showed only synced data to its clients. */
    public static boolean syncedBeforeReplies(FileStore files, Path directory, long number) throws IOException {
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            return reader.header().syncsBeforeReply();
        }
    }

    /**
     * Truncates the log at a position, durably. Later segments are deleted in reverse order, so that a crash in between
     * only leaves a shorter log.
     */
    public static void truncateLog(FileStore files, Path directory, WalPosition end) throws IOException {
        List<Long> numbers = new ArrayList<>(WalSegmentNames.list(files, directory));
        Collections.reverse(numbers);
        for (long number : numbers) {
            if (number > end.segment()) {
                files.delete(WalSegmentNames.path(directory, number));
                files.syncDirectory(directory);
            }
        }
        truncateSegment(files, directory, end);
    }

    /** Removes everything after the position in its segment, and makes the part before it durable. */
    public static void truncateSegment(FileStore files, Path directory, WalPosition end) throws IOException {
        Path path = WalSegmentNames.path(directory, end.segment());
        if (files.exists(path)) {
            try (FileHandle file = files.open(path)) {
                file.setSize(Math.max(end.offset(), WalSegmentHeader.BYTES));
                file.sync();
            }
        }
    }

    /**
     * Makes the scanned log durable by copying the possibly unsynced segments to new files. Another fsync would prove
     * nothing: after a failed fsync, the kernel marks pages as clean although they never reached the disk, and reads
     * still return them.
     */
    public static void makeDurable(FileStore files, Path directory, WalScanResult scan) throws IOException {
        if (scan.endState() instanceof WalEndState.Closed) {
            return;
        }
        for (LiveWalSegment segment : scan.segments()) {
            long number = segment.number();
            if (number >= scan.synced().segment()) {
                rewriteSegment(
                        files,
                        directory,
                        number,
                        number == scan.end().segment() ? scan.end().offset() : Long.MAX_VALUE);
            }
        }
        files.syncDirectory(directory);
    }

    private static void rewriteSegment(FileStore files, Path directory, long number, long bytesMax) throws IOException {
        Path path = WalSegmentNames.path(directory, number);
        Path tempFile = WalSegmentNames.temporaryPath(directory, number);
        if (files.exists(tempFile)) {
            files.delete(tempFile);
        }
        try {
            long bytes = FileCopy.copy(files, path, tempFile, bytesMax);
            verify(files, tempFile, number, bytes);
            files.rename(tempFile, path);
        } catch (IOException e) {
            if (!FileErrors.isFull(e)) {
                throw e;
            }
            // Rewrite in place. This may reuse the blocks that failed, but a full disk must not prevent a start.
            files.delete(tempFile);
            FileCopy.rewrite(files, path, bytesMax);
        }
    }

    /**
     * Verifies a copied segment. The kernel may have evicted unwritten pages since the scan, in which case the copy has
     * the older content of the disk.
     */
    private static void verify(FileStore files, Path copy, long number, long bytes) throws IOException {
        try (WalSegmentReader reader = new WalSegmentReader(files, number, copy)) {
            WalSegmentReader.Outcome outcome = reader.next();
            while (outcome == WalSegmentReader.Outcome.RECORD) {
                outcome = reader.next();
            }
            if (outcome != WalSegmentReader.Outcome.END) {
                throw new CorruptDataException(
                        copy,
                        reader.offset(),
                        "%d bytes were readable before, but no longer all of them".formatted(bytes));
            }
        }
    }

    /** Deletes the temporary files of segments whose preparation was interrupted. */
    public static void deleteTempFiles(FileStore files, Path directory) throws IOException {
        for (String name : files.list(directory)) {
            if (name.endsWith(".preparing")) {
                files.delete(directory.resolve(name));
            }
        }
    }

    /**
     * Continues the log in a new segment.
     *
     * @param older the existing segments that are kept
     * @param sequences the sequences before the first new operation
     */
    public static OperationLog open(
            FileStore files,
            Path directory,
            WalOptions options,
            ReplicationHistoryId history,
            long segmentNumber,
            List<LiveWalSegment> older,
            ShardSequenceVector sequences,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        WalSegmentPreallocator preallocator = new WalSegmentPreallocator(
                files,
                directory,
                history,
                options.segmentBytes(),
                options.fsync() == FsyncPolicy.ALWAYS,
                random,
                options.stepped()
                        ? Runnable::run
                        : task -> Thread.ofPlatform().name("synap-log-prepare").start(task));
        PreparedWalSegment first = preallocator.prepareNow(segmentNumber);
        WalSegmentChain chain = new WalSegmentChain(files, directory, preallocator, first, options, older);
        try {
            OperationLog log = new OperationLog(options, chain, sequences.toArray(), clock);
            log.start();
            return log;
        } catch (IOException | RuntimeException e) {
            // This also waits for the segment in preparation, so that no thread of this log continues.
            try {
                chain.close();
            } catch (IOException second) {
                e.addSuppressed(second);
            }
            throw e;
        }
    }
}
