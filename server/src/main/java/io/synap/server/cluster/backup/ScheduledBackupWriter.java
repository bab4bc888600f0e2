package io.synap.server.cluster.backup;

import io.synap.protocol.text.ByteSize;
import io.synap.replication.NodePersistence;
import io.synap.replication.backup.ScheduledBackupFolder;
import io.synap.replication.backup.ScheduledBackupName;
import io.synap.replication.files.FileStore;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.server.config.PersistenceConfig;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/**
 * Writes a cluster backup of this server into a local folder, as a client would download it. Every file is therefore a
 * copy, and never a hard link. Thread-safe.
 */
record ScheduledBackupWriter(
        BackupCoordinator coordinator, NodePersistence persistence, PersistenceConfig config, Path folder) {
    private static final int BUFFER_BYTES = 64 << 10;

    /** Locks the folder for a series. */
    ScheduledBackupFolder open(int series) throws IOException {
        if (folder.toRealPath().startsWith(persistence.directory().toRealPath())) {
            throw new IOException(folder + " leads into the data folder");
        }
        return new ScheduledBackupFolder(folder, series);
    }

    /** Blocks until the backup is verified. */
    void write(ScheduledBackupFolder target, ScheduledBackupName name) throws IOException {
        Pipe pipe = Pipe.open();
        CompletableFuture<RuntimeException> senderFailure = new CompletableFuture<>();
        try (InputStream in = Channels.newInputStream(pipe.source());
                OutputStream out = Channels.newOutputStream(pipe.sink())) {
            var _ = coordinator.start(writer -> send(writer, out, senderFailure));
            target.add(name, new BufferedInputStream(guardDataDisk(in), BUFFER_BYTES));
        } catch (IOException e) {
            // The receiver has then only seen the end of the stream.
            if (senderFailure.isDone()) {
                throw senderFailure.join();
            }
            throw e;
        }
    }

    private static boolean send(
            BackupCoordinator.Writer writer, OutputStream out, CompletableFuture<RuntimeException> failure) {
        try (out) {
            try {
                writer.writeTo(out);
            } catch (RuntimeException e) {
                failure.complete(e);
            }
            return true;
        } catch (IOException e) {
            // Only the receiver breaks the pipe, and it reports its reason.
            throw new UncheckedIOException(e);
        }
    }

    private InputStream guardDataDisk(InputStream in) {
        return new FilterInputStream(in) {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                requireFreeSpace();
                return super.read(target, offset, length);
            }
        };
    }

    /**
     * Ends a backup before it takes the space that the server needs for its log, its next snapshot and its history
     * files. The two folders can share a disk or a storage pool, in which case both run short of space.
     */
    private void requireFreeSpace() throws IOException {
        FileStore files = persistence.files();
        Path data = persistence.directory();
        long snapshotBytes = persistence.manifest().manifest().snapshots().stream()
                .mapToLong(SnapshotInfo::bytes)
                .max()
                .orElse(0);
        long reserve =
                config.history().diskReserveBytes(files.totalBytes(data)) + snapshotBytes + 2 * config.segmentBytes();
        if (files.freeBytes(data) < reserve && files.freeBytes(folder) < reserve) {
            throw new IOException("less than " + ByteSize.format(reserve >> 20 << 20)
                    + " is free for both the data and the backups; free some space, or move backup.folder");
        }
    }
}
