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

    /** Changes within one tick of the system's clock give the folder the same time. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The tick of file systems that keep no parts of seconds. */
    private static final long COARSE_TICK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The folders of the cluster and of all clusters, which Ratis creates too, and the data directory. */
    private static final int PARENTS = 3;

    private final FileStore files;
    private final Path path;
    private final LongSupplier nanos;

    // Guarded by this.
    private @Nullable FileTime modified;
    private long noticedNanos;
    private boolean synced;

    RaftDirectorySyncer(FileStore files, Path path, LongSupplier nanos) throws IOException {
        this.files = files;
        this.path = path;
        this.nanos = nanos;
        for (int i = 1; i <= PARENTS; i++) {
            files.syncDirectory(path.resolve("../".repeat(i)).normalize());
        }
    }

    /** Makes the names in the folder durable. Unless they have changed, that takes no access to the disk. */
    synchronized void sync() throws IOException {
        FileTime current = Files.getLastModifiedTime(path);
        long now = nanos.getAsLong();
        if (!current.equals(modified)) {
            modified = current;
            noticedNanos = now;
            synced = false;
        }
        if (!synced) {
            files.syncDirectory(path);
            synced = now - noticedNanos > (current.toMillis() % 1_000 == 0 ? COARSE_TICK_NANOS : TICK_NANOS);
        }
    }
}
