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
import io.synap.replication.tiering.HistoryFolder;
import io.synap.replication.tiering.RequiredHistoryFileList;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives a full sync into a subfolder of the data directory. The current data stays untouched until the received copy
 * is complete and verified; {@link #install} then replaces it at the next start. Confined to one thread.
 */
public final class FullSyncReceiver implements Closeable {
    /** The subdirectory of a full sync in progress. */
    public static final String FOLDER = "incoming";

    private static final Logger LOG = LoggerFactory.getLogger(FullSyncReceiver.class);
    /**
     * The marker file that exists once everything was received. It contains the name of the folder that the old data is
     * moved to.
     */
    private static final String COMPLETE_MARKER = "COMPLETE";
    /**
     * The marker file that exists while the received files are moved into place, after the old files were moved away.
     */
    private static final String MOVING_MARKER = "MOVING";

    /**
     * The marker file that takes the place of {@link #REPLACED} if the previous data is quarantined. It is installed with
     * the received files.
     */
    private static final String CATCHING_UP_MARKER = "CATCHING_UP";

    /** The folder that keeps the previous data until the replica has caught up. */
    private static final String REPLACED = "replaced";

    /** The folder for the data of a full sync that was itself replaced before it caught up. */
    private static final String DISCARDED = "discarded";
    /** The name prefix of folders with quarantined data. */
    public static final String DAMAGED = "damaged-";

    private final FileStore files;
    private final Path directory;
    private final Path folder;
    private final SnapshotInfo snapshot;
    private final FileHandle file;
    private final FileIoBuffer buffer = new FileIoBuffer(256 << 10);
    private long receivedBytes;
    private boolean complete;

    /** Starts a full sync, and deletes the leftovers of an earlier one. */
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
        file.write(receivedBytes, buffer.address(), length);
        receivedBytes += length;
    }

    /** The size of the snapshot. */
    public long expectedBytes() {
        return snapshot.bytes();
    }

    public long receivedBytes() {
        return receivedBytes;
    }

    /**
     * Verifies the received snapshot, and marks the full sync as ready to install at the next start.
     *
     * @param primaryManifest the manifest of the sending server
     * @param hashSeed the primary's seed for key hashing, which the replica adopts
     * @param lostOperations the number of local operations that the received copy lacks; if there are any, the old
     *     data is kept in a folder {@code damaged-…}
     */
    public void complete(
            StorageManifest primaryManifest,
            long hashSeed,
            PersistedClock time,
            ReplicaOfState replicaState,
            long lostOperations,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        file.sync();
        verify();
        // Create an empty log segment 1 that starts at the snapshot, so that the folder is a valid data directory.
        WalFiles.open(
                        files,
                        folder,
                        WalOptions.empty(),
                        primaryManifest.history().id(),
                        1,
                        List.of(),
                        snapshot.sequences(),
                        clock,
                        random)
                .close();
        ManifestFile.write(files, folder, new StorageManifest(primaryManifest.histories(), List.of(snapshot), 1));
        time.write(files, folder);
        HashSeed.write(files, folder, hashSeed);
        replicaState.write(files, folder);
        if (lostOperations > 0) {
            ChecksummedTextFile.write(files, folder, CATCHING_UP_MARKER, "");
        }
        ChecksummedTextFile.write(files, folder, COMPLETE_MARKER, oldDataFolder(lostOperations, clock) + "\n");
        complete = true;
    }

    /**
     * Chooses the folder for the old data. Data with operations that the primary lacks is quarantined. Other data goes
     * to {@link #REPLACED}, unless that folder still holds the last consistent data from before an earlier full sync.
     */
    private String oldDataFolder(long lostOperations, Clock clock) throws IOException {
        if (lostOperations > 0) {
            return DAMAGED + clock.millis();
        }
        return hasReplacedData(files, directory) ? DISCARDED : REPLACED;
    }

    /** Whether the directory has not caught up since its last full sync; see {@link #deleteReplaced}. */
    static boolean isCatchingUp(FileStore files, Path directory) throws IOException {
        return isComplete(files, directory)
                || hasReplacedData(files, directory)
                || files.exists(directory.resolve(CATCHING_UP_MARKER));
    }

    private static boolean hasReplacedData(FileStore files, Path directory) throws IOException {
        return files.exists(directory.resolve(REPLACED).resolve(ManifestFile.NAME));
    }

    /**
     * Makes the next start move the current data into a folder {@code damaged-…}, and continue empty.
     *
     * @param replicaState names the primary to resync from
     */
    public static void quarantine(FileStore files, Path directory, ReplicaOfState replicaState, Clock clock)
            throws IOException {
        Path folder = directory.resolve(FOLDER);
        files.createDirectories(folder);
        deleteAll(files, folder);
        replicaState.write(files, folder);
        ChecksummedTextFile.write(files, folder, COMPLETE_MARKER, DAMAGED + clock.millis() + "\n");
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
            // Free the space, in case the sync has failed because the disk is full.
            deleteAll(files, folder);
        }
    }

    /** Whether the next start replaces the data of the directory. */
    public static boolean isComplete(FileStore files, Path directory) throws IOException {
        Path folder = directory.resolve(FOLDER);
        return files.exists(folder.resolve(COMPLETE_MARKER)) || files.exists(folder.resolve(MOVING_MARKER));
    }

    /**
     * Replaces the data of a directory with a completed full sync, if there is one. After a crash at any point, the
     * next call continues.
     */
    public static void install(FileStore files, Path directory) throws IOException {
        Path folder = directory.resolve(FOLDER);
        if (files.exists(folder.resolve(COMPLETE_MARKER))) {
            // Phase 1: move the old data out of the directory.
            Path oldDataFolder = directory.resolve(ChecksummedTextFile.read(files, folder.resolve(COMPLETE_MARKER))
                    .strip());
            files.createDirectories(oldDataFolder);
            if (directory.relativize(oldDataFolder).toString().startsWith(DAMAGED)) {
                new HistoryFolder(files, directory).linkInto(oldDataFolder);
            }
            for (String name : files.list(directory)) {
                if (isDataFile(name)) {
                    files.rename(directory.resolve(name), oldDataFolder.resolve(name));
                }
            }
            files.syncDirectory(oldDataFolder);
            files.syncDirectory(directory);
            files.rename(folder.resolve(COMPLETE_MARKER), folder.resolve(MOVING_MARKER));
            files.syncDirectory(folder);
        }
        if (files.exists(folder.resolve(MOVING_MARKER))) {
            // Phase 2: move the received files into the directory.
            for (String name : files.list(folder)) {
                if (!name.equals(MOVING_MARKER)) {
                    files.rename(folder.resolve(name), directory.resolve(name));
                }
            }
            files.syncDirectory(directory);
            files.delete(folder.resolve(MOVING_MARKER));
            files.syncDirectory(folder);
        }
    }

    /** Returns whether a full sync replaces this file of a data directory. */
    public static boolean isDataFile(String name) {
        return name.equals(ManifestFile.NAME)
                || name.equals(PersistedClock.NAME)
                || name.equals(HashSeed.NAME)
                || name.equals(RequiredHistoryFileList.NAME)
                || name.equals(WalWatermark.NAME)
                || WalSegmentNames.isSegment(name)
                || SnapshotFiles.isSnapshot(name);
    }

    /**
     * Deletes the old data that a full sync has replaced, except quarantined data. Call this once the replica has
     * caught up to a consistent state.
     */
    public static void deleteReplaced(FileStore files, Path directory) {
        try {
            deleteAll(files, directory.resolve(REPLACED));
            deleteAll(files, directory.resolve(DISCARDED));
            if (files.exists(directory.resolve(CATCHING_UP_MARKER))) {
                files.delete(directory.resolve(CATCHING_UP_MARKER));
            }
        } catch (IOException e) {
            LOG.warn("{} could not be deleted", directory.resolve(REPLACED), e);
        }
    }

    /**
     * Durably deletes the files of earlier full syncs, except quarantined data. No full sync may be running, and the data
     * must be consistent.
     */
    public static void deleteLeftovers(FileStore files, Path directory) throws IOException {
        if (isComplete(files, directory)) {
            throw new IOException("it is about to install a full sync");
        }
        for (String name : List.of(FOLDER, REPLACED, DISCARDED)) {
            Path folder = directory.resolve(name);
            if (files.exists(folder)) {
                deleteAll(files, folder);
                files.syncDirectory(folder);
            }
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
