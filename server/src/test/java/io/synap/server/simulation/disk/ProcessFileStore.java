package io.synap.server.simulation.disk;

import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** One process's access to a {@link SimulatedDisk}. It adds the fsync latency, and ends with a crash. Confined to the simulation. */
final class ProcessFileStore implements FileStore {
    private static final long DISK_BYTES = 100L << 30;

    private final FileStore files;
    private final SimulatedProcess process;
    private final LongSupplier syncNanos;
    private final Consumer<Path> onDurableRename;
    private final List<Path> unsyncedRenames = new ArrayList<>();

    ProcessFileStore(
            FileStore files, SimulatedProcess process, LongSupplier syncNanos, Consumer<Path> onDurableRename) {
        this.onDurableRename = onDurableRename;
        this.files = files;
        this.process = process;
        this.syncNanos = syncNanos;
    }

    private FileStore filesIfAlive() throws IOException {
        if (process.isCrashed()) {
            throw new IOException("the process has crashed");
        }
        return files;
    }

    /** An interrupt fails the fsync, as it does on a {@code FileChannel}. */
    private void awaitSyncLatency() throws IOException {
        try {
            Thread.sleep(Duration.ofNanos(syncNanos.getAsLong()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ClosedByInterruptException();
        }
    }

    @Override
    public FileHandle create(Path file) throws IOException {
        return new Handle(filesIfAlive().create(file));
    }

    @Override
    public FileHandle open(Path file) throws IOException {
        return new Handle(filesIfAlive().open(file));
    }

    @Override
    public FileHandle openForReading(Path file) throws IOException {
        return new Handle(filesIfAlive().openForReading(file));
    }

    @Override
    public boolean exists(Path file) throws IOException {
        return filesIfAlive().exists(file);
    }

    @Override
    public boolean link(Path existing, Path name) throws IOException {
        return filesIfAlive().link(existing, name);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return filesIfAlive().list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        filesIfAlive().createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        filesIfAlive().rename(from, to);
        unsyncedRenames.add(to);
    }

    @Override
    public void delete(Path file) throws IOException {
        filesIfAlive().delete(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        awaitSyncLatency();
        filesIfAlive().syncDirectory(directory);
        List<Path> durable = unsyncedRenames.stream()
                .filter(file -> directory.equals(file.getParent()))
                .toList();
        unsyncedRenames.removeAll(durable);
        durable.forEach(onDurableRename);
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return Math.min(DISK_BYTES, filesIfAlive().freeBytes(directory));
    }

    @Override
    public Object identity(Path directory) throws IOException {
        return filesIfAlive().identity(directory);
    }

    @Override
    public Closeable lock(Path file) throws IOException {
        return filesIfAlive().lock(file);
    }

    /** An open file. The file system invalidates it when the process crashes. */
    private final class Handle implements FileHandle {
        private final FileHandle file;

        Handle(FileHandle file) {
            this.file = file;
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void write(long position, long address, long length) throws IOException {
            file.write(position, address, length);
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
        public void allocate(long size) throws IOException {
            file.allocate(size);
        }

        @Override
        public void sync() throws IOException {
            awaitSyncLatency();
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
