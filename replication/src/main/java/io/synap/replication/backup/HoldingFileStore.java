package io.synap.replication.backup;

import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.ForwardingFileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Keeps chosen files open, so that they stay readable if a server deletes them. Thread-safe. */
final class HoldingFileStore extends ForwardingFileStore {
    private final Map<Path, FileHandle> held = new ConcurrentHashMap<>();

    HoldingFileStore(FileStore files) {
        super(files);
    }

    /** Opens a file that is not held yet. */
    void hold(Path file) throws IOException {
        held.put(file, super.openForReading(file));
    }

    void release() throws IOException {
        for (FileHandle handle : held.values()) {
            handle.close();
        }
        held.clear();
    }

    @Override
    public FileHandle openForReading(Path file) throws IOException {
        FileHandle handle = held.get(file);
        return handle == null ? super.openForReading(file) : new SharedHandle(handle);
    }

    @Override
    public long size(Path file) throws IOException {
        FileHandle handle = held.get(file);
        return handle == null ? super.size(file) : handle.size();
    }

    @Override
    public boolean exists(Path file) throws IOException {
        return held.containsKey(file) || super.exists(file);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        Stream<String> heldNames = held.keySet().stream()
                .filter(file -> directory.equals(file.getParent()))
                .map(file -> String.valueOf(file.getFileName()));
        return Stream.concat(super.list(directory).stream(), heldNames)
                .distinct()
                .sorted()
                .toList();
    }

    private record SharedHandle(FileHandle file) implements FileHandle {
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
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public void close() {
            // The store closes the file.
        }
    }
}
