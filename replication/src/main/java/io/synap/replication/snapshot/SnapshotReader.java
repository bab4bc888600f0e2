package io.synap.replication.snapshot;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.corruption.NewerFormatException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.SnapshotFormat.Entry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads and verifies a file in the {@link SnapshotFormat}: a header, the checksummed blocks of each shard, and a footer
 * with one index entry per shard. Addresses refer to native memory. Thread-safe: different threads may read different
 * shards.
 */
public final class SnapshotReader implements Closeable {
    private static final int VERSION_OFFSET = 8;
    private static final int SALT_OFFSET = 12;
    private static final int NUMBER_OFFSET = 16;
    private static final int HISTORY_HIGH_OFFSET = 24;
    private static final int HISTORY_LOW_OFFSET = 32;
    private static final int TAKEN_MILLIS_OFFSET = 40;
    private static final int PADDING_OFFSET = 56;

    /** Receives the content of one verified block. The address is valid only during the call. */
    @FunctionalInterface
    public interface ItemSink {
        void items(long address, long length);
    }

    private static final int BUFFER_BYTES = (1 << 20) + 4096;

    private final Path path;
    private final FileHandle file;
    private final SnapshotInfo info;
    private final int salt;
    private final List<Entry> entries;

    /** Opens a snapshot and verifies everything except its blocks. */
    public SnapshotReader(FileStore files, Path path) throws IOException {
        this.path = path;
        this.file = files.openForReading(path);
        try (FileIoBuffer buffer = new FileIoBuffer(SnapshotFormat.FOOTER_BYTES)) {
            long size = file.size();
            readHeader(buffer, size);
            this.salt = RawMemory.getInt(buffer.address() + SALT_OFFSET);
            long number = RawMemory.getLong(buffer.address() + NUMBER_OFFSET);
            ReplicationHistoryId history = new ReplicationHistoryId(
                    RawMemory.getLong(buffer.address() + HISTORY_HIGH_OFFSET),
                    RawMemory.getLong(buffer.address() + HISTORY_LOW_OFFSET));
            long takenMillis = RawMemory.getLong(buffer.address() + TAKEN_MILLIS_OFFSET);
            this.entries = readFooter(buffer, size);
            ShardSequenceVector sequences = ShardSequenceVector.of(
                    entries.stream().mapToLong(Entry::sequence).toArray());
            this.info = new SnapshotInfo(number, history, takenMillis, size, sequences);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private void readHeader(FileIoBuffer buffer, long size) throws IOException {
        long address = buffer.address();
        if (size < SnapshotFormat.HEADER_BYTES + SnapshotFormat.FOOTER_BYTES) {
            throw new CorruptDataException(path, size, "the snapshot is truncated");
        }
        read(0, address, SnapshotFormat.HEADER_BYTES);
        int checksummedBytes = SnapshotFormat.HEADER_CHECKED_BYTES;
        if (RawMemory.getLong(address) != SnapshotFormat.MAGIC
                || buffer.checksum().of(address, checksummedBytes) != RawMemory.getInt(address + checksummedBytes)
                || RawMemory.getLong(address + PADDING_OFFSET) != 0) {
            throw new CorruptDataException(path, 0, "the checksum of the snapshot's header does not match");
        }
        if (RawMemory.getInt(address + VERSION_OFFSET) != SnapshotFormat.VERSION) {
            throw new NewerFormatException(path, RawMemory.getInt(address + VERSION_OFFSET), SnapshotFormat.VERSION);
        }
    }

    private List<Entry> readFooter(FileIoBuffer buffer, long size) throws IOException {
        long offset = size - SnapshotFormat.FOOTER_BYTES;
        long address = buffer.address();
        read(offset, address, SnapshotFormat.FOOTER_BYTES);
        long end = address + SnapshotFormat.ENTRIES_BYTES;
        int crc = buffer.checksum().of(address, SnapshotFormat.ENTRIES_BYTES);
        // The entries are followed by their salted checksum (u32), a zero (u32) and the end magic (8 bytes).
        if (RawMemory.getLong(end + 8) != SnapshotFormat.END_MAGIC
                || RawMemory.getInt(end) != crc + salt
                || RawMemory.getInt(end + 4) != 0) {
            throw new CorruptDataException(path, offset, "the checksum of the snapshot's footer does not match");
        }
        List<Entry> result = new ArrayList<>();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            // An entry is five i64 values: offset, bytes, blocks, sequence, time.
            result.add(new Entry(
                    RawMemory.getLong(address),
                    RawMemory.getLong(address + 8),
                    RawMemory.getLong(address + 16),
                    RawMemory.getLong(address + 24),
                    RawMemory.getLong(address + 32)));
            address += SnapshotFormat.ENTRY_BYTES;
        }
        return List.copyOf(result);
    }

    public SnapshotInfo info() {
        return info;
    }

    /** The shard's clock when it was copied to the snapshot, in epoch milliseconds. */
    public long time(int shard) {
        return entries.get(shard).time();
    }

    /**
     * Verifies the blocks of a shard one after another and emits them.
     *
     * @throws CorruptDataException if a block is invalid; the blocks before it were already emitted
     */
    public void readShard(int shard, FileIoBuffer buffer, ItemSink sink) throws IOException {
        Entry entry = entries.get(shard);
        if (readBlocks(entry.offset(), entry.offset() + entry.bytes(), buffer, sink) != entry.blocks()) {
            throw new CorruptDataException(path, entry.offset(), "blocks of a shard are missing");
        }
    }

    /**
     * Verifies the embedded history files, and adds them to a store. A snapshot embeds such a file of stream events if
     * it could not be written separately.
     */
    public void readHistoryFiles(HistoryFileStore store) throws IOException {
        readHistoryFileBlocks((address, bytes) -> {
            HistoryFileId fileId =
                    new HistoryFileId(RawMemory.getLong(address), RawMemory.getLong(address + Long.BYTES));
            int length = (int) bytes - SnapshotFormat.HISTORY_FILE_ID_BYTES;
            store.add(
                    fileId,
                    length,
                    target -> RawMemory.copy(address + SnapshotFormat.HISTORY_FILE_ID_BYTES, target, length));
        });
    }

    private void readHistoryFileBlocks(ItemSink sink) throws IOException {
        // Embedded history files lie between the last shard's blocks and the footer.
        long start = entries.stream()
                .mapToLong(entry -> entry.offset() + entry.bytes())
                .max()
                .orElseThrow();
        try (FileIoBuffer buffer = new FileIoBuffer(SnapshotFormat.BLOCK_HEADER_BYTES)) {
            var _ = readBlocks(start, info.bytes() - SnapshotFormat.FOOTER_BYTES, buffer, sink);
        }
    }

    /** Verifies the blocks in a range of the file, and passes them to the sink. Returns the number of blocks. */
    private long readBlocks(long start, long end, FileIoBuffer buffer, ItemSink sink) throws IOException {
        long blocks = 0;
        for (long offset = start; offset < end; blocks++) {
            read(offset, buffer.address(), SnapshotFormat.BLOCK_HEADER_BYTES);
            // A block header is the length (u32) and the checksum (u32).
            int length = RawMemory.getInt(buffer.address());
            int checksum = RawMemory.getInt(buffer.address() + 4);
            long contentOffset = offset + SnapshotFormat.BLOCK_HEADER_BYTES;
            if (length <= 0 || length > end - contentOffset) {
                throw new CorruptDataException(path, offset, "the block has an invalid length");
            }
            buffer.grow(length, 0);
            read(contentOffset, buffer.address(), length);
            int crc = buffer.checksum().of(buffer.address(), length);
            if (SnapshotFormat.blockChecksum(crc, length, salt, offset) != checksum) {
                throw new CorruptDataException(path, offset, "the checksum of the block does not match");
            }
            sink.items(buffer.address(), length);
            offset = contentOffset + length;
        }
        return blocks;
    }

    /** Verifies every block. */
    public void verify() throws IOException {
        try (FileIoBuffer buffer = newBuffer()) {
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                readShard(shard, buffer, (address, length) -> {});
            }
        }
        readHistoryFileBlocks((address, length) -> {});
    }

    static FileIoBuffer newBuffer() {
        return new FileIoBuffer(BUFFER_BYTES);
    }

    private void read(long offset, long address, long length) throws IOException {
        if (file.read(offset, address, length) < length) {
            throw new CorruptDataException(path, offset, "the snapshot is truncated");
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
