package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileIoBuffer;
import java.io.Closeable;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the blocks of a reseal from its source files, in ascending order. A block is unreadable if any of its bytes
 * is, and does not affect other blocks. So a lost source does not take the other sources of a merge with it. Confined
 * to one thread.
 */
final class ResealBlockSource implements HistoryFileWriter.BlockSource, Closeable {

    private final HistoryFolder folder;
    private final HistoryFileCopy copy;
    private final int length;
    private final FileIoBuffer target = new FileIoBuffer(BLOCK_BYTES);
    private final FileIoBuffer sourceBuffer = new FileIoBuffer(BLOCK_BYTES);
    private final Set<HistoryFileId> damagedSources = new LinkedHashSet<>();
    private int lostSources;
    private int unreadableBlocks;

    // The current source, its reader unless it is lost, and the index of the block in the buffer or -1.
    private @Nullable HistoryFileState source;
    private @Nullable HistoryFileReader reader;
    private int sourceBlock = -1;

    ResealBlockSource(HistoryFolder folder, HistoryFileCopy copy, int length) {
        this.folder = folder;
        this.copy = copy;
        this.length = length;
    }

    int unreadableBlocks() {
        return unreadableBlocks;
    }

    /** The sources that have made a block unreadable. */
    Set<HistoryFileId> damagedSources() {
        return damagedSources;
    }

    /** Throws a {@link CorruptDataException} or {@link MissingHistoryFileException} if no source can be opened. */
    @Override
    public long address(int block) throws IOException {
        int start = block * BLOCK_BYTES;
        int blockLength = HistoryFileFormat.blockLength(length, block);
        RawMemory.fill(target.address(), blockLength, (byte) 0);
        for (HistoryFileCopy.Part part : copy.partsWithin(start, blockLength)) {
            if (!tryRead(part, target.address() + part.position() - start)) {
                damagedSources.add(part.source().id);
                unreadableBlocks++;
                return UNREADABLE;
            }
        }
        return target.address();
    }

    private boolean tryRead(HistoryFileCopy.Part part, long address) throws IOException {
        HistoryFileReader file = open(part.source());
        if (file == null) {
            return false;
        }
        for (int copied = 0; copied < part.length(); ) {
            int position = part.sourcePosition() + copied;
            if (sourceBlock != position / BLOCK_BYTES) {
                sourceBlock = -1;
                try {
                    file.readBlock(position / BLOCK_BYTES, sourceBuffer.address());
                } catch (CorruptDataException e) {
                    return false;
                }
                sourceBlock = position / BLOCK_BYTES;
            }
            int bytes = Math.min(part.length() - copied, BLOCK_BYTES - position % BLOCK_BYTES);
            RawMemory.copy(sourceBuffer.address() + position % BLOCK_BYTES, address + copied, bytes);
            copied += bytes;
        }
        return true;
    }

    /** Returns null if the file is missing or has no valid header. */
    private @Nullable HistoryFileReader open(HistoryFileState next) throws IOException {
        if (!next.equals(source)) {
            closeReader();
            source = next;
            sourceBlock = -1;
            try {
                reader = folder.open(next.id, next.length);
            } catch (CorruptDataException | MissingHistoryFileException e) {
                if (++lostSources == copy.sources().size()) {
                    throw e;
                }
            }
        }
        return reader;
    }

    private void closeReader() throws IOException {
        HistoryFileReader open = reader;
        reader = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void close() throws IOException {
        target.close();
        sourceBuffer.close();
        closeReader();
    }
}
