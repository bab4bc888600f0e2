package io.synap.replication.backup;

import io.synap.replication.files.FileStore;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;

/** A downloaded {@link ClusterBackupStream} in memory, for file stores that {@link ClusterBackupReceiver} cannot list. Immutable. */
public final class DownloadedBackup {
    private final byte[] stream;

    /** @throws IOException if the stream is incomplete, or reports a failure */
    public DownloadedBackup(byte[] stream) throws IOException {
        this.stream = stream.clone();
        read((_, _) -> {});
    }

    /** Stores the part of one shard group in an empty folder, and verifies it. */
    public BackupReport storePart(int group, FileStore files, Path folder) throws IOException {
        try (BackupReceiver receiver = new BackupReceiver(files, folder)) {
            read((owner, chunk) -> {
                if (owner == group) {
                    receiver.write(chunk);
                }
            });
            return receiver.finish();
        }
    }

    private void read(ClusterBackupStream.ChunkSink sink) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(stream));
        ClusterBackupStream.readChunks(in, ClusterBackupStream.readHeader(in).keySet(), sink);
    }
}
