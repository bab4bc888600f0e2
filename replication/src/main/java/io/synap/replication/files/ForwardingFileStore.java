package io.synap.replication.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Delegates every call to another store, so that a subclass overrides only the calls that it changes. Thread-safe. */
public abstract class ForwardingFileStore implements FileStore {
    private final FileStore delegate;

    protected ForwardingFileStore(FileStore delegate) {
        this.delegate = delegate;
    }

    @Override
    public FileHandle create(Path file) throws IOException {
        return delegate.create(file);
    }

    @Override
    public FileHandle open(Path file) throws IOException {
        return delegate.open(file);
    }

    @Override
    public FileHandle openForReading(Path file) throws IOException {
        return delegate.openForReading(file);
    }

    @Override
    public boolean exists(Path file) throws IOException {
        return delegate.exists(file);
    }

    @Override
    public long size(Path file) throws IOException {
        return delegate.size(file);
    }

    @Override
    public boolean link(Path existing, Path name) throws IOException {
        return delegate.link(existing, name);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return delegate.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        delegate.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        delegate.rename(from, to);
    }

    @Override
    public void delete(Path file) throws IOException {
        delegate.delete(file);
    }

    @Override
    public void retire(Path file, long usedBytes) throws IOException {
        delegate.retire(file, usedBytes);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        delegate.syncDirectory(directory);
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return delegate.freeBytes(directory);
    }

    @Override
    public long totalBytes(Path directory) {
        return delegate.totalBytes(directory);
    }

    @Override
    public boolean isSameFileSystem(Path directory, Path other) throws IOException {
        return delegate.isSameFileSystem(directory, other);
    }

    @Override
    public Object identity(Path directory) throws IOException {
        return delegate.identity(directory);
    }

    @Override
    public Closeable watch(Path directory, Runnable action) {
        return delegate.watch(directory, action);
    }

    @Override
    public Closeable lock(Path file) throws IOException {
        return delegate.lock(file);
    }
}
