package io.synap.replication.log;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.WalSegmentNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stored log once: verifies every record and emits its operations, up to the end of the log or the first
 * error. Confined to one thread; writes nothing.
 */
public final class WalScanner {
    private final FileStore files;
    private final Path directory;
    private final WalRecordVisitor visitor;

    private final List<LiveWalSegment> segments = new ArrayList<>();
    private final Set<ReplicationHistoryId> histories = new LinkedHashSet<>();
    private long[] sequences = new long[HashSlots.SHARDS];
    private WalPosition known = WalPosition.START;
    private WalPosition end = WalPosition.START;
    private boolean closed;
    private long operations;

    public WalScanner(FileStore files, Path directory, WalRecordVisitor visitor) {
        this.files = files;
        this.directory = directory;
        this.visitor = visitor;
    }

    /** Scans segments; their numbers must be ascending. */
    public WalScanResult scan(List<Long> numbers) throws IOException {
        WalEndState ending = null;
        for (int i = 0; i < numbers.size() && ending == null; i++) {
            long number = numbers.get(i);
            if (i > 0 && number != numbers.get(i - 1) + 1) {
                ending = missing(numbers.get(i - 1) + 1, numbers.subList(i, numbers.size()));
            } else {
                ending = scanSegment(number, numbers.subList(i + 1, numbers.size()));
            }
        }
        if (ending == null) {
            ending = end();
        }
        if (!(ending instanceof WalEndState.Broken)
                && WalWatermark.read(files, directory).isAfter(end)) {
            ending = shortened(ending);
        }
        return new WalScanResult(
                List.copyOf(segments),
                known,
                end,
                ShardSequenceVector.of(sequences),
                operations,
                List.copyOf(histories),
                ending);
    }

    private WalEndState end() {
        if (segments.isEmpty()) {
            return new WalEndState.Empty();
        }
        return closed ? new WalEndState.Closed() : new WalEndState.Unclosed();
    }

    /** The log ends before a position that was synced. */
    private WalEndState shortened(WalEndState ending) {
        return ending instanceof WalEndState.Torn torn
                ? new WalEndState.Broken(torn.damage())
                : new WalCorruptionScanner(files, directory, known, sequences)
                        .broken(WalSegmentNames.path(directory, end.segment()), end, "the end of the log is missing");
    }

    private WalEndState missing(long number, List<Long> behind) throws IOException {
        WalCorruptionScanner survey = new WalCorruptionScanner(files, directory, known, sequences);
        survey.surveySegments(behind);
        return survey.broken(
                WalSegmentNames.path(directory, number), new WalPosition(number, 0), "the segment is missing");
    }

