package io.synap.protocol.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** Renames a file so that a power failure cannot undo it. Stateless. */
public final class DurableRename {
    private DurableRename() {}

    /** Replaces the target atomically with a synced file of the same directory, and syncs that directory. */
    public static void replace(Path synced, Path target) throws IOException {
        // The directory is opened first, so that a failure to open it leaves the target unchanged.
        try (FileChannel directory =
                FileChannel.open(target.toAbsolutePath().resolveSibling("."), StandardOpenOption.READ)) {
            Files.move(synced, target, StandardCopyOption.ATOMIC_MOVE);
            directory.force(true);
        }
    }
}
