package io.synap.replication.tiering;

import static io.synap.replication.tiering.RunFormat.BLOCK_BYTES;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import java.io.IOException;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;

/** Writes files in the {@link RunFormat}. Confined to one thread. */
final class RunFileWriter implements AutoCloseable {
    /** Provides the content, block by block. */
    @FunctionalInterface
    interface Blocks {
        long UNREADABLE = 0;

        /** The address of a block, which is valid until the next call, or {@link #UNREADABLE}. */
        long address(int block) throws IOException;
    }

    private static final LZ4Compressor LZ4 = LZ4Factory.fastestInstance().fastCompressor();
    private static final int COMPRESSED_BYTES_MAX = LZ4.maxCompressedLength(BLOCK_BYTES);
    private static final int WRITE_BYTES = 512 << 10;

    private final FileIoBuffer header = new FileIoBuffer(4 << 10);
    private final FileIoBuffer output = new FileIoBuffer(WRITE_BYTES + COMPRESSED_BYTES_MAX);

    /** Writes an empty file and syncs it; returns its size. */
    long write(FileHandle file, RunId id, int length, Blocks content) throws IOException {
        int blocks = RunFormat.blocks(length);
        int headerBytes = RunFormat.headerBytes(length);
        header.grow(headerBytes, 0);
        long head = header.address();
        long position = headerBytes;
        int buffered = 0;
        for (int block = 0; block < blocks; block++) {
            long target = output.address() + buffered;
            long source = content.address(block);
            int stored = source == Blocks.UNREADABLE ? 0 : store(source, RunFormat.blockLength(length, block), target);
            long entry = head + RunFormat.entryAt(block);
            RawMemory.putInt(entry, stored);
            RawMemory.putInt(entry + Integer.BYTES, output.checksum().of(target, stored));
            buffered += stored;
            if (buffered >= WRITE_BYTES || block == blocks - 1) {
                file.write(position, output.address(), buffered);
                position += buffered;
                buffered = 0;
            }
        }
        RawMemory.putLong(head, RunFormat.MAGIC);
        RawMemory.putInt(head + RunFormat.VERSION_AT, RunFormat.VERSION);
        RawMemory.putInt(head + RunFormat.LENGTH_AT, length);
        RawMemory.putLong(head + RunFormat.ID_AT, id.high());
        RawMemory.putLong(head + RunFormat.ID_AT + 8, id.low());
        int checked = RunFormat.entryAt(blocks);
        RawMemory.putInt(head + checked, header.checksum().of(head, checked));
        file.write(0, head, headerBytes);
        file.sync();
        return position;
    }

    private static int store(long source, int length, long target) {
        var from = RawMemory.segment(source, length).asByteBuffer();
        var to = RawMemory.segment(target, COMPRESSED_BYTES_MAX).asByteBuffer();
        int compressed = LZ4.compress(from, 0, length, to, 0, COMPRESSED_BYTES_MAX);
        if (compressed < length) {
            return compressed;
        }
        RawMemory.copy(source, target, length);
        return length;
    }

    @Override
    public void close() {
        header.close();
        output.close();
    }
}
