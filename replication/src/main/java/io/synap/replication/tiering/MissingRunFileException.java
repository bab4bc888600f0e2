package io.synap.replication.tiering;

import java.io.IOException;
import java.nio.file.Path;

/** The file of a run does not exist. */
final class MissingRunFileException extends IOException {
    MissingRunFileException(Path file, IOException cause) {
        super(file + " is missing", cause);
    }
}
