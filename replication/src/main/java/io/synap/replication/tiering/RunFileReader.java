package io.synap.replication.tiering;

import static io.synap.replication.tiering.RunFormat.BLOCK_BYTES;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;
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
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * Reads a file in the {@link RunFormat}. Confined to one thread. Damage is a {@link CorruptDataException}; the intact
 * blocks of a damaged one stay readable.
 */
final class RunFileReader implements Closeable {
    private static final LZ4SafeDecompressor LZ4 = LZ4Factory.fastestInstance().safeDecompressor();

    private final Path path;
    private final FileHandle file;
    private final FileIoBuffer buffer;
    private int length;
    /** Where each block starts, and where the last one ends. */
    private long[] positions = {};

    private int[] checksums = {};

    private RunFileReader(Path path, FileHandle file) {
        this.path = path;
        this.file = file;
        this.buffer = new FileIoBuffer(BLOCK_BYTES);
    }

    /** @param length what the content must have; negative if that is unknown */
    static RunFileReader open(FileStore files, Path path, RunId id, int length) throws IOException {
        RunFileReader reader;
        try {
            reader = new RunFileReader(path, files.openForReading(path));
        } catch (NoSuchFileException | FileNotFoundException missing) {
            throw new MissingRunFileException(path, missing);
        }
        try {
            reader.readHeader(id, length);
            return reader;
        } catch (IOException | RuntimeException e) {
            reader.close();
            throw e;
        }
    }

    private void readHeader(RunId id, int expectedLength) throws IOException {
        read(0, RunFormat.DIRECTORY_AT, buffer.address());
        length = RawMemory.getInt(buffer.address() + RunFormat.LENGTH_AT);
        if (RawMemory.getLong(buffer.address()) != RunFormat.MAGIC || length < 0) {
            throw new CorruptDataException(path, 0, "this is not a history file");
        }
        int blocks = RunFormat.blocks(length);
        int headerBytes = RunFormat.headerBytes(length);
        buffer.grow(headerBytes, 0);
        long header = buffer.address();
        read(0, headerBytes, header);
        int checked = RunFormat.entryAt(blocks);
        if (buffer.checksum().of(header, checked) != RawMemory.getInt(header + checked)) {
            throw new CorruptDataException(path, 0, "the checksum of the header does not match");
        }
        int version = RawMemory.getInt(header + RunFormat.VERSION_AT);
        if (version > RunFormat.VERSION) {
            throw new NewerFormatException(path, version, RunFormat.VERSION);
        }
        RunId found =
                new RunId(RawMemory.getLong(header + RunFormat.ID_AT), RawMemory.getLong(header + RunFormat.ID_AT + 8));
        if (!found.equals(id)) {
            throw new CorruptDataException(path, 0, "this is the history file " + found + " under a wrong name");
        }
        if (expectedLength >= 0 && length != expectedLength) {
            throw new CorruptDataException(path, 0, "it has " + length + " bytes of events, not " + expectedLength);
        }
        positions = new long[blocks + 1];
        checksums = new int[blocks];
        positions[0] = headerBytes;
        for (int block = 0; block < blocks; block++) {
            long entry = header + RunFormat.entryAt(block);
            int stored = RawMemory.getInt(entry);
            if (stored < 0 || stored > RunFormat.blockLength(length, block)) {
                throw new CorruptDataException(path, RunFormat.entryAt(block), "the block has an invalid length");
            }
            positions[block + 1] = positions[block] + stored;
            checksums[block] = RawMemory.getInt(entry + Integer.BYTES);
        }
    }

    /** The bytes of the content. */
    int length() {
        return length;
    }

    int blocks() {
        return checksums.length;
    }

    /** Copies the content of a block to the target. */
    void readBlock(int block, long target) throws IOException {
        int blockLength = RunFormat.blockLength(length, block);
        if (storedBytes(block) == blockLength) {
            readStored(block, target);
            return;
        }
        readStored(block, buffer.address());
        try {
            int stored = storedBytes(block);
            var from = RawMemory.segment(buffer.address(), stored).asByteBuffer();
            var to = RawMemory.segment(target, blockLength).asByteBuffer();
            if (LZ4.decompress(from, 0, stored, to, 0, blockLength) != blockLength) {
                throw new CorruptDataException(path, positions[block], "the block is too short");
            }
        } catch (LZ4Exception invalid) {
            throw new CorruptDataException(path, positions[block], "the block is invalid: " + invalid.getMessage());
        }
    }

    /** Checks all checksums; returns the size of the file. */
    long verify() throws IOException {
        for (int block = 0; block < blocks(); block++) {
            readStored(block, buffer.address());
        }
        long end = positions[blocks()];
        if (file.size() != end) {
            throw new CorruptDataException(path, end, "bytes follow the last block");
        }
        return end;
    }

    private int storedBytes(int block) {
        return (int) (positions[block + 1] - positions[block]);
    }

    private void readStored(int block, long target) throws IOException {
        int stored = storedBytes(block);
        if (stored == 0) {
            throw new CorruptDataException(
                    path, positions[block], "the block was damaged before the file was rewritten");
        }
        read(positions[block], stored, target);
        if (buffer.checksum().of(target, stored) != checksums[block]) {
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
