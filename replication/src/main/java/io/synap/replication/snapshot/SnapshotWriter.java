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
    private final int salt;
    private final SnapshotThrottle throttle;
    private final FileIoBuffer buffer = new FileIoBuffer(BUFFER_BYTES);
    private final List<Entry> entries = new ArrayList<>();

    private long offset = SnapshotFormat.HEADER_BYTES;
    private int buffered = SnapshotFormat.BLOCK_HEADER_BYTES;
    private long blocks;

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
        long start = entries.isEmpty() ? SnapshotFormat.HEADER_BYTES : endOf(entries.getLast());
        offset = start;
        blocks = 0;
        buffered = SnapshotFormat.BLOCK_HEADER_BYTES;
        while (image.next(this::add)) {
            // Each call passes the next items to add().
        }
        flush();
        entries.add(new Entry(start, offset - start, blocks, image.sequence(), image.time()));
    }

    /** Embeds the content of an unwritten history file. Must be called after the last shard. */
    void writeHistoryFile(HistoryFileId fileId, long address, int length) throws IOException {
        int contentOffset = SnapshotFormat.BLOCK_HEADER_BYTES + SnapshotFormat.HISTORY_FILE_ID_BYTES;
        buffered = contentOffset + length;
        buffer.grow(buffered, 0);
        RawMemory.putLong(buffer.address() + SnapshotFormat.BLOCK_HEADER_BYTES, fileId.high());
        RawMemory.putLong(buffer.address() + SnapshotFormat.BLOCK_HEADER_BYTES + Long.BYTES, fileId.low());
        RawMemory.copy(address, buffer.address() + contentOffset, length);
        flush();
    }

    private static long endOf(Entry entry) {
        return entry.offset() + entry.bytes();
    }

    private void add(long address, long length) throws IOException {
        if (buffered + length > BUFFER_BYTES) {
            flush();
        }
        if (buffered + length > BUFFER_BYTES) {
            writeLarge(address, length);
        } else {
            RawMemory.copy(address, buffer.address() + buffered, length);
            buffered += (int) length;
        }
    }

    private void flush() throws IOException {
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
        blocks++;
        buffered = SnapshotFormat.BLOCK_HEADER_BYTES;
        throttle.recordWritten(SnapshotFormat.BLOCK_HEADER_BYTES + (long) length);
    }

    /** Writes the footer and syncs; returns the file's size. */
    long end() throws IOException {
        if (entries.size() != HashSlots.SHARDS) {
            throw new IllegalStateException("a snapshot needs every shard");
        }
        long end = offset;
        long cursor = buffer.address();
        for (Entry entry : entries) {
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
                entries.stream().mapToLong(Entry::sequence).toArray());
    }

    @Override
    public void close() {
        buffer.close();
    }
}
