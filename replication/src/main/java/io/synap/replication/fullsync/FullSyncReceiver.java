package io.synap.replication.fullsync;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WalWatermark;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.RequiredRunsFile;
import io.synap.replication.tiering.RunFolder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives a full sync into a folder of the data directory. Confined to one thread. The present data stays as it is
 * until the copy is complete and verified; the next start replaces it.
 */
public final class FullSyncReceiver implements Closeable {
    /** The subdirectory of a full sync in progress. */
    public static final String FOLDER = "incoming";

    private static final Logger LOG = LoggerFactory.getLogger(FullSyncReceiver.class);
    /** Exists once everything was received; contains the name of the folder for the present data. */
    private static final String COMPLETE = "COMPLETE";
    /** Exists while the received files are moved to their place, after the present ones were moved away. */
    private static final String MOVING = "MOVING";

    private static final String REPLACED = "replaced";
    private static final String DISCARDED = "discarded";
    /** The name prefix of folders with quarantined data. */
    public static final String DAMAGED = "damaged-";

    private final FileStore files;
    private final Path directory;
    private final Path folder;
    private final SnapshotInfo snapshot;
    private final FileHandle file;
    private final FileIoBuffer buffer = new FileIoBuffer(256 << 10);
    private long received;
    private boolean complete;

    /** Begins a copy, and deletes what is left of an earlier one. */
    public FullSyncReceiver(FileStore files, Path directory, SnapshotInfo snapshot) throws IOException {
        this.files = files;
        this.directory = directory;
        this.folder = directory.resolve(FOLDER);
        this.snapshot = snapshot;
        files.createDirectories(folder);
        deleteAll(files, folder);
        this.file = files.create(snapshot.path(folder));
    }

    /** Adds the next bytes of the snapshot. */
    public void write(byte[] bytes, int offset, int length) throws IOException {
        buffer.grow(length, 0);
        RawMemory.copy(bytes, offset, buffer.address(), length);
        file.write(received, buffer.address(), length);
        received += length;
    }

    /** The size of the snapshot. */
    public long expected() {
        return snapshot.bytes();
    }

    public long received() {
        return received;
    }

    /**
     * Verifies what was received, and lets the next start use it.
     *
     * @param source the manifest of the other server
     * @param givenUp how many operations of the present data the copy lacks; if there are any, the present data is kept in a
     *     folder {@code damaged-…}
     */
    public void complete(
            StorageManifest source,
            long hashSeed,
            PersistedClock time,
            ReplicaOfState following,
            long givenUp,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        file.sync();
        verify();
        WalFiles.open(
                        files,
                        folder,
                        WalOptions.empty(),
                        source.history().id(),
                        1,
                        List.of(),
                        snapshot.sequences(),
                        clock,
                        random)
                .close();
        ManifestFile.write(files, folder, new StorageManifest(source.histories(), List.of(snapshot), 1));
        time.write(files, folder);
        HashSeed.write(files, folder, hashSeed);
        following.write(files, folder);
        ChecksummedTextFile.write(files, folder, COMPLETE, aside(givenUp, clock) + "\n");
        complete = true;
    }

    /** Where the present data goes. If it is itself a copy that was never complete, the data before it stays. */
    private String aside(long givenUp, Clock clock) throws IOException {
        if (givenUp > 0) {
            return DAMAGED + clock.millis();
        }
        return files.exists(directory.resolve(REPLACED).resolve(ManifestFile.NAME)) ? DISCARDED : REPLACED;
    }

    /**
     * Lets the next start put the present data into a folder {@code damaged-…}, and continue without any.
     *
     * @param following where the data shall be copied from
     */
    public static void quarantine(FileStore files, Path directory, ReplicaOfState following, Clock clock)
            throws IOException {
        Path folder = directory.resolve(FOLDER);
        files.createDirectories(folder);
        deleteAll(files, folder);
        following.write(files, folder);
        ChecksummedTextFile.write(files, folder, COMPLETE, DAMAGED + clock.millis() + "\n");
    }

    private void verify() throws IOException {
        Path path = snapshot.path(folder);
        try (SnapshotReader reader = new SnapshotReader(files, path)) {
            if (!reader.info().equals(snapshot)) {
                throw new CorruptDataException(path, 0, "this is not the snapshot that was announced");
            }
            reader.verify();
        }
    }

    @Override
    public void close() throws IOException {
        buffer.close();
        file.close();
        if (!complete) {
            // A disk that was too small for it has its space again.
            deleteAll(files, folder);
        }
    }

    /** Whether the next start replaces the data of the directory. */
    public static boolean isComplete(FileStore files, Path directory) throws IOException {
        Path folder = directory.resolve(FOLDER);
        return files.exists(folder.resolve(COMPLETE)) || files.exists(folder.resolve(MOVING));
    }

    /** Replaces the data of a directory by a complete copy, if there is one. A crash at any point only repeats it. */
    public static void install(FileStore files, Path directory) throws IOException {
        Path folder = directory.resolve(FOLDER);
        if (files.exists(folder.resolve(COMPLETE))) {
            Path aside = directory.resolve(
                    ChecksummedTextFile.read(files, folder.resolve(COMPLETE)).strip());
            files.createDirectories(aside);
            if (directory.relativize(aside).toString().startsWith(DAMAGED)) {
                new RunFolder(files, directory).linkInto(aside);
            }
            for (String name : files.list(directory)) {
                if (isData(name)) {
                    files.rename(directory.resolve(name), aside.resolve(name));
                }
            }
            files.syncDirectory(aside);
            files.syncDirectory(directory);
            files.rename(folder.resolve(COMPLETE), folder.resolve(MOVING));
            files.syncDirectory(folder);
        }
        if (files.exists(folder.resolve(MOVING))) {
            for (String name : files.list(folder)) {
                if (!name.equals(MOVING)) {
                    files.rename(folder.resolve(name), directory.resolve(name));
                }
            }
            files.syncDirectory(directory);
            files.delete(folder.resolve(MOVING));
            files.syncDirectory(folder);
        }
    }

    /** Whether a file of a data directory is replaced by a copy. */
    public static boolean isData(String name) {
        return name.equals(ManifestFile.NAME)
                || name.equals(PersistedClock.NAME)
                || name.equals(HashSeed.NAME)
                || name.equals(RequiredRunsFile.NAME)
                || name.equals(WalWatermark.NAME)
                || WalSegmentNames.isSegment(name)
                || SnapshotFiles.isSnapshot(name);
    }

    /** Deletes data that a copy has replaced, and that the copy contains, once the copy is the state of one moment. */
    public static void deleteReplaced(FileStore files, Path directory) {
        try {
            deleteAll(files, directory.resolve(REPLACED));
            deleteAll(files, directory.resolve(DISCARDED));
        } catch (IOException failed) {
            LOG.warn("{} could not be deleted", directory.resolve(REPLACED), failed);
        }
    }

    private static void deleteAll(FileStore files, Path folder) throws IOException {
        if (files.exists(folder)) {
            for (String name : files.list(folder)) {
                files.delete(folder.resolve(name));
            }
        }
    }
}
