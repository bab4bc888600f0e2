package io.synap.server.cli;

import io.synap.replication.DataDirectory;
import io.synap.replication.UnusableDataDirectoryException;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileLockedException;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Checks the folders that a user names, before a command writes to them. Stateless. */
final class DataDirectoryChecks {
    private DataDirectoryChecks() {}

    /** Whether the folder exists and has a file of a server or a backup. */
    static boolean hasData(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return false;
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).anyMatch(DataDirectoryChecks::isDataFile);
        }
    }

    private static boolean isDataFile(String name) {
        return name.equals(ManifestFile.NAME)
                || name.equals(PersistedClock.NAME)
                || name.equals(DataDirectory.UNFINISHED)
                || WalSegmentNames.isSegment(name)
                || SnapshotFiles.isSnapshot(name);
    }

    /** Refuses a file, such as a packed backup, in place of a folder. */
    static void refuseFile(Path folder) throws IOException {
        if (Files.isRegularFile(folder)) {
            throw new IOException(folder + " is a file, but a folder is needed. If it is an archive, unpack it first.");
        }
    }

    /** Refuses an existing folder without Synap files, which would otherwise be reported as damaged data. */
    static void refuseUnrelatedFolder(Path folder) throws IOException {
        if (Files.isDirectory(folder) && !hasData(folder)) {
            throw new IOException(folder.toAbsolutePath().normalize()
                    + " contains no data of Synap: no MANIFEST, no log and no snapshot. Check the name of the folder.");
        }
    }

    /** Whether another process, usually a server, has locked the folder. */
    static boolean isInUse(Path folder) throws IOException {
        try {
            DataDirectory.lock(folder, new DiskFileStore()).close();
            return false;
        } catch (UnusableDataDirectoryException e) {
            if (e.getCause() instanceof FileLockedException) {
                return true;
            }
            throw e;
        }
    }
}
