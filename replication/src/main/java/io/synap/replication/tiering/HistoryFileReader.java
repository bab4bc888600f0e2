package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.corruption.NewerFormatException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import java.io.Closeable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.BitSet;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * Reads a history file (older stream events) in the {@link HistoryFileFormat}: a header with the length and checksum of
 * each block, followed by the LZ4-compressed blocks. Confined to one thread. Damage causes a
 * {@link CorruptDataException}; the intact blocks of a damaged file stay readable.
 */
final class HistoryFileReader implements Closeable {
    private static final LZ4SafeDecompressor LZ4 = LZ4Factory.fastestInstance().safeDecompressor();

    private final Path path;
    private final FileHandle file;
    private final FileIoBuffer buffer;
    private int length;
    /** Where each block starts, and where the last one ends. */
    private long[] positions = {};

    private int[] checksums = {};
    private final BitSet lostBytes = new BitSet(0);

    private HistoryFileReader(Path path, FileHandle file) {
        this.path = path;
        this.file = file;
        this.buffer = new FileIoBuffer(BLOCK_BYTES);
    }

    /**
     * Opens a file, and verifies its header.
     *
     * @param length the expected uncompressed size; negative if it is unknown
     */
    static HistoryFileReader open(FileStore files, Path path, HistoryFileId id, int length) throws IOException {
        HistoryFileReader reader;
        try {
            reader = new HistoryFileReader(path, files.openForReading(path));
        } catch (NoSuchFileException | FileNotFoundException e) {
            throw new MissingHistoryFileException(path, e);
        }
        try {
            reader.readHeader(id, length);
            return reader;
        } catch (IOException | RuntimeException e) {
            reader.close();
            throw e;
        }
    }

    private void readHeader(HistoryFileId id, int expectedLength) throws IOException {
        read(0, HistoryFileFormat.BLOCK_INDEX_OFFSET, buffer.address());
        length = RawMemory.getInt(buffer.address() + HistoryFileFormat.LENGTH_OFFSET);
        if (RawMemory.getLong(buffer.address()) != HistoryFileFormat.MAGIC || length < 0) {
            throw new CorruptDataException(path, 0, "this is not a history file");
        }
        int blockCount = HistoryFileFormat.blockCount(length);
        int headerBytes = HistoryFileFormat.headerBytes(length);
        buffer.grow(headerBytes, 0);
        long header = buffer.address();
        read(0, headerBytes, header);
        int checksummedBytes = HistoryFileFormat.entryOffset(blockCount);
        if (buffer.checksum().of(header, checksummedBytes) != RawMemory.getInt(header + checksummedBytes)) {
            throw new CorruptDataException(path, 0, "the checksum of the header does not match");
        }
        int version = RawMemory.getInt(header + HistoryFileFormat.VERSION_OFFSET);
        if (version > HistoryFileFormat.LOST_RANGES_VERSION) {
            throw new NewerFormatException(path, version, HistoryFileFormat.LOST_RANGES_VERSION);
        }
        HistoryFileId storedId = new HistoryFileId(
                RawMemory.getLong(header + HistoryFileFormat.ID_OFFSET),
                RawMemory.getLong(header + HistoryFileFormat.ID_OFFSET + 8));
        if (!storedId.equals(id)) {
            throw new CorruptDataException(path, 0, "this is the history file " + storedId + " under a wrong name");
        }
        if (expectedLength >= 0 && length != expectedLength) {
            throw new CorruptDataException(path, 0, "it has " + length + " bytes of events, not " + expectedLength);
        }
        positions = new long[blockCount + 1];
        checksums = new int[blockCount];
        positions[0] = headerBytes;
        for (int block = 0; block < blockCount; block++) {
            long entry = header + HistoryFileFormat.entryOffset(block);
            int storedLength = RawMemory.getInt(entry);
            if (storedLength < 0 || storedLength > HistoryFileFormat.blockLength(length, block)) {
                throw new CorruptDataException(
                        path, HistoryFileFormat.entryOffset(block), "the block has an invalid length");
            }
            positions[block + 1] = positions[block] + storedLength;
            checksums[block] = RawMemory.getInt(entry + Integer.BYTES);
        }
        if (version == HistoryFileFormat.LOST_RANGES_VERSION) {
            readLostRanges(positions[blockCount]);
        }
    }

