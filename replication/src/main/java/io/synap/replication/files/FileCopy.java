package io.synap.replication.files;

import java.io.IOException;
import java.nio.file.Path;

/** Copies files durably. Thread-safe, no state. */
public final class FileCopy {
    private static final long CHUNK_BYTES = 1 << 20;

    private FileCopy() {}

    /** Copies at most this many bytes to a new file and syncs it; returns the number of bytes. */
    public static long copy(FileStore files, Path from, Path to, long bytesMax) throws IOException {
        try (FileHandle source = files.openForReading(from);
                FileHandle target = files.create(to)) {
            return copy(from, source, target, bytesMax);
        }
    }

    /** Writes the first bytes of a file again in place, and syncs them. */
    public static void rewrite(FileStore files, Path path, long bytesMax) throws IOException {
        try (FileHandle file = files.open(path)) {
            copy(path, file, file, bytesMax);
        }
    }

    private static long copy(Path from, FileHandle source, FileHandle target, long bytesMax) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(CHUNK_BYTES)) {
            long bytes = Math.min(source.size(), bytesMax);
            for (long done = 0; done < bytes; ) {
                long read = source.read(done, buffer.address(), Math.min(CHUNK_BYTES, bytes - done));
                if (read == 0) {
                    throw new IOException(from + " was truncated while it was copied");
                }
                target.write(done, buffer.address(), read);
                done += read;
            }
            target.sync();
            return bytes;
        }
    }
}
