package io.synap.replication.raft;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Syncs files that are written without a channel. On macOS, only a channel's {@code force} flushes the drive's cache. An
 * asynchronous channel does so on the calling thread, and an interrupt does not close it. Thread-safe, no state.
 */
final class FullFsync {
    private FullFsync() {}

    /** Opens an existing file for its syncs. Open it before the writes, because Linux reports only later write errors. */
    static AsynchronousFileChannel open(Path file) throws IOException {
        return AsynchronousFileChannel.open(file, StandardOpenOption.WRITE);
    }
}
