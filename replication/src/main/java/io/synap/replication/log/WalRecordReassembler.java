package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.replication.files.FileIoBuffer;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reassembles records that arrive from another server in pieces of any size. Confined to one thread. */
public final class WalRecordReassembler implements Closeable {
    private static final int SMALL_BYTES = 64 << 10;

    private static final int KEPT_BYTES_MAX = 16 << 20;

    private FileIoBuffer buffer = new FileIoBuffer(SMALL_BYTES);
    private long read;
    private long filled;

    /** Adds the next bytes. Earlier operations become invalid. */
    public void add(byte[] bytes) {
        add(bytes, 0);
    }

    /** As {@link #add(byte[])}, for the bytes from an offset on. */
    void add(byte[] bytes, int offset) {
        int length = bytes.length - offset;
        if (read > 0) {
            RawMemory.copy(buffer.address() + read, buffer.address(), filled - read);
            filled -= read;
            read = 0;
        }
        if (filled == 0 && buffer.bytes() > KEPT_BYTES_MAX) {
            buffer.close();
            buffer = new FileIoBuffer(SMALL_BYTES);
        }
        buffer.grow(Math.max(filled + length, expected()), filled);
        RawMemory.copy(bytes, offset, buffer.address() + filled, length);
        filled += length;
    }

    /** The size of the record that arrives, so that the buffer grows once. */
    private long expected() {
        return filled < WalRecordFormat.HEADER_BYTES
                ? 0
                : Math.min(
                        WalRecordFormat.RECORD_BYTES_MAX, Integer.toUnsignedLong(RawMemory.getInt(buffer.address())));
    }

    /**
     * Fills the builder with the operations of the next complete record that a copy does not have yet. False if no record is
     * complete. The operations are valid until more bytes are added.
     *
     * @param present the sequence of a shard in the copy
     * @throws IOException if the bytes are no record
     */
    public boolean next(WalRecordBuilder target, IntToLongFunction present) throws IOException {
        return next(target, present, null);
    }

    /** As {@link #next(WalRecordBuilder, IntToLongFunction)}, for records between which there can be checks. */
    boolean next(WalRecordBuilder target, IntToLongFunction present, @Nullable Consumer<ShardDigest> checks)
            throws IOException {
        while (filled - read >= WalRecordFormat.HEADER_BYTES) {
            long record = buffer.address() + read;
            long length = Integer.toUnsignedLong(RawMemory.getInt(record));
            if (length % 8 != 0
                    || length <= WalRecordFormat.HEADER_BYTES
                    || length > WalRecordFormat.RECORD_BYTES_MAX) {
                throw new IOException("a record that was received is malformed");
            }
            if (filled - read < length) {
                return false;
            }
            read += length;
            if (checks != null
                    && WalRecordFormat.type(record) == WalRecordFormat.CHECK
                    && length == ShardDigest.BYTES) {
                checks.accept(ShardDigest.read(record));
            } else if (take(record, length, target, present)) {
                return true;
            }
        }
        return false;
    }

    /** Whether all complete records pass a test, in their order. They remain for {@link #next}. */
    boolean allMatch(WalRecordBuilder target, Predicate<WalRecordBuilder> test) throws IOException {
        long first = read;
        boolean all = true;
        while (all && next(target, shard -> -1, check -> {})) {
            all = test.test(target);
        }
        read = first;
        return all;
    }

    private static boolean take(long record, long length, WalRecordBuilder target, IntToLongFunction present)
            throws IOException {
        int count = WalRecordFormat.partCount(record);
        if (WalRecordFormat.type(record) != WalRecordFormat.OPERATIONS
                || !WalScanner.isWellFormed(record, length, count)) {
            throw new IOException("the operations of a record that was received are malformed");
        }
        target.begin(WalRecordFormat.time(record));
        long at = record + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            long part = RawMemory.getLong(at);
            long operation = at + WalRecordFormat.PART_BYTES;
            int bytes = EncodedOperation.length(operation);
            if (WalRecordFormat.sequence(part) > present.applyAsLong(WalRecordFormat.shard(part))) {
                target.add(WalRecordFormat.shard(part), WalRecordFormat.sequence(part), operation, bytes);
            }
            at = operation + bytes;
        }
        return target.count() > 0;
    }

    /** Whether no part of a record is left. */
    boolean isEmpty() {
        return read == filled;
    }

    /** Removes everything, after a link has ended. */
    public void clear() {
        read = 0;
        filled = 0;
    }

    @Override
    public void close() {
        buffer.close();
    }
}
