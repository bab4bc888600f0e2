package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileIoBuffer;
import java.io.Closeable;
import java.io.IOException;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the blocks of a reseal from its source files, in ascending order. Exactly the bytes that are unreadable in a
 * source are lost, so a damaged source does not take the other sources of a merge with it. Confined to one thread.
 */
final class ResealBlockSource implements HistoryFileWriter.BlockSource, Closeable {

    private final HistoryFolder folder;
    private final HistoryFileCopy copy;
    private final int length;
    private final FileIoBuffer target = new FileIoBuffer(BLOCK_BYTES);
    private final FileIoBuffer sourceBuffer = new FileIoBuffer(BLOCK_BYTES);
    private final Set<HistoryFileId> damagedSources = new LinkedHashSet<>();
    private final BitSet lostBytes = new BitSet(0);
    private int lostSources;

    // The current source, its reader unless it is lost, and the index of its current block or -1.
    private @Nullable HistoryFileState source;
    private @Nullable HistoryFileReader reader;
    private int sourceBlock = -1;
    private boolean isSourceBlockIntact;

    ResealBlockSource(HistoryFolder folder, HistoryFileCopy copy, int length) {
        this.folder = folder;
        this.copy = copy;
        this.length = length;
    }

    @Override
    public BitSet lostBytes() {
        return lostBytes;
    }

    /** The sources from which bytes were lost. */
    Set<HistoryFileId> damagedSources() {
        return damagedSources;
    }

    /** Throws a {@link CorruptDataException} or {@link MissingHistoryFileException} if no source can be opened. */
    @Override
    public long address(int block) throws IOException {
        int start = block * BLOCK_BYTES;
        int blockLength = HistoryFileFormat.blockLength(length, block);
        RawMemory.fill(target.address(), blockLength, (byte) 0);
        int wantedBytes = 0;
        for (HistoryFileCopy.Part part : copy.partsWithin(start, blockLength)) {
            read(part, target.address() + part.position() - start);
            wantedBytes += part.length();
        }
        // A block without an intact byte needs no lost ranges. So a reseal that only erases keeps the first version of
        // the format, which releases without merges can read.
        if (wantedBytes > 0 && lostBytes.get(start, start + blockLength).cardinality() == wantedBytes) {
            lostBytes.clear(start, start + blockLength);
            return UNREADABLE;
        }
        return target.address();
    }

    private void read(HistoryFileCopy.Part part, long address) throws IOException {
        HistoryFileReader file = open(part.source());
        for (int copied = 0; copied < part.length(); ) {
            int from = part.sourcePosition() + copied;
            int to = part.position() + copied;
            int bytes = Math.min(part.length() - copied, BLOCK_BYTES - from % BLOCK_BYTES);
            if (file != null && tryReadBlock(file, from / BLOCK_BYTES)) {
                RawMemory.copy(sourceBuffer.address() + from % BLOCK_BYTES, address + copied, bytes);
                file.lostBytes(from, bytes).stream().forEach(lost -> lostBytes.set(to + lost));
            } else {
                lostBytes.set(to, to + bytes);
            }
            copied += bytes;
        }
        if (lostBytes.length() > part.position()) {
            damagedSources.add(part.source().id);
        }
    }

    private boolean tryReadBlock(HistoryFileReader file, int block) throws IOException {
        if (sourceBlock != block) {
            sourceBlock = block;
            try {
                file.readBlock(block, sourceBuffer.address());
                isSourceBlockIntact = true;
            } catch (CorruptDataException e) {
                isSourceBlockIntact = false;
            }
        }
        return isSourceBlockIntact;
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
