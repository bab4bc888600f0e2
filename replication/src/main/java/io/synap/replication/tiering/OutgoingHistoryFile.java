package io.synap.replication.tiering;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import java.io.Closeable;
import java.io.IOException;

/** A verified history file that is being sent. It is not deleted until this is closed. Confined to one thread at a time. */
public final class OutgoingHistoryFile implements Closeable {
    private final FileHandle file;
    private final long size;
    private final HistoryFileStore.Pin hold;
    private final FileIoBuffer buffer = new FileIoBuffer(HistoryFileFormat.BLOCK_BYTES);

    OutgoingHistoryFile(FileHandle file, long size, HistoryFileStore.Pin hold) {
        this.file = file;
        this.size = size;
        this.hold = hold;
    }

    public long size() {
        return size;
    }

    /** Reads up to this length or to the end of the file; returns the number of bytes. It blocks. */
    public int read(long position, byte[] target, int offset, int length) throws IOException {
        buffer.grow(length, 0);
        int count = (int) file.read(position, buffer.address(), length);
        RawMemory.copy(buffer.address(), target, offset, count);
        return count;
    }

    @Override
    public void close() throws IOException {
        try (hold;
                buffer) {
            file.close();
        }
    }
}