    /** Returns how the log ends if it ends in this segment. */
    private @Nullable WalEndState scanSegment(long number, List<Long> behind) throws IOException {
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            WalSegmentReader.Outcome outcome = reader.next();
            if (outcome == WalSegmentReader.Outcome.END) {
                // This segment was prepared but never used.
                return null;
            }
            histories.add(reader.header().history());
            @Nullable WalEndState wrong = null;
            boolean first = true;
            while (wrong == null && outcome == WalSegmentReader.Outcome.RECORD) {
                wrong = first ? begin(reader, behind) : take(reader, behind);
                first = false;
                if (wrong == null) {
                    end = new WalPosition(number, reader.offset() + reader.length());
                    outcome = reader.next();
                }
            }
            return wrong == null && outcome == WalSegmentReader.Outcome.INVALID ? invalid(reader, behind) : wrong;
        } catch (CorruptDataException e) {
            WalCorruptionScanner survey = new WalCorruptionScanner(files, directory, known, sequences);
            survey.surveySegments(behind);
            return survey.broken(e.file(), new WalPosition(number, 0), e.what());
        }
    }

    private WalEndState invalid(WalSegmentReader reader, List<Long> behind) throws IOException {
        WalPosition position = reader.position();
        WalCorruptionScanner survey = new WalCorruptionScanner(files, directory, known, sequences);
        survey.surveyRest(reader);
        survey.surveySegments(behind);
        return survey.verdict(reader.path(), position, "the checksum of the record does not match");
    }

    private WalEndState wrong(WalSegmentReader reader, List<Long> behind, String what) throws IOException {
        WalPosition position = reader.position();
        WalCorruptionScanner survey = new WalCorruptionScanner(files, directory, known, sequences);
        survey.surveyRest(reader);
        survey.surveySegments(behind);
        return survey.broken(reader.path(), position, what);
    }

    /** Checks the first record of a segment: it must continue the previous segment. */
    private @Nullable WalEndState begin(WalSegmentReader reader, List<Long> behind) throws IOException {
        long record = reader.record();
        if (WalRecordFormat.type(record) != WalRecordFormat.START) {
            return wrong(reader, behind, "the first record of the segment is not a start record");
        }
        WalPosition synced = WalRecordFormat.synced(record);
        long[] start = WalRecordFormat.sequences(record);
        if (!segments.isEmpty() && !Arrays.equals(start, sequences)) {
            return gap(reader, behind, start, synced);
        }
        know(synced);
        sequences = start;
        closed = false;
        segments.add(new LiveWalSegment(reader.header().number(), ShardSequenceVector.of(start)));
        return null;
    }

    /** Operations between two segments are missing. They were lost in a crash, or files were deleted. */
    private WalEndState gap(WalSegmentReader reader, List<Long> behind, long[] start, WalPosition synced)
            throws IOException {
        WalCorruptionScanner survey =
                new WalCorruptionScanner(files, directory, synced.isAfter(known) ? synced : known, sequences);
        survey.surveyRest(reader);
        survey.surveySegments(behind);
        String what = "operations between this segment and the next one are missing";
        Path file = WalSegmentNames.path(directory, end.segment());
        return ShardSequenceVector.of(sequences).isWithin(ShardSequenceVector.of(start))
                ? survey.verdict(file, end, what)
                : survey.broken(file, end, "the next segment does not follow");
    }

    private @Nullable WalEndState take(WalSegmentReader reader, List<Long> behind) throws IOException {
        long record = reader.record();
        if (closed) {
            return wrong(reader, behind, "a record follows the end of the log");
        }
        String what = switch (WalRecordFormat.type(record)) {
            case WalRecordFormat.OPERATIONS -> takeOperations(record, reader.length());
            case WalRecordFormat.CLOSE -> takeClose(record);
            case WalRecordFormat.MARK -> takeMark(record);
            default -> "the segment has a second start record";
        };
        return what == null ? null : wrong(reader, behind, what);
    }

    private @Nullable String takeMark(long record) {
        know(WalRecordFormat.synced(record));
        return null;
    }

    private @Nullable String takeClose(long record) {
        know(WalRecordFormat.synced(record));
        closed = Arrays.equals(WalRecordFormat.sequences(record), sequences);
        return closed ? null : "the end of the log has different sequences";
    }

    private void know(WalPosition synced) {
        known = synced.isAfter(known) ? synced : known;
    }

    /** Checks all parts before the first one is emitted; returns the error, if any. */
    private @Nullable String takeOperations(long record, long length) {
        int count = WalRecordFormat.partCount(record);
        if (!isWellFormed(record, length, count)) {
            return "the record is valid, but its operations are malformed";
        }
        long time = WalRecordFormat.time(record);
        long at = record + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            long part = RawMemory.getLong(at);
            int shard = WalRecordFormat.shard(part);
            long sequence = WalRecordFormat.sequence(part);
            long operation = at + WalRecordFormat.PART_BYTES;
            if (sequence != EncodedOperation.sequenceAfter(sequences[shard], operation)) {
                return "shard %d goes from sequence %d to %d".formatted(shard, sequences[shard], sequence);
            }
            try {
                visitor.operation(shard, sequence, time, operation);
            } catch (IllegalStateException e) {
                return "shard %d, sequence %d: %s".formatted(shard, sequence, e.getMessage());
            }
            sequences[shard] = sequence;
            operations++;
            at = operation + EncodedOperation.length(operation);
        }
        return null;
    }

    /** Whether a record with a valid checksum contains exactly this many well-formed operations. */
    static boolean isWellFormed(long record, long length, int count) {
        long at = record + WalRecordFormat.HEADER_BYTES;
        long end = record + length;
        for (int i = 0; i < count; i++) {
            long operation = at + WalRecordFormat.PART_BYTES;
            if (end - operation < EncodedOperation.HEADER_BYTES || EncodedOperation.valueLength(operation) < 0) {
                return false;
            }
            long bytes = EncodedOperation.prefixLength(EncodedOperation.flags(operation))
                    + (long) EncodedOperation.keyLength(operation)
                    + EncodedOperation.valueLength(operation);
            if (bytes > end - operation
                    || WalRecordFormat.shard(RawMemory.getLong(at)) >= HashSlots.SHARDS
                    || !EncodedOperation.isWellFormed(operation, bytes)) {
                return false;
            }
            at = operation + bytes;
        }
        return count > 0 && end - at < 8;
    }
}
