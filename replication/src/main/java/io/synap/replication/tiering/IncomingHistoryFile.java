package io.synap.replication.tiering;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/** A history file that is being received. Confined to one thread at a time; all methods block. */
public final class IncomingHistoryFile implements Closeable {
    /** Verifies the synced temporary file, and renames it to its final name. */
    @FunctionalInterface
    interface Installer {
        void install() throws IOException;
    }

    private final FileStore files;
    private final Path temporary;
    private final Installer installer;
    private final FileHandle file;
    private final FileIoBuffer buffer;
    private long receivedBytes;

    IncomingHistoryFile(FileStore files, Path temporary, Installer installer) throws IOException {
        this.files = files;
        this.temporary = temporary;
        this.installer = installer;
        this.file = files.create(temporary);
        this.buffer = new FileIoBuffer(HistoryFileFormat.BLOCK_BYTES);
    }

    /** Adds the next bytes of the file. */
    public void write(byte[] bytes, int offset, int length) throws IOException {
        buffer.grow(length, 0);
        RawMemory.copy(bytes, offset, buffer.address(), length);
        file.write(receivedBytes, buffer.address(), length);
        receivedBytes += length;
    }

    public long receivedBytes() {
        return receivedBytes;
    }

    /**
     * Verifies the file, and installs it durably. It counts as released until a room refers to it.
     *
     * @throws io.synap.replication.corruption.CorruptDataException if it is damaged or incomplete, or has another id
     */
    public void commit() throws IOException {
        file.sync();
        installer.install();
    }

    /** Deletes the file unless it was committed. */
    @Override
    public void close() throws IOException {
        buffer.close();
        file.close();
        if (files.exists(temporary)) {
            files.delete(temporary);
        }
    }
}
