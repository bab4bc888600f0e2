package io.synap.replication.log;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.replication.files.Crc32cChecksum;
import java.io.IOException;
import java.time.Clock;

/**
 * Moves write-ahead log records from the ring buffer into segment files. It adds their checksums in place, and writes
 * adjacent records with one system call. A ring slot starts with a length word, which is 0 until the slot is published.
 * A <em>stub</em> slot points to a large record outside the ring. Confined to the log's write lock.
 */
final class WalWriter {
    private static final int STUB_ADDRESS_OFFSET = 8;
    private static final int STUB_LENGTH_OFFSET = 16;

    /** Large enough that system calls cost little, and small enough that the data is still in the CPU cache. */
    private static final long BATCH_BYTES_MAX = 512 << 10;

    /** The most that an event loop writes itself; larger batches are worth the hand-off to the writer's thread. */
    private static final long INLINE_BATCH_BYTES_MAX = 64 << 10;

    private final WalAppendBuffer appendBuffer;
    private final WalRingBuffer ring;
    private final WalSegmentChain chain;
    private final Clock clock;
    private final Crc32cChecksum checksum;

    /** The last sequence number of each shard. Every segment starts with a copy of them. */
    private final long[] sequences;

    /** The ring position of the first record that is not written to the file yet. */
    private long batchStart;

    /** The end of an inline batch that found no disk space. Its records have their checksums, and are written next. */
    private long refusedBatchEnd;

    private long drainedRecords;

    WalWriter(WalAppendBuffer appendBuffer, WalSegmentChain chain, Clock clock, long[] sequences) {
        this.appendBuffer = appendBuffer;
        this.ring = appendBuffer.ring;
        this.chain = chain;
        this.clock = clock;
        this.checksum = ring.checksum();
        this.sequences = sequences;
    }

    void start() throws IOException {
        chain.writeStartRecord(clock.millis(), sequences);
    }

    /**
     * Writes the records that were claimed before the call, up to the first unpublished one. Returns whether any record
     * was written.
     */
    boolean drain() throws IOException {
        flush(refusedBatchEnd);
        drainedRecords = 0;
        long position = batchStart;
        long end = ring.publishable();
        if (position == end || ring.lengthWordAt(position) == 0) {
            return false;
        }
        chain.stageSyncMarkIfAdvanced(clock.millis());
        while (position < end) {
            long lengthWord = ring.lengthWordAt(position);
            if (lengthWord == 0) {
                break;
            }
            if (position - batchStart >= BATCH_BYTES_MAX || ring.wrapsBetween(batchStart, position)) {
                flush(position);
            }
            if ((lengthWord & WalRingBuffer.STUB) == WalRingBuffer.STUB) {
                flush(position);
                writeExternal(ring.address(position));
                position += WalRingBuffer.STUB_BYTES;
                ring.consume(position);
                batchStart = position;
            } else {
                addToBatch(position, lengthWord);
                position += lengthWord;
            }
            drainedRecords++;
        }
        flush(position);
        return true;
    }

    /** The number of records that the last {@link #drain} has written. */
    long drainedRecords() {
        return drainedRecords;
    }

    /**
     * As {@link #drain}, but only if one small write suffices and is likely to be fast. It never waits for disk space or
     * for the next segment. Returns whether any record was written.
     */
    boolean drainInline() throws IOException {
        long position = batchStart;
        // The end is read before the external bytes, which are counted before their stub is claimed.
        long end = ring.publishable();
        boolean isOneSmallWrite = end - position <= INLINE_BATCH_BYTES_MAX
                && refusedBatchEnd <= position
                && appendBuffer.externalBytes.get() == 0
                && !ring.wrapsBetween(position, end)
                && chain.fits(WalRecordFormat.MARK_BYTES, end - position);
        if (position == end || ring.lengthWordAt(position) == 0 || !isOneSmallWrite || !chain.isWriteLikelyFast()) {
            return false;
        }
        chain.stageSyncMarkIfAdvanced(clock.millis());
        for (long length; position < end && (length = ring.lengthWordAt(position)) != 0; position += length) {
            addToBatch(position, length);
        }
        if (!chain.tryWrite(ring.address(batchStart), position - batchStart)) {
            refusedBatchEnd = position;
            return false;
        }
        ring.consume(position);
        batchStart = position;
        return true;
    }

    /** Commits everything that is written. Must follow a completed drain, so that the sequences are those of the file. */
    void commitWritten(WalCommitWatermark watermark) {
        watermark.advance(batchStart, sequences);
    }

    private void addToBatch(long position, long length) throws IOException {
        if (!chain.fits(position - batchStart, length)) {
            flush(position);
            roll();
        }
        long record = ring.address(position);
        advanceSequences(record);
        long fileOffset = chain.offset() + (position - batchStart);
        WalRecordFormat.writeChecksum(checksum, record, length, chain.salt(), fileOffset);
    }

    /** Continues in the next segment; everything that was taken from the ring must be written. */
    void roll() throws IOException {
        chain.roll(clock.millis(), sequences);
    }

    /** Writes the batch that ends at this ring position, and frees its ring memory. */
    private void flush(long position) throws IOException {
        if (position > batchStart) {
            chain.write(ring.address(batchStart), position - batchStart);
            ring.consume(position);
            batchStart = position;
        }
    }

    /** Writes and frees a record that is stored outside the ring. */
    private void writeExternal(long stub) throws IOException {
        long record = RawMemory.getLong(stub + STUB_ADDRESS_OFFSET);
        long length = RawMemory.getLong(stub + STUB_LENGTH_OFFSET);
        if (!chain.fits(0, length)) {
            roll();
        }
        advanceSequences(record);
        WalRecordFormat.writeChecksum(checksum, record, length, chain.salt(), chain.offset());
        chain.write(record, length);
        appendBuffer.free(record, length);
    }

    /**
     * Verifies and advances the sequences of a record's shards. It is better to stop than to write a log that recovery
     * would reject.
     */
    private void advanceSequences(long record) {
        int count = WalRecordFormat.partCount(record);
        long cursor = record + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            long shardAndSequence = RawMemory.getLong(cursor);
            int shard = WalRecordFormat.shard(shardAndSequence);
            long sequence = WalRecordFormat.sequence(shardAndSequence);
            long operation = cursor + WalRecordFormat.PART_HEADER_BYTES;
            if (shard >= HashSlots.SHARDS || sequence != EncodedOperation.sequenceAfter(sequences[shard], operation)) {
                throw new IllegalStateException(
                        "shard %d: sequence %d does not follow the last one appended".formatted(shard, sequence));
            }
            sequences[shard] = sequence;
            if (i + 1 < count) {
                cursor = operation + EncodedOperation.length(operation);
            }
        }
    }

    /** Writes a mark record with the synced position. Does nothing if there are other records to write. */
    void markIdle() throws IOException {
        if (ring.claimed() == ring.consumed()) {
            chain.writeSyncMarkIfAdvanced(clock.millis());
        }
    }

    /** Closes the log; everything must be written and synced before. */
    void end() throws IOException {
        if (ring.consumed() != ring.claimed()) {
            throw new IllegalStateException("the log was closed while another thread appended to it");
        }
        chain.writeEndRecord(clock.millis(), sequences);
    }
}
