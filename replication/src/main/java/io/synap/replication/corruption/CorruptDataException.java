package io.synap.replication.corruption;

import java.io.IOException;
import java.nio.file.Path;

/** Stored data is damaged. The message contains the file, the position and the problem. */
public final class CorruptDataException extends IOException {
    private final Path file;
    private final long offset;
    private final String problem;

    public CorruptDataException(Path file, long offset, String problem) {
        super(file + " at byte " + offset + ": " + problem);
        this.file = file;
        this.offset = offset;
        this.problem = problem;
    }

    public Path file() {
        return file;
    }

    /** The problem, without the position. */
    public String problem() {
        return problem;
    }

    /** The position and the problem. */
    public String describe() {
        return file + " at byte " + offset + ": " + problem;
    }
}
