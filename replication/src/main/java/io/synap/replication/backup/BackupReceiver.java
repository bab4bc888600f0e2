package io.synap.replication.backup;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.WalScanResult;
import io.synap.replication.log.WalScanner;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.HistoryFolder;
import io.synap.replication.tiering.RequiredHistoryFileList;
import io.synap.replication.undo.UndoFolder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes the chunks of one {@link BackupExport} into an empty folder, which becomes a backup. Confined to one thread. */
final class BackupReceiver implements Closeable {
    private final FileStore files;
    private final Path target;
    private final HistoryFolder history;
    private final BackupCopyJob job;
    private final List<HistoryFileId> historyFiles = new ArrayList<>();
    private @Nullable StorageManifest manifest;

    // The file that is being written.
    private String name = "";
    private @Nullable FileHandle file;
    private long position;

    BackupReceiver(FileStore files, Path target) throws IOException {
        this.files = files;
        this.target = target;
        this.history = new HistoryFolder(files, target);
        this.job = new BackupCopyJob(files, target, target);
        job.resetTarget();
    }

    void write(BackupChunk chunk) throws IOException {
        byte[] content = chunk.content().toArray();
        if (chunk.file().equals(ManifestFile.NAME)) {
            manifest = ManifestFile.parse(new String(content, StandardCharsets.US_ASCII));
            return;
        }
        if (!chunk.file().equals(name)) {
            completeFile();
            name = chunk.file();
            Path path = registerFile();
            file = content.length == 0 ? null : files.create(path);
        }
        if (file != null) {
            try (FileIoBuffer buffer = new FileIoBuffer(content.length)) {
                RawMemory.copy(content, 0, buffer.address(), content.length);
                file.write(position, buffer.address(), content.length);
            }
            position += content.length;
        }
    }

    /** Returns the path for the current name. The name comes from the network, so it must not lead out of the folder. */
    private Path registerFile() throws IOException {
        HistoryFileId fileId = HistoryFileId.parse(name);
        if (fileId != null) {
            historyFiles.add(fileId);
            files.createDirectories(history.path());
            return history.path(fileId);
        }
        if (!BackupCopyJob.isDataFile(name)) {
            throw new IOException("the server has sent the unknown file '" + name + "'; use the version of the server");
        }
        if (name.equals(UndoFolder.CLOCK_OFFSETS)) {
            files.createDirectories(target.resolve(UndoFolder.NAME));
        }
        return target.resolve(name);
    }

    private void completeFile() throws IOException {
        if (file != null) {
            file.sync();
            job.addWrittenFile(name, position);
        }
        close();
        position = 0;
    }

    /** Verifies the files after the last chunk. */
    BackupReport finish() throws IOException {
        completeFile();
        StorageManifest received = manifest;
        if (received == null) {
            throw new IOException("the server has sent no manifest for " + target);
        }
        if (files.exists(target.resolve(UndoFolder.CLOCK_OFFSETS))) {
            files.syncDirectory(target.resolve(UndoFolder.NAME));
        }
        if (!historyFiles.isEmpty()) {
            history.sync();
            RequiredHistoryFileList.write(files, target, historyFiles);
            job.addWrittenFile(RequiredHistoryFileList.NAME, files.size(target.resolve(RequiredHistoryFileList.NAME)));
        }
        for (HistoryFileId fileId : historyFiles) {
            try {
                var _ = history.verify(fileId);
            } catch (IOException e) {
                job.recordLostHistoryFile(String.valueOf(e.getMessage()));
            }
        }
        checkEndOfLog(received.segmentAtLeast());
        return job.writeManifestAndVerify(received);
    }

    /** The last segment was cut after a record. Zeros at its end are damage, although they look like unused space. */
    private void checkEndOfLog(long segment) throws IOException {
        Path path = WalSegmentNames.path(target, segment);
        WalScanResult scan = new WalScanner(files, target, (_, _, _, _) -> {}).scan(List.of(segment));
        if (scan.end().offset() < files.size(path)) {
            job.markIncomplete("the end of " + path + " is damaged");
        }
    }

    @Override
    public void close() throws IOException {
        try (FileHandle _ = file) {
            file = null;
        }
    }
}