    private void readLostRanges(long position) throws IOException {
        read(position, Integer.BYTES, buffer.address());
        int count = RawMemory.getInt(buffer.address());
        long listBytes = Integer.BYTES + (long) count * HistoryFileFormat.LOST_RANGE_BYTES;
        if (count <= 0 || position + listBytes + Integer.BYTES > file.size()) {
            throw new CorruptDataException(path, position, "the list of lost ranges has an invalid length");
        }
        buffer.grow(listBytes + Integer.BYTES, 0);
        long list = buffer.address();
        read(position, (int) listBytes + Integer.BYTES, list);
        if (buffer.checksum().of(list, listBytes) != RawMemory.getInt(list + listBytes)) {
            throw new CorruptDataException(path, position, "the checksum of the lost ranges does not match");
        }
        for (long at = list + Integer.BYTES; at < list + listBytes; at += HistoryFileFormat.LOST_RANGE_BYTES) {
            int from = RawMemory.getInt(at);
            int bytes = RawMemory.getInt(at + Integer.BYTES);
            if (from < 0 || bytes <= 0 || bytes > length - from) {
                throw new CorruptDataException(path, position, "a lost range lies outside the content");
            }
            lostBytes.set(from, from + bytes);
        }
    }

    boolean hasLostBytes() {
        return !lostBytes.isEmpty();
    }

    /** Returns the bytes of a range that {@link #readBlock} fills with zeros, relative to the start of the range. */
    BitSet lostBytes(int position, int bytes) {
        return lostBytes.get(position, position + bytes);
    }

    /** Fails if a range of the content has a {@linkplain #lostBytes lost byte}. */
    void requireNoLostBytes(int position, int bytes) throws CorruptDataException {
        int lost = lostBytes.nextSetBit(position);
        if (lost >= 0 && lost - position < bytes) {
            throw new CorruptDataException(
                    path, positions[lost / BLOCK_BYTES], "a part of the block was damaged before the file was merged");
        }
    }

    /** The uncompressed size of the content. */
    int length() {
        return length;
    }

    int blockCount() {
        return checksums.length;
    }

    /**
     * Decompresses a block to the native address {@code target}. A block that is stored at its full length is not
     * compressed.
     */
    void readBlock(int block, long target) throws IOException {
        int blockLength = HistoryFileFormat.blockLength(length, block);
        if (storedBytes(block) == blockLength) {
            readStored(block, target);
            return;
        }
        readStored(block, buffer.address());
        try {
            int storedLength = storedBytes(block);
            var from = RawMemory.segment(buffer.address(), storedLength).asByteBuffer();
            var to = RawMemory.segment(target, blockLength).asByteBuffer();
            if (LZ4.decompress(from, 0, storedLength, to, 0, blockLength) != blockLength) {
                throw new CorruptDataException(path, positions[block], "the block is too short");
            }
        } catch (LZ4Exception e) {
            throw new CorruptDataException(path, positions[block], "the block is invalid: " + e.getMessage());
        }
    }

    /** Checks all checksums; returns the size of the file. */
    long verify() throws IOException {
        requireNoLostBytes(0, length);
        for (int block = 0; block < blockCount(); block++) {
            readStored(block, buffer.address());
        }
        long end = positions[blockCount()];
        if (file.size() != end) {
            throw new CorruptDataException(path, end, "bytes follow the last block");
        }
        return end;
    }

    private int storedBytes(int block) {
        return (int) (positions[block + 1] - positions[block]);
    }

    private void readStored(int block, long target) throws IOException {
        int storedLength = storedBytes(block);
        if (storedLength == 0) {
            throw new CorruptDataException(
                    path, positions[block], "the block was damaged before the file was rewritten");
        }
        read(positions[block], storedLength, target);
        if (buffer.checksum().of(target, storedLength) != checksums[block]) {
            throw new CorruptDataException(path, positions[block], "the checksum of the block does not match");
        }
    }

    private void read(long position, int bytes, long target) throws IOException {
        if (file.read(position, target, bytes) < bytes) {
            throw new CorruptDataException(path, position, "the history file is truncated");
        }
    }

    @Override
    public void close() throws IOException {
        buffer.close();
        file.close();
    }
}
