package io.synap.replication.tiering;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a history file does not exist. */
final class MissingHistoryFileException extends IOException {
    MissingHistoryFileException(Path file, IOException cause) {
        super(file + " is missing", cause);
    }
}
