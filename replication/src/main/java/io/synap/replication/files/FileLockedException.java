package io.synap.replication.files;

import java.io.IOException;

/** The lock is already taken. */
public final class FileLockedException extends IOException {
    public FileLockedException(String message) {
        super(message);
    }
}
