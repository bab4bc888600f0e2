package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import java.io.IOException;
import java.util.BitSet;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4JNIFastResetCompressor;

/** Writes files in the {@link HistoryFileFormat}. Confined to one thread. */
final class HistoryFileWriter implements AutoCloseable {
    /** Provides the content, block by block. */
    @FunctionalInterface
    interface BlockSource {
        long UNREADABLE = 0;

        /** The address of a block, which is valid until the next call, or {@link #UNREADABLE}. */
        long address(int block) throws IOException;

        /** The positions of the lost bytes in the blocks that were provided. */
        default BitSet lostBytes() {
            return new BitSet(0);
        }
    }

    /**
     * The LZ4 acceleration. Compression is the largest cost of sealing; for JSON, 4 takes a third less time than 1, and
     * 4 % more space.
     */
    private static final int ACCELERATION = 4;

    private static final LZ4Factory LZ4 = LZ4Factory.fastestInstance();
    private static final int COMPRESSED_BYTES_MAX = LZ4.fastCompressor().maxCompressedLength(BLOCK_BYTES);
    private static final int WRITE_BYTES = 512 << 10;

    private final FileIoBuffer header = new FileIoBuffer(4 << 10);
    private final FileIoBuffer output = new FileIoBuffer(4 << 10);
    /** Only the native LZ4 library supports acceleration. */
    private final LZ4Compressor compressor =
            LZ4 == LZ4Factory.fastestJavaInstance() ? LZ4.fastCompressor() : LZ4.fastResetCompressor(ACCELERATION);

    /** Writes the content to an empty file and fsyncs it. Returns the file's size. */
    long write(FileHandle file, HistoryFileId id, int length, BlockSource content) throws IOException {
        int blocks = HistoryFileFormat.blockCount(length);
        int headerBytes = HistoryFileFormat.headerBytes(length);
        header.grow(headerBytes, 0);
        output.grow((long) Math.min(length, WRITE_BYTES) + COMPRESSED_BYTES_MAX, 0);
        long headerAddress = header.address();
        long position = headerBytes;
        int buffered = 0;
        for (int block = 0; block < blocks; block++) {
            long target = output.address() + buffered;
            long source = content.address(block);
            int storedLength = source == BlockSource.UNREADABLE
                    ? 0
                    : compressOrCopy(source, HistoryFileFormat.blockLength(length, block), target);
            long entry = headerAddress + HistoryFileFormat.entryOffset(block);
            RawMemory.putInt(entry, storedLength);
            RawMemory.putInt(entry + Integer.BYTES, output.checksum().of(target, storedLength));
            buffered += storedLength;
            if (buffered >= WRITE_BYTES || block == blocks - 1) {
                file.write(position, output.address(), buffered);
                position += buffered;
                buffered = 0;
            }
        }
        int version = HistoryFileFormat.VERSION;
        if (!content.lostBytes().isEmpty()) {
            version = HistoryFileFormat.LOST_RANGES_VERSION;
            position += writeLostRanges(file, position, content.lostBytes());
        }
        RawMemory.putLong(headerAddress, HistoryFileFormat.MAGIC);
        RawMemory.putInt(headerAddress + HistoryFileFormat.VERSION_OFFSET, version);
        RawMemory.putInt(headerAddress + HistoryFileFormat.LENGTH_OFFSET, length);
        RawMemory.putLong(headerAddress + HistoryFileFormat.ID_OFFSET, id.high());
        RawMemory.putLong(headerAddress + HistoryFileFormat.ID_OFFSET + 8, id.low());
        int checksummedBytes = HistoryFileFormat.entryOffset(blocks);
        RawMemory.putInt(headerAddress + checksummedBytes, header.checksum().of(headerAddress, checksummedBytes));
        file.write(0, headerAddress, headerBytes);
        file.sync();
        return position;
    }

    /** Returns the size of the list. */
    private int writeLostRanges(FileHandle file, long position, BitSet lost) throws IOException {
        int bytes = Integer.BYTES;
        for (int from = lost.nextSetBit(0); from >= 0; from = lost.nextSetBit(lost.nextClearBit(from))) {
            output.grow((long) bytes + HistoryFileFormat.LOST_RANGE_BYTES + Integer.BYTES, bytes);
            RawMemory.putInt(output.address() + bytes, from);
            RawMemory.putInt(output.address() + bytes + Integer.BYTES, lost.nextClearBit(from) - from);
            bytes += HistoryFileFormat.LOST_RANGE_BYTES;
        }
        long list = output.address();
        RawMemory.putInt(list, bytes / HistoryFileFormat.LOST_RANGE_BYTES);
        RawMemory.putInt(list + bytes, output.checksum().of(list, bytes));
        file.write(position, list, bytes + Integer.BYTES);
        return bytes + Integer.BYTES;
    }

    private int compressOrCopy(long source, int length, long target) {
        var from = RawMemory.segment(source, length).asByteBuffer();
        var to = RawMemory.segment(target, COMPRESSED_BYTES_MAX).asByteBuffer();
        int compressed = compressor.compress(from, 0, length, to, 0, COMPRESSED_BYTES_MAX);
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
        if (compressor instanceof LZ4JNIFastResetCompressor stateful) {
            stateful.close();
        }
    }
}
