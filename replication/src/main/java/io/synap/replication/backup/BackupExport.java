package io.synap.replication.backup;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.NodePersistence;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.undo.UndoFolder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One point in time of a running server's data, which is read in chunks: the manifest, the newest snapshot, the log
 * after it, and their history files. Thread-safe; its methods block.
 *
 * <p>Opening an export costs one fsync, and copies nothing. It keeps the snapshot and the segments open, so they stay
 * readable if the server deletes them. Its history files are not deleted until it is closed.
 */
public final class BackupExport implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupExport.class);
    private static final long WHOLE_FILE = Long.MAX_VALUE;

    private record OpenFile(String name, FileHandle handle, long length) {}

    private final NodePersistence persistence;
    private final FileStore files;
    private final FileIoBuffer buffer = new FileIoBuffer(BackupChunk.BYTES_MAX);
    private final Deque<OpenFile> openFiles = new ArrayDeque<>();
    private final Deque<HistoryFileId> historyFiles = new ArrayDeque<>();

    private HistoryFileStore.Pin historyPin = () -> {};

    /** The read position in the first open file. */
    private long position;

    private Optional<BackupChunk> lastChunk = Optional.empty();
    private long lastChunkNumber;
    private boolean isClosed;

    private BackupExport(NodePersistence persistence) {
        this.persistence = persistence;
        this.files = persistence.files();
    }

    /**
     * Opens an export that has all operations that were logged before this call.
     *
     * @throws IOException also if a snapshot completes meanwhile; the caller may retry
     */
    public static BackupExport open(NodePersistence persistence) throws IOException {
        BackupExport export = new BackupExport(persistence);
        try {
            export.selectFiles();
            return export;
        } catch (IOException | RuntimeException e) {
            export.close();
            throw e;
        }
    }

    private synchronized void selectFiles() throws IOException {
        Path directory = persistence.directory();
        OperationLog log = persistence.log();
        StorageManifest manifest = persistence.manifest().manifest();
        Optional<SnapshotInfo> snapshot = manifest.snapshots().stream().findFirst();
        log.awaitSynced(log.appended());
        WalPosition end = log.syncedFilePosition();
        if (snapshot.isPresent()) {
            openFile(snapshot.get().path(directory), WHOLE_FILE);
        }
        for (long segment :
                log.segmentsFrom(snapshot.map(SnapshotInfo::sequences).orElse(ShardSequenceVector.ZERO))) {
            if (segment < end.segment()) {
                openFile(WalSegmentNames.path(directory, segment), WHOLE_FILE);
            }
        }
        openFile(WalSegmentNames.path(directory, end.segment()), end.offset());
        for (String name : List.of(PersistedClock.NAME, FeatureLevelFile.NAME, UndoFolder.CLOCK_OFFSETS)) {
            if (files.exists(directory.resolve(name))) {
                openFiles.add(new OpenFile(name, files.openForReading(directory.resolve(name)), WHOLE_FILE));
            }
        }
        historyFiles.addAll(persistence.historyFiles().filesNeededSinceNewestSnapshot());
        historyPin = persistence.historyFiles().preventDeletion(historyFiles);
        // Without a further snapshot, none of these files was deleted before it was held.
        if (!manifest.equals(persistence.manifest().manifest())) {
            throw new IOException("a snapshot has completed meanwhile");
        }
        StorageManifest copied = manifest.withSnapshots(snapshot.stream().toList())
                .withSegmentAtLeast(end.segment())
                .copied();
        lastChunk = Optional.of(new BackupChunk(ManifestFile.NAME, Bytes.utf8(ManifestFile.print(copied))));
    }

    private void openFile(Path path, long length) throws IOException {
        openFiles.add(new OpenFile(path.getFileName().toString(), files.openForReading(path), length));
    }

    /**
     * Returns a chunk, or empty at the end.
     *
     * @param number counts from 0; only the last request can be repeated
     */
    public synchronized Optional<BackupChunk> read(long number) throws IOException {
        if (!isClosed && number == lastChunkNumber + 1) {
            lastChunk = readNext();
            lastChunkNumber = number;
        }
        if (number != lastChunkNumber) {
            throw new IOException("chunk " + number + " of the backup is not available");
        }
        return lastChunk;
    }

    private Optional<BackupChunk> readNext() throws IOException {
        while (!openFiles.isEmpty() || !historyFiles.isEmpty()) {
            if (openFiles.isEmpty()) {
                boolean exists = openHistoryFile(historyFiles.element());
                HistoryFileId fileId = historyFiles.remove();
                if (!exists) {
                    return Optional.of(new BackupChunk(fileId.toString(), Bytes.utf8("")));
                }
            }
            OpenFile file = openFiles.element();
            long wanted = Math.min(BackupChunk.BYTES_MAX, file.length() - position);
            int count = (int) file.handle().read(position, buffer.address(), wanted);
            if (count > 0) {
                position += count;
                return Optional.of(new BackupChunk(file.name(), Bytes.of(RawMemory.toArray(buffer.address(), count))));
            }
            if (wanted > 0 && file.length() != WHOLE_FILE) {
                throw new IOException(file.name() + " is truncated");
            }
            position = 0;
            openFiles.remove().handle().close();
        }
        return Optional.empty();
    }

    /** Returns false if the file is lost. A damaged file is sent, because its other blocks are readable. */
    private boolean openHistoryFile(HistoryFileId fileId) throws IOException {
        DiskHistoryFileStore store = persistence.historyFiles();
        if (!store.isStored(fileId)) {
            try {
                // This waits for a pending write.
                store.openForSending(fileId).close();
            } catch (IOException e) {
                LOG.warn("the backup will be incomplete: {}", e.getMessage());
            }
        }
        Path path = store.path(fileId);
        if (!files.exists(path) || files.size(path) == 0) {
            return false;
        }
        openFile(path, WHOLE_FILE);
        return true;
    }

    @Override
    public synchronized void close() throws IOException {
        isClosed = true;
        try (HistoryFileStore.Pin _ = historyPin;
                buffer) {
            while (!openFiles.isEmpty()) {
                openFiles.remove().handle().close();
            }
        }
    }
}
