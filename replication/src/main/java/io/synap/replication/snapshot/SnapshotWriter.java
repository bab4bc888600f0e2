package io.synap.replication.snapshot;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.files.Crc32cChecksum;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.SnapshotFormat.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes one file in the {@link SnapshotFormat}: call {@link #begin}, {@link #writeShard} for each shard, and
 * {@link #end}. Addresses refer to native memory. Confined to one thread.
 */
final class SnapshotWriter implements AutoCloseable {
    private static final int VERSION_OFFSET = 8;
    private static final int SALT_OFFSET = 12;
    private static final int NUMBER_OFFSET = 16;
    private static final int HISTORY_HIGH_OFFSET = 24;
    private static final int HISTORY_LOW_OFFSET = 32;
    private static final int TAKEN_MILLIS_OFFSET = 40;
    private static final int RESERVED_OFFSET = 48;
    private static final int PADDING_OFFSET = 56;
    private static final int BUFFER_BYTES = 1 << 20;

    private final FileHandle file;

    /** A random value of this file that is mixed into the block and footer checksums. */
    private final int salt;

    private final SnapshotThrottle throttle;
    private final FileIoBuffer buffer = new FileIoBuffer(BUFFER_BYTES);
    private final List<Entry> footerEntries = new ArrayList<>();

    private long offset = SnapshotFormat.HEADER_BYTES;

    /** The bytes used in the buffer, including the space reserved for the block header. */
    private int buffered = SnapshotFormat.BLOCK_HEADER_BYTES;

    private long shardBlockCount;

    SnapshotWriter(FileHandle file, int salt, SnapshotThrottle throttle) {
        this.file = file;
        this.salt = salt;
        this.throttle = throttle;
    }

    void begin(long number, ReplicationHistoryId history, long takenMillis) throws IOException {
        long cursor = buffer.address();
        RawMemory.putLong(cursor, SnapshotFormat.MAGIC);
        RawMemory.putInt(cursor + VERSION_OFFSET, SnapshotFormat.VERSION);
        RawMemory.putInt(cursor + SALT_OFFSET, salt);
        RawMemory.putLong(cursor + NUMBER_OFFSET, number);
        RawMemory.putLong(cursor + HISTORY_HIGH_OFFSET, history.high());
        RawMemory.putLong(cursor + HISTORY_LOW_OFFSET, history.low());
        RawMemory.putLong(cursor + TAKEN_MILLIS_OFFSET, takenMillis);
        RawMemory.putInt(cursor + RESERVED_OFFSET, 0);
        int checksummedBytes = SnapshotFormat.HEADER_CHECKED_BYTES;
        RawMemory.putInt(cursor + checksummedBytes, buffer.checksum().of(cursor, checksummedBytes));
        RawMemory.putLong(cursor + PADDING_OFFSET, 0);
        file.write(0, cursor, SnapshotFormat.HEADER_BYTES);
    }

    /** Writes the next shard; after a failure the same shard may be written again. */
    void writeShard(ShardImage image) throws IOException {
        long start = footerEntries.isEmpty() ? SnapshotFormat.HEADER_BYTES : endOf(footerEntries.getLast());
        offset = start;
        shardBlockCount = 0;
        buffered = SnapshotFormat.BLOCK_HEADER_BYTES;
        while (image.next(this::appendItems)) {
            // Each call passes the next slice of the shard's serialized items to appendItems().
        }
        flushBlock();
        footerEntries.add(new Entry(start, offset - start, shardBlockCount, image.sequence(), image.time()));
    }

    /**
     * Embeds a history file (older stream events) that has no durable file of its own. Must be called after the last
     * shard.
     */
    void writeHistoryFile(HistoryFileId fileId, long address, int length) throws IOException {
        int contentOffset = SnapshotFormat.BLOCK_HEADER_BYTES + SnapshotFormat.HISTORY_FILE_ID_BYTES;
        buffered = contentOffset + length;
        buffer.grow(buffered, 0);
        RawMemory.putLong(buffer.address() + SnapshotFormat.BLOCK_HEADER_BYTES, fileId.high());
        RawMemory.putLong(buffer.address() + SnapshotFormat.BLOCK_HEADER_BYTES + Long.BYTES, fileId.low());
        RawMemory.copy(address, buffer.address() + contentOffset, length);
        flushBlock();
    }

    private static long endOf(Entry entry) {
        return entry.offset() + entry.bytes();
    }

    private void appendItems(long address, long length) throws IOException {
        if (buffered + length > BUFFER_BYTES) {
            flushBlock();
        }
        if (buffered + length > BUFFER_BYTES) {
            writeLarge(address, length);
        } else {
            RawMemory.copy(address, buffer.address() + buffered, length);
            buffered += (int) length;
        }
    }

    private void flushBlock() throws IOException {
        int length = buffered - SnapshotFormat.BLOCK_HEADER_BYTES;
        if (length > 0) {
            long items = buffer.address() + SnapshotFormat.BLOCK_HEADER_BYTES;
            putBlockHeader(buffer.checksum(), items, length);
            file.write(offset, buffer.address(), buffered);
            finishBlock(length);
        }
    }

    /** Writes a slice that exceeds the buffer as a separate block. */
    private void writeLarge(long address, long length) throws IOException {
        if (length > Integer.MAX_VALUE) {
            throw new IOException("an image returned a slice of " + length + " bytes");
        }
        putBlockHeader(new Crc32cChecksum(address, length), address, (int) length);
        file.write(offset, buffer.address(), SnapshotFormat.BLOCK_HEADER_BYTES);
        file.write(offset + SnapshotFormat.BLOCK_HEADER_BYTES, address, length);
        finishBlock((int) length);
    }

    private void putBlockHeader(Crc32cChecksum checksum, long items, int length) {
        int crc = checksum.of(items, length);
        RawMemory.putInt(buffer.address(), length);
        RawMemory.putInt(buffer.address() + 4, SnapshotFormat.blockChecksum(crc, length, salt, offset));
    }

    private void finishBlock(int length) throws IOException {
        offset += SnapshotFormat.BLOCK_HEADER_BYTES + (long) length;
        shardBlockCount++;
        buffered = SnapshotFormat.BLOCK_HEADER_BYTES;
        throttle.recordWritten(SnapshotFormat.BLOCK_HEADER_BYTES + (long) length);
    }

    /**
     * Writes the footer, fsyncs, and returns the file's size. The footer has five i64 values per shard, followed by
     * their salted checksum (u32), a zero (u32) and the end magic.
     */
    long end() throws IOException {
        if (footerEntries.size() != HashSlots.SHARDS) {
            throw new IllegalStateException("a snapshot needs every shard");
        }
        long end = offset;
        long cursor = buffer.address();
        for (Entry entry : footerEntries) {
            RawMemory.putLong(cursor, entry.offset());
            RawMemory.putLong(cursor + 8, entry.bytes());
            RawMemory.putLong(cursor + 16, entry.blocks());
            RawMemory.putLong(cursor + 24, entry.sequence());
            RawMemory.putLong(cursor + 32, entry.time());
            cursor += SnapshotFormat.ENTRY_BYTES;
        }
        int crc = buffer.checksum().of(buffer.address(), SnapshotFormat.ENTRIES_BYTES);
        RawMemory.putInt(cursor, crc + salt);
        RawMemory.putInt(cursor + 4, 0);
        RawMemory.putLong(cursor + 8, SnapshotFormat.END_MAGIC);
        file.write(end, buffer.address(), SnapshotFormat.FOOTER_BYTES);
        file.setSize(end + SnapshotFormat.FOOTER_BYTES);
        file.sync();
        return end + SnapshotFormat.FOOTER_BYTES;
    }

    ShardSequenceVector sequences() {
        return ShardSequenceVector.of(
                footerEntries.stream().mapToLong(Entry::sequence).toArray());
    }

    @Override
    public void close() {
        buffer.close();
    }
}
