package io.synap.replication.undo;

import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.ForwardingFileStore;
import io.synap.replication.tiering.HistoryFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * The file system as a server with an undo archive sees it. Thread-safe.
 *
 * <p>Retired files move into the archive, and their space counts as free. A write that finds the disk full takes that
 * space back and is repeated. So no other part of the server knows of the archive, or refuses a write because of it.
 */
final class ArchivingFileStore extends ForwardingFileStore {
    private final Path directory;
    private final UndoArchive archive;

    ArchivingFileStore(FileStore files, Path directory, UndoArchive archive) {
        super(files);
        this.directory = directory;
        this.archive = archive;
    }

    @Override
    public void retire(Path file, long usedBytes) throws IOException {
        archive.retire(file, usedBytes);
    }

    @Override
    public long freeBytes(Path folder) throws IOException {
        return archive.bytes() > 0 && sharesDisk(folder) ? archive.availableBytes(folder) : super.freeBytes(folder);
    }

    @Override
    public void syncDirectory(Path folder) throws IOException {
        if (folder.endsWith(HistoryFolder.NAME)) {
            archive.syncHistory();
        }
        super.syncDirectory(folder);
    }

    @Override
    public FileHandle create(Path file) throws IOException {
        while (true) {
            long archivedBytes = archive.bytes();
            try {
                return new Handle(file, super.create(file));
            } catch (IOException e) {
                reclaimOrThrow(file, archivedBytes, e);
            }
        }
    }

    @Override
    public FileHandle open(Path file) throws IOException {
        return new Handle(file, super.open(file));
    }

    private boolean sharesDisk(Path folder) throws IOException {
        return folder.equals(directory) || isSameFileSystem(directory, folder);
    }

    private void reclaimOrThrow(Path file, long archivedBytes, IOException failure) throws IOException {
        boolean mayRetry;
        try {
            mayRetry = FileErrors.isFull(failure)
                    && sharesDisk(Objects.requireNonNullElse(file.getParent(), directory))
                    && archive.reclaim(archivedBytes);
        } catch (IOException e) {
            failure.addSuppressed(e);
            throw failure;
        }
        if (!mayRetry) {
            throw failure;
        }
    }

    private final class Handle implements FileHandle {
        private final Path path;
        private final FileHandle file;

        Handle(Path path, FileHandle file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public void write(long position, long address, long length) throws IOException {
            while (true) {
                long archivedBytes = archive.bytes();
                try {
                    file.write(position, address, length);
                    return;
                } catch (IOException e) {
                    reclaimOrThrow(path, archivedBytes, e);
                }
            }
        }

        @Override
        public void allocate(long size) throws IOException {
            while (true) {
                long archivedBytes = archive.bytes();
                try {
                    file.allocate(size);
                    return;
                } catch (IOException e) {
                    reclaimOrThrow(path, archivedBytes, e);
                }
            }
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public long read(long position, long address, long length) throws IOException {
            return file.read(position, address, length);
        }

        @Override
        public void setSize(long size) throws IOException {
            file.setSize(size);
        }

        @Override
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
