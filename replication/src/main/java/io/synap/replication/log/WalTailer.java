package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.history.ShardSequenceVector;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tails the operations of a log while it is being written, in order, from a vector of sequences on. Confined to one
 * thread, which may be any thread.
 *
 * <p>It reads the files, which are usually still in the operating system's cache, so it does not affect threads that
 * append. Each step gets the position up to which it may read, see {@link OperationLog#pollReadableEnd}. Each record is
 * verified as in recovery. Old segments may be deleted meanwhile: an open segment can be read to its end, but if the
 * next one is missing, a {@link WalTrimmedException} is thrown.
 */
public final class WalTailer implements Closeable {
    private final WalSegmentChain chain;

    /** Maps sequences to log positions, so that a tailer can start inside a segment. Tailers add to it as they read. */
    private final SparseWalIndex sparseIndex;
    /** Operations up to these sequences are skipped. */
    private final long[] startSequences;
    /** The sequences of everything read so far. */
    private final long[] readSequences;

    private final WalPosition start;

    private @Nullable WalSegmentReader reader;
    /** The segment that is being read, or the next one. */
    private long segment;

    /** Where to start in the first segment; 0 for its first record. */
    private long startOffset;
    /** The offset in the current segment that was last added to the sparse index. */
    private long lastIndexedOffset;
    /** The number of operations that were not skipped. */
    private long operationCount;

    /** Whether the current segment is complete, and its reader uses the final size. */
    private boolean isSegmentComplete;

    // The current record's execution time. A record has one or more parts: operations that were executed atomically.
    private long time;
    private int currentPartCount;
    private int partIndex = -1;

    /** The packed shard and sequence of each operation in the current record. */
    private long[] partHeaders = new long[8];

    private long[] operationAddresses = new long[8];

    /** Starts at a position after which all operations that follow the sequences are found. */
    WalTailer(
            WalSegmentChain chain,
            SparseWalIndex sparseIndex,
            SparseWalIndex.Mark start,
            ShardSequenceVector startSequences) {
        this.chain = chain;
        this.sparseIndex = sparseIndex;
        this.startSequences = startSequences.toArray();
        this.readSequences = start.sequences().toArray();
        this.start = start.position();
        this.segment = start.position().segment();
        this.startOffset = start.position().offset();
    }

    /**
     * Moves to the next operation before a position of the log. It returns false if there is none, and then everything
     * before that position was read.
     *
     * @throws WalTrimmedException if segments that it had not read yet were deleted
     * @throws CorruptDataException if stored data is damaged
     */
    public boolean next(WalPosition end) throws IOException {
        while (!nextInRecord()) {
            if (!readRecord(end)) {
                return false;
            }
        }
        return true;
    }

    /** Like {@link #next}, but returns false at the end of the current record. */
    public boolean nextInRecord() throws IOException {
        while (++partIndex < currentPartCount) {
            if (consumePart()) {
                return true;
            }
        }
        return false;
    }

    /** Whether the current record has further operations. */
    public boolean isWithinRecord() {
        return partIndex + 1 < currentPartCount;
    }

    /** Lets a later tailer continue after the current record without a search. Does nothing within a record. */
    public void markResumePoint() {
        WalSegmentReader current = reader;
        if (current != null && !isWithinRecord()) {
            sparseIndex.addRecent(new WalPosition(segment, current.offset() + current.length()), readSequences);
        }
    }

    /**
     * Like {@link #next}, but advances to the next record with at least one operation that is not skipped.
     * {@link #recordAddress} then returns the whole record, with all operations that were executed atomically.
     */
    public boolean nextRecord(WalPosition end) throws IOException {
        while (readRecord(end)) {
            boolean isAfterStart = false;
            while (++partIndex < currentPartCount) {
                isAfterStart |= consumePart();
            }
            if (isAfterStart) {
                return true;
            }
        }
        return false;
    }

    /**
     * Reads all operations up to the start sequences. Returns whether, for any shard, the last of them was executed
     * after {@code times[shard]}. The tailer must not be used afterwards.
     */
    public boolean scanSkippedForLaterTime(long[] times, WalPosition end) throws IOException {
        long shardsLeft = IntStream.range(0, startSequences.length)
                .filter(shard -> readSequences[shard] < startSequences[shard])
                .count();
        while (shardsLeft > 0 && readRecord(end)) {
            while (++partIndex < currentPartCount) {
                int shard = shard();
                boolean skipping = readSequences[shard] < startSequences[shard];
                var _ = consumePart();
                if (skipping && readSequences[shard] >= startSequences[shard]) {
                    if (time > times[shard]) {
                        return true;
                    }
                    shardsLeft--;
                }
            }
        }
        return false;
    }

    /**
     * Verifies the current operation's sequence and marks it as read. Returns false if the operation must be skipped.
     */
    private boolean consumePart() throws IOException {
        int shard = shard();
        long sequence = sequence();
        if (sequence != EncodedOperation.sequenceAfter(readSequences[shard], operationAddress())) {
            throw damaged("shard %d goes from sequence %d to %d".formatted(shard, readSequences[shard], sequence));
        }
        boolean isAfterStart = sequence > startSequences[shard];
        if (isAfterStart && !EncodedOperation.startsIncarnation(operationAddress())) {
            // A sequence number has an epoch in its upper bits, so a jump to another epoch must not count as that many
            // operations.
            operationCount += EpochSequenceNumbers.count(sequence - readSequences[shard]);
        }
        readSequences[shard] = sequence;
        return isAfterStart;
    }

    /** Advances to the next record with operations, across segments. Returns false on reaching {@code end}. */
    private boolean readRecord(WalPosition end) throws IOException {
        currentPartCount = 0;
        partIndex = -1;
        while (true) {
            WalSegmentReader current = reader;
            if (current == null) {
                if (segment > end.segment()) {
                    return false;
                }
                current = openSegment();
            }
            limitReader(current, end);
            switch (current.next()) {
                case RECORD -> {
                    if (beginRecord(current)) {
                        return true;
                    }
                }
                case END -> {
                    if (segment >= end.segment()) {
                        if (segment == end.segment() && current.offset() < end.offset()) {
                            throw damaged("the record is missing");
                        }
                        return false;
                    }
                    close();
                    segment++;
                }
                case INVALID -> throw damaged("the checksum of the record does not match");
            }
        }
    }

    private void limitReader(WalSegmentReader current, WalPosition end) throws IOException {
        if (segment == end.segment()) {
            current.endAt(end.offset());
        } else if (!isSegmentComplete) {
            current.endWithFile();
            isSegmentComplete = true;
        }
    }

    private WalSegmentReader openSegment() throws IOException {
        WalSegmentReader opened;
        try {
            opened = chain.openSegmentReader(segment);
        } catch (IOException e) {
            if (segment < chain.firstSegment()) {
                WalTrimmedException trimmed = new WalTrimmedException(chain.oldestSequences());
                trimmed.initCause(e);
                throw trimmed;
            }
            throw e;
        }
        reader = opened;
        isSegmentComplete = false;
        lastIndexedOffset = startOffset;
        if (startOffset > 0) {
            opened.startAt(startOffset);
            startOffset = 0;
        }
        return opened;
    }

    /** Starts a record; false if it contains no operations. */
    private boolean beginRecord(WalSegmentReader current) throws IOException {
        long record = current.record();
        switch (WalRecordFormat.type(record)) {
            case WalRecordFormat.OPERATIONS -> {
                if (current.offset() >= lastIndexedOffset + SparseWalIndex.DISTANCE_BYTES) {
                    sparseIndex.add(current.position(), readSequences);
                    lastIndexedOffset = current.offset();
                }
                findParts(record, current.length());
                return true;
            }
            case WalRecordFormat.START -> {
                if (!Arrays.equals(WalRecordFormat.sequences(record), readSequences)) {
                    throw damaged("the segment does not follow the one before");
                }
            }
            default -> {
                // Marks and the end of the log contain no operations.
            }
        }
        return false;
    }

    private void findParts(long record, long length) throws IOException {
        int partCount = WalRecordFormat.partCount(record);
        if (!WalScanner.isWellFormed(record, length, partCount)) {
            throw damaged("the record is valid, but its operations are malformed");
        }
        if (partCount > partHeaders.length) {
            partHeaders = new long[partCount];
            operationAddresses = new long[partCount];
        }
        long cursor = record + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < partCount; i++) {
            partHeaders[i] = RawMemory.getLong(cursor);
            operationAddresses[i] = cursor + WalRecordFormat.PART_HEADER_BYTES;
            cursor = operationAddresses[i] + EncodedOperation.length(operationAddresses[i]);
        }
        time = WalRecordFormat.time(record);
        currentPartCount = partCount;
    }

    private CorruptDataException damaged(String problem) {
        WalSegmentReader current = reader;
        long offset = current == null ? 0 : current.offset();
        return new CorruptDataException(chain.path(segment), offset, problem);
    }

    // Returns the current operation's shard. The accessors are valid until the tailer advances.

    public int shard() {
        return WalRecordFormat.shard(partHeaders[partIndex]);
    }

    public long sequence() {
        return WalRecordFormat.sequence(partHeaders[partIndex]);
    }

    /** The execution time of the current operation, in epoch milliseconds. */
    public long time() {
        return time;
    }

    /** The encoded operation's address. */
    public long operationAddress() {
        return operationAddresses[partIndex];
    }

    /** The index of the operation among those that were executed atomically, from 0. */
    public int partIndex() {
        return partIndex;
    }

    /** The number of operations executed atomically. */
    public int partCount() {
        return currentPartCount;
    }

    /** The address of another operation of the same atomic group. */
    public long operationAddress(int index) {
        return operationAddresses[index];
    }

    /**
     * Returns the native address of the record found by {@link #nextRecord}, in {@link WalRecordFormat}. It is valid
     * until the tailer advances.
     */
    public long recordAddress() throws IOException {
        return Objects.requireNonNull(reader).record();
    }

    public WalPosition recordStart() {
        return Objects.requireNonNull(reader).position();
    }

    public long recordBytes() {
        return Objects.requireNonNull(reader).length();
    }

    /**
     * Returns an upper bound of the bytes from the start of the current record to this position. If the position is not
     * in the open segment, the result is Long.MAX_VALUE / 2.
     */
    public long bytesLeftUpperBound(WalPosition end) {
        WalSegmentReader current = reader;
        return current == null || segment != end.segment() ? Long.MAX_VALUE / 2 : end.offset() - current.offset();
    }

    /** The position at which reading started. All operations before it are skipped. */
    public WalPosition startPosition() {
        return start;
    }

    /** The number of operations so far, without those that were skipped. */
    public long operationCount() {
        return operationCount;
    }

    /** The sequences up to which all operations were returned or skipped. */
    public ShardSequenceVector consumedSequences() {
        long[] position = startSequences.clone();
        for (int shard = 0; shard < position.length; shard++) {
            position[shard] = Math.max(position[shard], readSequences[shard]);
        }
        return ShardSequenceVector.of(position);
    }

    /** Whether no more operations have to be skipped. */
    public boolean isPastStart() {
        for (int shard = 0; shard < startSequences.length; shard++) {
            if (readSequences[shard] < startSequences[shard]) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        WalSegmentReader open = reader;
        reader = null;
        if (open != null) {
            open.close();
        }
    }
}
