package io.synap.server.cluster.replica;

import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;

/** The file that keeps a replica from following its primary, see {@link ReplicationService#detach}. Stateless. */
public final class DetachedMarker {
    private static final String NAME = "DETACHED";

    private DetachedMarker() {}

    static boolean exists(FileStore files, Path directory) throws IOException {
        return files.exists(directory.resolve(NAME));
    }

    static void write(FileStore files, Path directory) throws IOException {
        ChecksummedTextFile.write(files, directory, NAME, "synap-detached 1\n");
    }

    /** Deletes the file durably, if it exists. */
    public static void delete(FileStore files, Path directory) throws IOException {
        if (exists(files, directory)) {
            files.delete(directory.resolve(NAME));
            files.syncDirectory(directory);
        }
    }
}
