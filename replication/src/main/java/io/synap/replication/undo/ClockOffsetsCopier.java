package io.synap.replication.undo;

import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;

/** Lets a restored directory convert wall times as its source does, also across steps of the clock. Stateless. */
public final class ClockOffsetsCopier {
    private ClockOffsetsCopier() {}

    public static void copy(FileStore files, Path source, Path target) throws IOException {
        if (files.exists(source.resolve(UndoFolder.NAME).resolve(ClockOffsets.NAME))) {
            ClockOffsets.read(files, source).write(files, target.resolve(UndoFolder.NAME));
        }
    }
}
