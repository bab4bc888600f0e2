package io.synap.replication.snapshot;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/** The snapshot files of a directory. Thread-safe, no state. */
public final class SnapshotFiles {
    private static final Pattern NAME = Pattern.compile("snapshot-\\d{16}\\.snapshot");

    private SnapshotFiles() {}

    /** Whether the name is that of a server's snapshot; other files may be copies made by users. */
    public static boolean isSnapshot(String name) {
        return NAME.matcher(name).matches();
    }

    /** The names of all complete snapshots, newest first, including those that are not in the manifest. */
    public static List<String> list(FileStore files, Path directory) throws IOException {
        return files.list(directory).stream()
                .filter(SnapshotFiles::isSnapshot)
                .toList()
                .reversed();
    }

    /** Deletes incomplete and unused snapshots. No snapshot may be in progress. */
    public static void sweep(FileStore files, Path directory, StorageManifest manifest) throws IOException {
        for (String name : files.list(directory)) {
            if (name.endsWith(SnapshotFormat.WRITING_SUFFIX)) {
                files.delete(directory.resolve(name));
            }
        }
        deleteUnlisted(files, directory, manifest);
    }

    /** Retires the snapshots that the manifest does not list. */
    static void deleteUnlisted(FileStore files, Path directory, StorageManifest manifest) throws IOException {
        List<String> listed =
                manifest.snapshots().stream().map(SnapshotInfo::fileName).toList();
        for (String name : list(files, directory)) {
            if (!listed.contains(name)) {
                files.retire(directory.resolve(name), Long.MAX_VALUE);
            }
        }
    }

    /** Writes a state that does not change as the first snapshot of a directory, under a random history id. */
    public static SnapshotInfo writeFirst(
            FileStore files,
            Path directory,
            StateMachine machine,
            DiskHistoryFileStore historyFiles,
            long nowMillis,
            RandomGenerator random)
            throws IOException {
        ReplicationHistoryId history = ReplicationHistoryId.random(random);
        long serial = historyFiles.beginSnapshot();
        try (FileHandle file = files.create(directory.resolve(SnapshotInfo.fileNameOf(1)));
                SnapshotWriter writer =
                        new SnapshotWriter(file, random.nextInt(), new SnapshotThrottle(0, () -> false))) {
            writer.begin(1, history, nowMillis);
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                try (ShardImage image = machine.openImage(shard)) {
                    writer.writeShard(image);
                }
            }
            historyFiles.awaitDurableOrEmbed(serial, () -> false, writer::writeHistoryFile);
            return new SnapshotInfo(1, history, nowMillis, writer.end(), writer.sequences());
        }
    }
}
