package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.replication.files.FileIoBuffer;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles write-ahead log records (see {@link WalRecordFormat}) that arrive from another server in chunks of any
 * size. Confined to one thread.
 */
public final class WalRecordReassembler implements Closeable {
    private static final int INITIAL_BUFFER_BYTES = 64 << 10;

    /** A buffer that has grown beyond this size is replaced once it is empty. */
    private static final int RETAINED_BYTES_MAX = 16 << 20;

    private FileIoBuffer buffer = new FileIoBuffer(INITIAL_BUFFER_BYTES);
    private long readOffset;
    private long writeOffset;

    /** Appends the next chunk. This invalidates the addresses of the operations that were returned earlier. */
    public void add(byte[] bytes) {
        add(bytes, 0);
    }

    /** Like {@link #add(byte[])}, but skips the bytes before the offset. */
    void add(byte[] bytes, int offset) {
        int length = bytes.length - offset;
        if (readOffset > 0) {
            RawMemory.copy(buffer.address() + readOffset, buffer.address(), writeOffset - readOffset);
            writeOffset -= readOffset;
            readOffset = 0;
        }
        if (writeOffset == 0 && buffer.bytes() > RETAINED_BYTES_MAX) {
            buffer.close();
            buffer = new FileIoBuffer(INITIAL_BUFFER_BYTES);
        }
        buffer.grow(Math.max(writeOffset + length, expectedRecordBytes()), writeOffset);
        RawMemory.copy(bytes, offset, buffer.address() + writeOffset, length);
        writeOffset += length;
    }

    /**
     * Returns the size of the partly received record, so that the buffer grows only once; 0 if its header is
     * incomplete.
     */
    private long expectedRecordBytes() {
        return writeOffset < WalRecordFormat.HEADER_BYTES
                ? 0
                : Math.min(
                        WalRecordFormat.RECORD_BYTES_MAX, Integer.toUnsignedLong(RawMemory.getInt(buffer.address())));
    }

    /**
     * Fills the builder with the next complete record's operations that the receiver has not applied yet. The
     * operations are valid until more bytes are added.
     *
     * @param appliedSequence returns the receiver's current sequence of a shard
     * @return false if there is no such record yet
     * @throws IOException if the record is malformed
     */
    public boolean next(WalRecordBuilder target, IntToLongFunction appliedSequence) throws IOException {
        return next(target, appliedSequence, null);
    }

    /**
     * Like {@link #next(WalRecordBuilder, IntToLongFunction)}, but also accepts digest records and passes them to the
     * listener.
     */
    boolean next(
            WalRecordBuilder target, IntToLongFunction appliedSequence, @Nullable Consumer<ShardDigest> digestListener)
            throws IOException {
        while (writeOffset - readOffset >= WalRecordFormat.HEADER_BYTES) {
            long recordAddress = buffer.address() + readOffset;
            long length = Integer.toUnsignedLong(RawMemory.getInt(recordAddress));
            if (length % 8 != 0
                    || length <= WalRecordFormat.HEADER_BYTES
                    || length > WalRecordFormat.RECORD_BYTES_MAX) {
                throw new IOException("a record that was received is malformed");
            }
            if (writeOffset - readOffset < length) {
                return false;
            }
            readOffset += length;
            if (digestListener != null
                    && WalRecordFormat.type(recordAddress) == WalRecordFormat.DIGEST
                    && length == ShardDigest.BYTES) {
                digestListener.accept(ShardDigest.read(recordAddress));
            } else if (readNewOperations(recordAddress, length, target, appliedSequence)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether all complete records match the predicate. The records are tested in order and are not consumed.
     */
    boolean allMatch(WalRecordBuilder target, Predicate<WalRecordBuilder> test) throws IOException {
        long startOffset = readOffset;
        boolean allMatched = true;
        // An applied sequence of -1 means that no operation is skipped.
        while (allMatched && next(target, shard -> -1, digest -> {})) {
            allMatched = test.test(target);
        }
        readOffset = startOffset;
        return allMatched;
    }

    /** Fills the builder with the record's unapplied operations, and returns whether there are any. */
    static boolean readNewOperations(
            long recordAddress, long length, WalRecordBuilder target, IntToLongFunction appliedSequence)
            throws IOException {
        int count = WalRecordFormat.partCount(recordAddress);
        if (WalRecordFormat.type(recordAddress) != WalRecordFormat.OPERATIONS
                || !WalScanner.isWellFormed(recordAddress, length, count)) {
            throw new IOException("the operations of a record that was received are malformed");
        }
        target.begin(WalRecordFormat.time(recordAddress));
        long cursor = recordAddress + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            long shardAndSequence = RawMemory.getLong(cursor);
            long operation = cursor + WalRecordFormat.PART_HEADER_BYTES;
            int bytes = EncodedOperation.length(operation);
            if (WalRecordFormat.sequence(shardAndSequence)
                    > appliedSequence.applyAsLong(WalRecordFormat.shard(shardAndSequence))) {
                target.add(
                        WalRecordFormat.shard(shardAndSequence),
                        WalRecordFormat.sequence(shardAndSequence),
                        operation,
                        bytes);
            }
            cursor = operation + bytes;
        }
        return target.count() > 0;
    }

    /** Whether no part of a record is left. */
    boolean isEmpty() {
        return readOffset == writeOffset;
    }

    /** Discards all buffered bytes. Called after a connection has closed. */
    public void clear() {
        readOffset = 0;
        writeOffset = 0;
    }

    @Override
    public void close() {
        buffer.close();
    }
}
