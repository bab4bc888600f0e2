package io.synap.replication.tiering;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/** A history file that is being received. Confined to one thread at a time; all methods block. */
public final class IncomingRun implements Closeable {
    /** Verifies the synced file, and gives it its name. */
    @FunctionalInterface
    interface Installer {
        void install() throws IOException;
    }

    private final FileStore files;
    private final Path temporary;
    private final Installer installer;
    private final FileHandle file;
    private final FileIoBuffer buffer;
    private long received;

    IncomingRun(FileStore files, Path temporary, Installer installer) throws IOException {
        this.files = files;
        this.temporary = temporary;
        this.installer = installer;
        this.file = files.create(temporary);
        this.buffer = new FileIoBuffer(RunFormat.BLOCK_BYTES);
    }

    /** Adds the next bytes of the file. */
    public void write(byte[] bytes, int offset, int length) throws IOException {
        buffer.grow(length, 0);
        RawMemory.copy(bytes, offset, buffer.address(), length);
        file.write(received, buffer.address(), length);
        received += length;
    }

    public long received() {
        return received;
    }

    /**
     * Verifies the file, and durably makes it that of the run. Without a reference it counts as released.
     *
     * @throws io.synap.replication.corruption.CorruptDataException if it is damaged, incomplete or that of another run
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
