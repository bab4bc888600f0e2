package io.synap.replication.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The functions of the file system that durable storage needs. Thread-safe.
 *
 * <p>Data is durable only after it was synced: a file's content by {@link FileHandle#sync}, its existence and name by
 * {@link #syncDirectory}.
 */
public interface FileStore {
    /** Creates a new file for reading and writing. */
    FileHandle create(Path file) throws IOException;

    /** Opens an existing file for reading and writing. */
    FileHandle open(Path file) throws IOException;

    /** Opens an existing file for reading. */
    FileHandle openForReading(Path file) throws IOException;

    boolean exists(Path file) throws IOException;

    default long size(Path file) throws IOException {
        try (FileHandle handle = openForReading(file)) {
            return handle.size();
        }
    }

    /** Gives a file a further name, as a hard link. Returns false if the file system cannot do that for these paths. */
    default boolean link(Path existing, Path name) throws IOException {
        return false;
    }

    /** The names of a directory's regular files, sorted. */
    List<String> list(Path directory) throws IOException;

    /** Creates a directory and its parents if they do not exist; new ones are durable. */
    void createDirectories(Path directory) throws IOException;

    /** Renames atomically, replacing the target if it exists. */
    void rename(Path from, Path to) throws IOException;

    void delete(Path file) throws IOException;

    /**
     * Removes a snapshot, a log segment or a history file that recovery no longer needs. A store with an undo archive
     * keeps it there.
     *
     * @param usedBytes the length of its content if preallocated space follows that, otherwise {@code Long.MAX_VALUE}
     */
    default void retire(Path file, long usedBytes) throws IOException {
        delete(file);
    }

    /** Makes the creations, renames and deletions in a directory durable. */
    void syncDirectory(Path directory) throws IOException;

    /** The free bytes in the file system of the directory. */
    long freeBytes(Path directory) throws IOException;

    /** The size of the file system of the directory; 0 if it is unknown. */
    default long totalBytes(Path directory) {
        return 0;
    }

    /** Whether two existing paths share their disk space, so that a file can be renamed from one to the other. */
    default boolean isSameFileSystem(Path directory, Path other) throws IOException {
        return true;
    }

    /**
     * Identifies a directory independently of its name. A deleted directory has no identity, and a new one has another.
     */
    Object identity(Path directory) throws IOException;

    /**
     * Runs the action on a separate thread after the directory, or something in it, was deleted or renamed. The call
     * may be late or spurious, so the action must check the directory.
     */
    default Closeable watch(Path directory, Runnable action) {
        return () -> {};
    }

    /**
     * Takes an exclusive lock on a file, which is created if necessary, and on its directory. The lock is held until it
     * is closed or the process ends. Deleting the file does not release it.
     *
     * @throws FileLockedException if another process, or this one, already holds the lock
     */
    Closeable lock(Path file) throws IOException;
}
