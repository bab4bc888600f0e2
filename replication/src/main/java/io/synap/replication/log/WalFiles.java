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

/** The stored log as a whole: which part to read, where to truncate it, how to continue it. Thread-safe, no state. */
public final class WalFiles {
    private WalFiles() {}

    /**
     * The starts of all segments in a directory that can be read without a scan. Unused segments and those with an
     * invalid start are left out.
     */
    public static List<LiveWalSegment> starts(FileStore files, Path directory) throws IOException {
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
     * The number of the first segment that is needed to have everything after these sequences, -1 if the log does not
     * contain it.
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

    /** The history of a segment. */
    public static ReplicationHistoryId historyOf(FileStore files, Path directory, long number) throws IOException {
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            return reader.header().history();
        }
    }

    /**
     * Truncates the log at a position, durably. Later segments are deleted in reverse order, so that a crash in between
     * only leaves a shorter log.
     */
    public static void cut(FileStore files, Path directory, WalPosition end) throws IOException {
        List<Long> numbers = new ArrayList<>(WalSegmentNames.list(files, directory));
        Collections.reverse(numbers);
        for (long number : numbers) {
            if (number > end.segment()) {
                files.delete(WalSegmentNames.path(directory, number));
                files.syncDirectory(directory);
            }
        }
        truncate(files, directory, end);
    }

    /** Removes everything after the position in its segment, and makes the part before it durable. */
    public static void truncate(FileStore files, Path directory, WalPosition end) throws IOException {
        Path path = WalSegmentNames.path(directory, end.segment());
        if (files.exists(path)) {
            try (FileHandle file = files.open(path)) {
                file.setSize(Math.max(end.offset(), WalSegmentHeader.BYTES));
                file.sync();
            }
        }
    }

    /**
     * Makes durable what a scan has read. Data that was possibly not synced is stored again in new files. The reason:
     * after a failed fsync the system marks pages as written although they never reached the disk, so reading still
     * returns them, and another fsync of the same file proves nothing.
     */
    public static void makeDurable(FileStore files, Path directory, WalScanResult scan) throws IOException {
        if (scan.ending() instanceof WalEndState.Closed) {
            return;
        }
        for (LiveWalSegment segment : scan.segments()) {
            long number = segment.number();
            if (number >= scan.synced().segment()) {
                store(
                        files,
                        directory,
                        number,
                        number == scan.end().segment() ? scan.end().offset() : Long.MAX_VALUE);
            }
        }
        files.syncDirectory(directory);
    }

    private static void store(FileStore files, Path directory, long number, long bytesMax) throws IOException {
        Path path = WalSegmentNames.path(directory, number);
        Path aside = WalSegmentNames.preparing(directory, number);
        if (files.exists(aside)) {
            files.delete(aside);
        }
        try {
            long bytes = FileCopy.copy(files, path, aside, bytesMax);
            verify(files, aside, number, bytes);
            files.rename(aside, path);
        } catch (IOException e) {
            if (!FileErrors.isFull(e)) {
                throw e;
            }
            // Not ideal, because these may be the blocks that failed. But a full disk must not prevent a start.
            files.delete(aside);
            FileCopy.rewrite(files, path, bytesMax);
        }
    }

    /** The system may have dropped its pages since the scan; then the copy contains what the disk has. */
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

    /** Deletes files of segments that were not finished. */
    public static void sweep(FileStore files, Path directory) throws IOException {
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
            long number,
            List<LiveWalSegment> older,
            ShardSequenceVector sequences,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        WalSegmentPreallocator preparer = new WalSegmentPreallocator(
                files,
                directory,
                history,
                options.segmentBytes(),
                options.fsync() == FsyncPolicy.ALWAYS,
                random,
                options.stepped()
                        ? Runnable::run
                        : task -> Thread.ofPlatform().name("synap-log-prepare").start(task));
        PreparedWalSegment first = preparer.prepareNow(number);
        WalSegmentChain chain = new WalSegmentChain(files, directory, preparer, first, options, older);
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
