package io.synap.replication;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.random.RandomGenerator;

/**
 * Loads a data directory or a backup as a start does, but takes no lock and changes no file. It therefore works on a
 * read-only volume. Thread-safe, no state.
 */
public final class ReadOnlyLoader {
    private ReadOnlyLoader() {}

    /**
     * Loads shards that are empty in the state machine, and returns the end of the directory's log.
     *
     * @param historyFiles from {@link DiskHistoryFileStore#openReadOnly}; the shards must already use it
     * @param shards bit i is shard i
     * @throws IOException if the directory is incomplete or damaged; the state machine must then not be used
     */
    public static ShardSequenceVector load(
            FileStore files,
            Path directory,
            StateMachine machine,
            DiskHistoryFileStore historyFiles,
            long shards,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        DataDirectory.refuseUnfinished(directory, files);
        if (!ManifestFile.exists(files, directory)) {
            throw new IOException(directory.toAbsolutePath().normalize() + " is neither a data folder nor a backup: it"
                    + " has no " + ManifestFile.NAME + ". Check the name of the folder.");
        }
        return new StartupRecovery(
                        directory, files, machine, historyFiles, PersistenceOptions.defaults(), clock, random)
                .loadReadOnly(shards);
    }
}
