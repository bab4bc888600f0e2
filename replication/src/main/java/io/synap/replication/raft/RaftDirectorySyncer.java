package io.synap.replication.raft;

import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Fsyncs the Raft storage directory. Thread-safe. Ratis syncs only its files, so a power cut could remove a new
 * segment, or bring back the vote and the term from before an election.
 */
final class RaftDirectorySyncer {

    /**
     * The resolution of modification times: changes within one tick of the system clock give the folder the same time.
     */
    private static final long MTIME_RESOLUTION_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The resolution on file systems without sub-second timestamps. */
    private static final long COARSE_MTIME_RESOLUTION_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * The number of parent directories to fsync: the Raft group's folder, Ratis' storage root, and the data directory.
     */
    private static final int PARENTS = 3;

    private final FileStore files;
    private final Path path;
    private final LongSupplier nanoClock;

    // Guarded by this.
    private @Nullable FileTime lastModified;
    private long changeDetectedNanos;
    private boolean synced;

    RaftDirectorySyncer(FileStore files, Path path, LongSupplier nanoClock) throws IOException {
        this.files = files;
        this.path = path;
        this.nanoClock = nanoClock;
        for (int i = 1; i <= PARENTS; i++) {
            files.syncDirectory(path.resolve("../".repeat(i)).normalize());
        }
    }

    /** Makes the directory entries durable. The fsync is skipped if the directory has not changed. */
    synchronized void sync() throws IOException {
        FileTime current = Files.getLastModifiedTime(path);
        long now = nanoClock.getAsLong();
        if (!current.equals(lastModified)) {
            lastModified = current;
            changeDetectedNanos = now;
            synced = false;
        }
        if (!synced) {
            files.syncDirectory(path);
            // A second change within the timestamp resolution would not change the modification time, so keep fsyncing
            // until that interval has passed. A timestamp of whole seconds suggests a coarse file system.
            synced = now - changeDetectedNanos
                    > (current.toMillis() % 1_000 == 0 ? COARSE_MTIME_RESOLUTION_NANOS : MTIME_RESOLUTION_NANOS);
        }
    }
}
