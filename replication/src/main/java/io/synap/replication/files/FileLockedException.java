package io.synap.replication.files;

import java.io.IOException;

/** Thrown if a file or directory is already locked, by another process or by this one. */
public final class FileLockedException extends IOException {
    public FileLockedException(String message) {
        super(message);
    }
}
