package io.synap.replication.log;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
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
 * Reads a stored log once: verifies every record and passes its operations to a visitor, up to the end of the log or
 * the first error. Confined to one thread; writes nothing.
 *
 * <p>Segments must have consecutive numbers. Each segment in use begins with a start record, whose sequences must equal
 * those at the end of the previous segment. Each operation must continue the sequence of its shard.
 *
 * <p>The result says how the log ends:
 *
 * <ul>
 *   <li>Empty, closed or unclosed: all records are valid.
 *   <li>Torn: the damage lies after the last position that is known to be synced, so a crash explains it.
 *   <li>Broken: synced data is damaged or missing, or a record with a valid checksum is inconsistent.
 * </ul>
 *
 * <p>The synced position comes from the control records in the log and from the {@link WalWatermark}. A
 * {@link WalCorruptionScanner} searches for control records after the damage.
 */
public final class WalScanner {
    private final FileStore files;
    private final Path directory;
    private final WalRecordVisitor visitor;

    private final List<LiveWalSegment> segments = new ArrayList<>();
    private final Set<ReplicationHistoryId> histories = new LinkedHashSet<>();

    /** The last sequence number read for each shard. */
    private long[] sequences = new long[HashSlots.SHARDS];

    private WalPosition syncedPosition = WalPosition.START;

    /** The position after the last valid record. */
    private WalPosition end = WalPosition.START;

    private boolean sawCloseRecord;
    private long operationCount;
    private long closedMillis;

    // The scan stops before the first record with operations after this time, and at this position.
    private long untilMillis = Long.MAX_VALUE;
    private WalPosition limit = new WalPosition(Long.MAX_VALUE, 0);
    private boolean hasStoppedEarly;

    public WalScanner(FileStore files, Path directory, WalRecordVisitor visitor) {
        this.files = files;
        this.directory = directory;
        this.visitor = visitor;
    }

    /** Scans segments; their numbers must be ascending. */
    public WalScanResult scan(List<Long> segmentNumbers) throws IOException {
        WalEndState endState = null;
        for (int i = 0; i < segmentNumbers.size() && endState == null; i++) {
            long number = segmentNumbers.get(i);
            if (i > 0 && number != segmentNumbers.get(i - 1) + 1) {
                endState = missingSegmentEndState(
                        segmentNumbers.get(i - 1) + 1, segmentNumbers.subList(i, segmentNumbers.size()));
            } else {
                endState = scanSegment(number, segmentNumbers.subList(i + 1, segmentNumbers.size()));
            }
        }
        if (endState == null) {
            endState = intactEndState();
        }
        if (!hasStoppedEarly
                && !(endState instanceof WalEndState.Broken)
                && WalWatermark.read(files, directory).isAfter(end)) {
            endState = truncatedEndState(endState);
        }
        return new WalScanResult(
                List.copyOf(segments),
                syncedPosition,
                end,
                ShardSequenceVector.of(sequences),
                operationCount,
                List.copyOf(histories),
                endState);
    }

    /** Scans up to the first record whose operations have a later time. Such a prefix counts as an unclosed log. */
    public WalScanResult scanUntil(List<Long> segmentNumbers, long stateMillis) throws IOException {
        untilMillis = stateMillis;
        return scan(segmentNumbers);
    }

    /** Whether {@link #scanUntil} has found a later record. */
    public boolean hasStoppedAtLaterRecord() {
        return hasStoppedEarly;
    }

    /** The wall time at which the log was closed, if the scan has ended with {@link WalEndState.Closed}. */
    public long closedMillis() {
        return closedMillis;
    }

    /**
     * Scans up to the end of an earlier scan. The log may have grown since.
     *
     * @throws IOException also if it no longer reaches that position
     */
    public void scanAgain(List<Long> segmentNumbers, WalPosition earlierEnd) throws IOException {
        limit = earlierEnd;
        WalEndState endState = scan(segmentNumbers).endState();
        if (earlierEnd.isAfter(end)) {
            throw new IOException(directory + " is damaged: "
                    + (endState instanceof WalEndState.Broken broken
                            ? broken.corruption().describe()
                            : "its log has lost its last operations"));
        }
    }

    private WalEndState intactEndState() {
        if (segments.isEmpty()) {
            return new WalEndState.Empty();
        }
        return sawCloseRecord ? new WalEndState.Closed() : new WalEndState.Unclosed();
    }

    /** Returns the end state of a log that ends before a position that was synced. */
    private WalEndState truncatedEndState(WalEndState endState) {
        return endState instanceof WalEndState.Torn torn
                ? new WalEndState.Broken(torn.damage())
                : new WalCorruptionScanner(files, directory, syncedPosition, sequences)
                        .classifyAsBroken(
                                WalSegmentNames.path(directory, end.segment()), end, "the end of the log is missing");
    }

