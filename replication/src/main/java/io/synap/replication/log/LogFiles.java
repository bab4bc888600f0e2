package io.synap.replication.log;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.StoredFile;
import io.synap.replication.history.HistoryId;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.segment.LiveSegment;
import io.synap.replication.segment.PreparedSegment;
import io.synap.replication.segment.SegmentHeader;
import io.synap.replication.segment.SegmentNames;
import io.synap.replication.segment.SegmentPreparer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** The stored log as a whole: which part to read, where to truncate it, how to continue it. Thread-safe, no state. */
public final class LogFiles {
    private LogFiles() {}

    /**
     * The starts of all segments in a directory that can be read without a scan. Unused segments and those with an
     * invalid start are left out.
     */
    public static List<LiveSegment> starts(FileStore files, Path directory) throws IOException {
        List<LiveSegment> starts = new ArrayList<>();
        for (long number : SegmentNames.list(files, directory)) {
            try (SegmentReader reader = new SegmentReader(files, directory, number)) {
                if (reader.next() == SegmentReader.Outcome.RECORD
                        && RecordFormat.type(reader.record()) == RecordFormat.START) {
                    long[] start = RecordFormat.sequences(reader.record());
                    starts.add(new LiveSegment(number, SequenceVector.of(start)));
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
    public static long firstNeeded(List<LiveSegment> starts, SequenceVector sequences) {
        long first = -1;
        for (LiveSegment segment : starts) {
            if (segment.start().isWithin(sequences)) {
                first = segment.number();
            }
        }
        return first;
    }

    /** The total size of the segment files. */
    public static long bytes(FileStore files, Path directory, List<LiveSegment> segments) throws IOException {
        long bytes = 0;
        for (LiveSegment segment : segments) {
            try (StoredFile file = files.openForReading(SegmentNames.path(directory, segment.number()))) {
                bytes += file.size();
            }
        }
        return bytes;
    }

    /** The history of a segment. */
    public static HistoryId historyOf(FileStore files, Path directory, long number) throws IOException {
        try (SegmentReader reader = new SegmentReader(files, directory, number)) {
            return reader.header().history();
        }
    }

    /**
     * Truncates the log at a position, durably. Later segments are deleted in reverse order, so that a crash in between
     * only leaves a shorter log.
     */
    public static void cut(FileStore files, Path directory, LogPosition end) throws IOException {
        List<Long> numbers = new ArrayList<>(SegmentNames.list(files, directory));
        Collections.reverse(numbers);
        for (long number : numbers) {
            if (number > end.segment()) {
                files.delete(SegmentNames.path(directory, number));
                files.syncDirectory(directory);
            }
        }
        truncate(files, directory, end);
    }

    /** Removes everything after the position in its segment, and makes the part before it durable. */
    public static void truncate(FileStore files, Path directory, LogPosition end) throws IOException {
        Path path = SegmentNames.path(directory, end.segment());
        if (files.exists(path)) {
            try (StoredFile file = files.open(path)) {
                file.setSize(Math.max(end.offset(), SegmentHeader.BYTES));
                file.sync();
            }
        }
    }

    /**
     * Makes durable what a scan has read. Data that was possibly not synced is stored again in new files. The reason:
     * after a failed fsync the system marks pages as written although they never reached the disk, so reading still
     * returns them, and another fsync of the same file proves nothing.
     */
    public static void makeDurable(FileStore files, Path directory, LogScanResult scan) throws IOException {
        if (scan.ending() instanceof LogEnding.Closed) {
            return;
        }
        for (LiveSegment segment : scan.segments()) {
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
        Path path = SegmentNames.path(directory, number);
        Path aside = SegmentNames.preparing(directory, number);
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
        try (SegmentReader reader = new SegmentReader(files, number, copy)) {
            SegmentReader.Outcome outcome = reader.next();
            while (outcome == SegmentReader.Outcome.RECORD) {
                outcome = reader.next();
            }
            if (outcome != SegmentReader.Outcome.END) {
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
            LogOptions options,
            HistoryId history,
            long number,
            List<LiveSegment> older,
            SequenceVector sequences,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        SegmentPreparer preparer = new SegmentPreparer(
                files,
                directory,
                history,
                options.segmentBytes(),
                options.fsync() == FsyncPolicy.ALWAYS,
                random,
                options.stepped()
                        ? Runnable::run
                        : task -> Thread.ofPlatform().name("synap-log-prepare").start(task));
        PreparedSegment first = preparer.prepareNow(number);
        SegmentChain chain = new SegmentChain(files, directory, preparer, first, options, older);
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
