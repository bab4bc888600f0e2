package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.EpochSequenceNumbers;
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
 * append. Each step gets the position up to which it may read, see {@link OperationLog#readableEnd}. Each record is
 * verified as in recovery. Old segments may be deleted meanwhile: an open segment can be read to its end, but if the
 * next one is missing, a {@link WalTrimmedException} is thrown.
 */
public final class WalTailer implements Closeable {
    private final WalSegmentChain chain;
    private final SparseWalIndex marks;
    /** Operations up to these sequences are skipped. */
    private final long[] from;
    /** The sequences of everything read so far. */
    private final long[] read;

    private final WalPosition start;

    private @Nullable WalSegmentReader reader;
    /** The segment that is being read, or the next one. */
    private long segment;

    /** Where to start in the first segment; 0 for its first record. */
    private long startOffset;
    /** The offset of the last mark in the segment. */
    private long markedOffset;
    /** The number of operations that were not skipped. */
    private long operations;

    /** Whether the current segment is complete, and its reader uses the final size. */
    private boolean complete;

    // The current record: its parts, and the index of the current one.
    private long time;
    private int count;
    private int part = -1;
    private long[] parts = new long[8];
    private long[] encoded = new long[8];

    /** Starts at a position after which all operations that follow the sequences are found. */
    WalTailer(WalSegmentChain chain, SparseWalIndex marks, SparseWalIndex.Mark start, ShardSequenceVector from) {
        this.chain = chain;
        this.marks = marks;
        this.from = from.toArray();
        this.read = start.sequences().toArray();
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
        while (true) {
            while (++part < count) {
                if (take()) {
                    return true;
                }
            }
            if (!read(end)) {
                return false;
            }
        }
    }

    /**
     * As {@link #next}, but moves to the next whole record that contains an operation which is not skipped. Then {@link
     * #record} has all operations that were executed atomically.
     */
    public boolean nextRecord(WalPosition end) throws IOException {
        while (read(end)) {
            boolean wanted = false;
            while (++part < count) {
                wanted |= take();
            }
            if (wanted) {
                return true;
            }
        }
        return false;
    }

    /**
     * Reads until everything is read that must be skipped. Returns whether the last skipped operation of a shard was
     * executed after the time that is given for this shard. The tailer is of no further use.
     */
    public boolean skipsLaterThan(long[] times, WalPosition end) throws IOException {
        long shardsLeft = IntStream.range(0, from.length)
                .filter(shard -> read[shard] < from[shard])
                .count();
        while (shardsLeft > 0 && read(end)) {
            while (++part < count) {
                int shard = shard();
                boolean skipping = read[shard] < from[shard];
                var _ = take();
                if (skipping && read[shard] >= from[shard]) {
                    if (time > times[shard]) {
                        return true;
                    }
                    shardsLeft--;
                }
            }
        }
        return false;
    }

    /** Counts a part as read; false if it must be skipped. */
    private boolean take() throws IOException {
        int shard = shard();
        long sequence = sequence();
        if (sequence != EncodedOperation.sequenceAfter(read[shard], operation())) {
            throw damaged("shard %d goes from sequence %d to %d".formatted(shard, read[shard], sequence));
        }
        boolean wanted = sequence > from[shard];
        if (wanted) {
            operations += EpochSequenceNumbers.count(sequence - read[shard]);
        }
        read[shard] = sequence;
        return wanted;
    }

    private boolean read(WalPosition end) throws IOException {
        count = 0;
        part = -1;
        while (true) {
            WalSegmentReader current = reader;
            if (current == null) {
                if (segment > end.segment()) {
                    return false;
                }
                current = open();
            }
            limit(current, end);
            switch (current.next()) {
                case RECORD -> {
                    if (begin(current)) {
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

    private void limit(WalSegmentReader current, WalPosition end) throws IOException {
        if (segment == end.segment()) {
            current.endAt(end.offset());
        } else if (!complete) {
            current.endWithFile();
            complete = true;
        }
    }

    private WalSegmentReader open() throws IOException {
        WalSegmentReader opened;
        try {
            opened = chain.read(segment);
        } catch (IOException e) {
            if (segment < chain.firstSegment()) {
                WalTrimmedException trimmed = new WalTrimmedException(chain.oldest());
                trimmed.initCause(e);
                throw trimmed;
            }
            throw e;
        }
        reader = opened;
        complete = false;
        markedOffset = startOffset;
        if (startOffset > 0) {
            opened.startAt(startOffset);
            startOffset = 0;
        }
        return opened;
    }

    /** Starts a record; false if it contains no operations. */
    private boolean begin(WalSegmentReader current) throws IOException {
        long record = current.record();
        switch (WalRecordFormat.type(record)) {
            case WalRecordFormat.OPERATIONS -> {
                if (current.offset() >= markedOffset + SparseWalIndex.DISTANCE_BYTES) {
                    marks.add(current.position(), read);
                    markedOffset = current.offset();
                }
                findParts(record, current.length());
                return true;
            }
            case WalRecordFormat.START -> {
                if (!Arrays.equals(WalRecordFormat.sequences(record), read)) {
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
        int all = WalRecordFormat.partCount(record);
        if (!WalScanner.isWellFormed(record, length, all)) {
            throw damaged("the record is valid, but its operations are malformed");
        }
        if (all > parts.length) {
            parts = new long[all];
            encoded = new long[all];
        }
        long at = record + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < all; i++) {
            parts[i] = RawMemory.getLong(at);
            encoded[i] = at + WalRecordFormat.PART_BYTES;
            at = encoded[i] + EncodedOperation.length(encoded[i]);
        }
        time = WalRecordFormat.time(record);
        count = all;
    }

    private CorruptDataException damaged(String what) {
        WalSegmentReader current = reader;
        long offset = current == null ? 0 : current.offset();
        return new CorruptDataException(chain.path(segment), offset, what);
    }

    // The current operation, valid until the next step.

    public int shard() {
        return WalRecordFormat.shard(parts[part]);
    }

    public long sequence() {
        return WalRecordFormat.sequence(parts[part]);
    }

    /** When it was applied, milliseconds since 1970. */
    public long time() {
        return time;
    }

    /** The encoded operation's address. */
    public long operation() {
        return encoded[part];
    }

    /** The index of the operation among those that were executed atomically, from 0. */
    public int part() {
        return part;
    }

    /** The number of operations executed atomically. */
    public int parts() {
        return count;
    }

    /** The address of another operation of the same atomic group. */
    public long operation(int index) {
        return encoded[index];
    }

    // The current record, after nextRecord, valid until the next step.

    /** Its address, in the form of the log. */
    public long record() throws IOException {
        return Objects.requireNonNull(reader).record();
    }

    public WalPosition recordStart() {
        return Objects.requireNonNull(reader).position();
    }

    public long recordBytes() {
        return Objects.requireNonNull(reader).length();
    }

    // Progress.

    /** At most so many bytes of the log are before this position and were not read, or belong to the current record. */
    public long bytesLeft(WalPosition end) {
        WalSegmentReader current = reader;
        return current == null || segment != end.segment() ? Long.MAX_VALUE / 2 : end.offset() - current.offset();
    }

    /** Where reading has started: everything before this position belongs to operations that are skipped. */
    public WalPosition start() {
        return start;
    }

    /** The number of operations so far, without those that were skipped. */
    public long operations() {
        return operations;
    }

    /** Everything up to these sequences was returned or skipped. */
    public ShardSequenceVector position() {
        long[] position = from.clone();
        for (int shard = 0; shard < position.length; shard++) {
            position[shard] = Math.max(position[shard], read[shard]);
        }
        return ShardSequenceVector.of(position);
    }

    /** Whether no more operations have to be skipped. */
    public boolean isPastStart() {
        for (int shard = 0; shard < from.length; shard++) {
            if (read[shard] < from[shard]) {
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
