package io.synap.logs.offline;

import io.synap.logs.store.UploadedFileIds;
import java.nio.file.Path;

/**
 * One file of an analysis. Immutable.
 *
 * @param index its position among the files
 * @param name the name that it would have as an upload, from which its service name is derived
 * @param bytes its size before decompression, or {@link #UNKNOWN_SIZE}
 */
record LogInput(int index, Path path, String name, long bytes, boolean isBaseline) {
    static final Path STANDARD_INPUT = Path.of("-");
    static final String STANDARD_INPUT_NAME = "stdin";
    static final long UNKNOWN_SIZE = -1;

    String id() {
        return UploadedFileIds.of(index);
    }

    String displayPath() {
        return displayPath(path);
    }

    static String displayPath(Path path) {
        return path.equals(STANDARD_INPUT) ? STANDARD_INPUT_NAME : path.toString();
    }
}