    private WalEndState missingSegmentEndState(long number, List<Long> laterSegments) throws IOException {
        WalCorruptionScanner corruptionScanner = new WalCorruptionScanner(files, directory, syncedPosition, sequences);
        corruptionScanner.scanSegments(laterSegments);
        return corruptionScanner.classifyAsBroken(
                WalSegmentNames.path(directory, number), new WalPosition(number, 0), "the segment is missing");
    }

    /** Scans one segment. Returns the end state if the segment is damaged, otherwise null. */
    private @Nullable WalEndState scanSegment(long number, List<Long> laterSegments) throws IOException {
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            WalSegmentReader.Outcome outcome = reader.next();
            if (outcome == WalSegmentReader.Outcome.END) {
                // This segment was prepared but never used.
                return null;
            }
            histories.add(reader.header().history());
            @Nullable WalEndState failure = null;
            boolean first = true;
            while (failure == null && outcome == WalSegmentReader.Outcome.RECORD) {
                if (isAfterRequestedRange(reader)) {
                    hasStoppedEarly = true;
                    return new WalEndState.Unclosed();
                }
                failure = first ? readStartRecord(reader, laterSegments) : readRecord(reader, laterSegments);
                first = false;
                if (failure == null) {
                    end = new WalPosition(number, reader.offset() + reader.length());
                    outcome = reader.next();
                }
            }
            return failure == null && outcome == WalSegmentReader.Outcome.INVALID
                    ? checksumMismatchEndState(reader, laterSegments)
                    : failure;
        } catch (CorruptDataException e) {
            WalCorruptionScanner corruptionScanner =
                    new WalCorruptionScanner(files, directory, syncedPosition, sequences);
            corruptionScanner.scanSegments(laterSegments);
            return corruptionScanner.classifyAsBroken(e.file(), new WalPosition(number, 0), e.problem());
        }
    }

    private boolean isAfterRequestedRange(WalSegmentReader reader) throws IOException {
        long record = reader.record();
        return (WalRecordFormat.time(record) > untilMillis && WalRecordFormat.type(record) == WalRecordFormat.OPERATIONS)
                || (reader.header().number() == limit.segment() && reader.offset() >= limit.offset());
    }

    private WalEndState checksumMismatchEndState(WalSegmentReader reader, List<Long> laterSegments) throws IOException {
        WalPosition position = reader.position();
        WalCorruptionScanner corruptionScanner = new WalCorruptionScanner(files, directory, syncedPosition, sequences);
        corruptionScanner.scanRest(reader);
        corruptionScanner.scanSegments(laterSegments);
        return corruptionScanner.classify(reader.path(), position, "the checksum of the record does not match");
    }

    private WalEndState brokenEndState(WalSegmentReader reader, List<Long> laterSegments, String problem)
            throws IOException {
        WalPosition position = reader.position();
        WalCorruptionScanner corruptionScanner = new WalCorruptionScanner(files, directory, syncedPosition, sequences);
        corruptionScanner.scanRest(reader);
        corruptionScanner.scanSegments(laterSegments);
        return corruptionScanner.classifyAsBroken(reader.path(), position, problem);
    }

    /**
     * Checks that the first record of a segment continues the previous segment. Returns the end state if it does not,
     * otherwise null.
     */
    private @Nullable WalEndState readStartRecord(WalSegmentReader reader, List<Long> laterSegments)
            throws IOException {
        long recordAddress = reader.record();
        if (WalRecordFormat.type(recordAddress) != WalRecordFormat.START) {
            return brokenEndState(reader, laterSegments, "the first record of the segment is not a start record");
        }
        WalPosition synced = WalRecordFormat.synced(recordAddress);
        long[] startSequences = WalRecordFormat.sequences(recordAddress);
        if (!segments.isEmpty() && !Arrays.equals(startSequences, sequences)) {
            return gapEndState(reader, laterSegments, startSequences, synced);
        }
        advanceSyncedPosition(synced);
        sequences = startSequences;
        sawCloseRecord = false;
        segments.add(new LiveWalSegment(reader.header().number(), ShardSequenceVector.of(startSequences)));
        return null;
    }

    /**
     * Returns the end state of a log that lacks operations between two segments. They were lost in a crash, or files
     * were deleted.
     */
    private WalEndState gapEndState(
            WalSegmentReader reader, List<Long> laterSegments, long[] startSequences, WalPosition synced)
            throws IOException {
        WalCorruptionScanner corruptionScanner = new WalCorruptionScanner(
                files, directory, synced.isAfter(syncedPosition) ? synced : syncedPosition, sequences);
        corruptionScanner.scanRest(reader);
        corruptionScanner.scanSegments(laterSegments);
        String problem = "operations between this segment and the next one are missing";
        Path file = WalSegmentNames.path(directory, end.segment());
        // A crash can explain sequences that jump forward, but not sequences that go back.
        return ShardSequenceVector.of(sequences).isWithin(ShardSequenceVector.of(startSequences))
                ? corruptionScanner.classify(file, end, problem)
                : corruptionScanner.classifyAsBroken(file, end, "the next segment does not follow");
    }

    /**
     * Processes a record after the start record. Returns the end state if the record is inconsistent, otherwise null.
     */
    private @Nullable WalEndState readRecord(WalSegmentReader reader, List<Long> laterSegments) throws IOException {
        long recordAddress = reader.record();
        if (sawCloseRecord) {
            return brokenEndState(reader, laterSegments, "a record follows the end of the log");
        }
        String problem = switch (WalRecordFormat.type(recordAddress)) {
            case WalRecordFormat.OPERATIONS -> validateAndVisitOperations(recordAddress, reader.length());
            case WalRecordFormat.CLOSE -> readClose(recordAddress);
            case WalRecordFormat.MARK -> readSyncMark(recordAddress);
            default -> "the segment has a second start record";
        };
        return problem == null ? null : brokenEndState(reader, laterSegments, problem);
    }

    /** Reads a mark, a control record with the synced position. Always returns null, which means no problem. */
    private @Nullable String readSyncMark(long recordAddress) {
        advanceSyncedPosition(WalRecordFormat.synced(recordAddress));
        return null;
    }

    /** Reads the record of a clean shutdown. Returns a description of the problem, or null. */
    private @Nullable String readClose(long recordAddress) {
        advanceSyncedPosition(WalRecordFormat.synced(recordAddress));
        closedMillis = WalRecordFormat.time(recordAddress);
        sawCloseRecord = Arrays.equals(WalRecordFormat.sequences(recordAddress), sequences);
        return sawCloseRecord ? null : "the end of the log has different sequences";
    }

    private void advanceSyncedPosition(WalPosition synced) {
        syncedPosition = synced.isAfter(syncedPosition) ? synced : syncedPosition;
    }

    /**
     * Validates the structure of the record at this native address, then passes its operations to the visitor. Returns
     * a description of the problem, or null.
     */
    private @Nullable String validateAndVisitOperations(long recordAddress, long length) {
        int count = WalRecordFormat.partCount(recordAddress);
        if (!isWellFormed(recordAddress, length, count)) {
            return "the record is valid, but its operations are malformed";
        }
        long time = WalRecordFormat.time(recordAddress);
        long cursor = recordAddress + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            long shardAndSequence = RawMemory.getLong(cursor);
            int shard = WalRecordFormat.shard(shardAndSequence);
            long sequence = WalRecordFormat.sequence(shardAndSequence);
            long operation = cursor + WalRecordFormat.PART_HEADER_BYTES;
            if (sequence != EncodedOperation.sequenceAfter(sequences[shard], operation)) {
                return "shard %d goes from sequence %d to %d".formatted(shard, sequences[shard], sequence);
            }
            try {
                visitor.operation(shard, sequence, time, operation);
            } catch (IllegalStateException e) {
                return "shard %d, sequence %d: %s".formatted(shard, sequence, e.getMessage());
            }
            sequences[shard] = sequence;
            operationCount++;
            cursor = operation + EncodedOperation.length(operation);
        }
        return null;
    }

    /** Whether a record with a valid checksum contains exactly this many well-formed operations. */
    static boolean isWellFormed(long recordAddress, long length, int count) {
        long cursor = recordAddress + WalRecordFormat.HEADER_BYTES;
        long end = recordAddress + length;
        for (int i = 0; i < count; i++) {
            long operation = cursor + WalRecordFormat.PART_HEADER_BYTES;
            if (end - operation < EncodedOperation.HEADER_BYTES || EncodedOperation.valueLength(operation) < 0) {
                return false;
            }
            long bytes = EncodedOperation.prefixLength(EncodedOperation.flags(operation))
                    + (long) EncodedOperation.keyLength(operation)
                    + EncodedOperation.valueLength(operation);
            if (bytes > end - operation
                    || WalRecordFormat.shard(RawMemory.getLong(cursor)) >= HashSlots.SHARDS
                    || !EncodedOperation.isWellFormed(operation, bytes)) {
                return false;
            }
            cursor = operation + bytes;
        }
        // Only the padding to a multiple of eight bytes may remain.
        return count > 0 && end - cursor < 8;
    }
}
