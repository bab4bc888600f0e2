package io.synap.replication.files;

import java.io.Closeable;
import java.io.IOException;

/** An open file with access by position. Thread-safe if the ranges do not overlap. */
public interface FileHandle extends Closeable {
    long size() throws IOException;

    /** Writes the whole range of native memory. If it throws an exception, any part may be written. */
    void write(long position, long address, long length) throws IOException;

    /** Reads up to this length or to the end of the file; returns the number of bytes read. */
    long read(long position, long address, long length) throws IOException;

    /** Truncates the file, or extends it with zeros. */
    void setSize(long size) throws IOException;

    /**
     * Extends a file with zeros and reserves the disk space, so that later writes cannot fail because the disk is full.
     * If the file system does not support that, only the size is set.
     */
    default void allocate(long size) throws IOException {
        setSize(size);
    }

    /**
     * Makes content and size durable. After a failure the state on disk is unknown, so it must never be called again.
     */
    void sync() throws IOException;
}
