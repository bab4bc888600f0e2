package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.WalSegmentHeader;
import io.synap.replication.segment.WalSegmentNames;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Removes the operations that a snapshot contains from the copy of a log. A segment can begin long before the snapshot,
 * and then holds values that were deleted meanwhile. Confined to one thread.
 *
 * <p>Segments keep their numbers and headers, and the remaining operations of a record stay in one record. The copy
 * must be undamaged, and must be discarded if the rewrite is interrupted.
 */
public final class WalSnapshotTrimmer {
    private static final int BUFFER_BYTES = 1 << 20;

    private final ShardSequenceVector snapshot;
    private final WalSegmentReader reader;
    private final FileHandle target;
    private final FileIoBuffer buffer;
    private final WalRecordBuilder operations = new WalRecordBuilder();

    /** The file offset of the buffer. */
    private long flushedBytes = WalSegmentHeader.BYTES;

    private long bufferedBytes;
    private boolean hasOperations;

    private WalSnapshotTrimmer(
            ShardSequenceVector snapshot, WalSegmentReader reader, FileHandle target, FileIoBuffer buffer) {
        this.snapshot = snapshot;
        this.reader = reader;
        this.target = target;
        this.buffer = buffer;
    }

    /** Rewrites the segments that begin before the snapshot's sequences, and returns the number of bytes saved. */
    public static long trim(FileStore files, Path directory, ShardSequenceVector snapshot) throws IOException {
        long savedBytes = 0;
        for (LiveWalSegment segment : WalFiles.readSegmentStarts(files, directory)) {
            if (!snapshot.isWithin(segment.start())) {
                Path path = WalSegmentNames.path(directory, segment.number());
                Path temporary = WalSegmentNames.temporaryPath(directory, segment.number());
                var _ = FileCopy.copy(files, path, temporary, WalSegmentHeader.BYTES);
                try (WalSegmentReader reader = new WalSegmentReader(files, directory, segment.number());
                        FileHandle target = files.open(temporary);
                        FileIoBuffer buffer = new FileIoBuffer(BUFFER_BYTES)) {
                    new WalSnapshotTrimmer(snapshot, reader, target, buffer).copyRecords();
                }
                savedBytes += files.size(path) - files.size(temporary);
                files.rename(temporary, path);
            }
        }
        files.syncDirectory(directory);
        return savedBytes;
    }

    private void copyRecords() throws IOException {
        while (reader.next() == WalSegmentReader.Outcome.RECORD) {
            long record = reader.record();
            byte type = WalRecordFormat.type(record);
            if (type == WalRecordFormat.OPERATIONS) {
                copyLaterOperations(record);
            } else if (type != WalRecordFormat.MARK || hasOperations) {
                copyControlRecord(record, type);
            }
        }
        flush();
        target.sync();
    }

    private void copyLaterOperations(long record) throws IOException {
        if (WalRecordReassembler.readNewOperations(record, reader.length(), operations, snapshot::get)) {
            long copy = reserve(operations.bytes());
            // The last word includes the padding.
            RawMemory.putLong(copy + operations.bytes() - Long.BYTES, 0);
            RawMemory.putLong(copy, operations.bytes());
            operations.writeTo(copy);
            complete(copy, operations.bytes());
            hasOperations = true;
        }
    }

    /** The whole copy will be synced, so each control record names its own position as the synced one. */
    private void copyControlRecord(long record, byte type) throws IOException {
        long[] sequences = type == WalRecordFormat.MARK
                ? new long[0]
                : ShardSequenceVector.of(WalRecordFormat.sequences(record))
                        .max(snapshot)
                        .toArray();
        long copy = reserve(reader.length());
        WalPosition synced = new WalPosition(reader.header().number(), flushedBytes + bufferedBytes);
        complete(copy, WalRecordFormat.putControl(copy, type, WalRecordFormat.time(record), synced, sequences));
    }

    /** Returns the address for the next record. */
    private long reserve(long length) throws IOException {
        if (bufferedBytes + length > buffer.bytes()) {
            flush();
            buffer.grow(length, 0);
        }
        return buffer.address() + bufferedBytes;
    }

    private void complete(long record, long length) {
        WalRecordFormat.writeChecksum(
                buffer.checksum(), record, length, reader.header().salt(), flushedBytes + bufferedBytes);
        bufferedBytes += length;
    }

    private void flush() throws IOException {
        target.write(flushedBytes, buffer.address(), bufferedBytes);
        flushedBytes += bufferedBytes;
        bufferedBytes = 0;
    }
}
