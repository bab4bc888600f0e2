package io.synap.replication;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.FullSyncHold;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalFiles;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.snapshot.ManifestStore;
import io.synap.replication.snapshot.Snapshotter;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.undo.UndoArchive;
import io.synap.replication.undo.UndoFolder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores one node's data: its data directory with the write-ahead log, the snapshots and the history files (old stream
 * events tiered to disk). Those are unrelated to the {@link ReplicationHistory}, which resembles a Redis replication
 * ID.
 *
 * <p>{@link #open} locks the directory and runs {@link StartupRecovery}; {@link #close} syncs everything for a clean
 * restart. Thread-safe. Only one instance can use a directory at a time.
 */
public final class NodePersistence implements AutoCloseable {
    /** The file whose lock shows that a directory is in use. */
    public static final String LOCK = "LOCK";

    private static final Logger LOG = LoggerFactory.getLogger(NodePersistence.class);

    private final Path directory;
    private final FileStore files;
    private final StateMachine machine;
    private final Clock clock;
    private final RandomGenerator random;
    private final Closeable lock;
    private final Closeable directoryWatch;
    private final RecoveryReport recovery;
    private final ManifestStore manifest;
    private final OperationLog log;
    private final DiskHistoryFileStore historyFiles;

    /** Prevents the deletion of unreferenced history files until a replica has caught up after a full sync. */
    private final FullSyncHold fullSyncHold;

    private final Snapshotter snapshots;
    private final UndoArchive undo;

    private NodePersistence(
            Path directory,
            PersistenceOptions options,
            UndoArchive undo,
            StateMachine machine,
            Clock clock,
            RandomGenerator random,
            Closeable lock,
            StartupRecovery.Outcome outcome,
            OperationLog log,
            DiskHistoryFileStore historyFiles)
            throws IOException {
        this.directory = directory;
        this.undo = undo;
        this.files = undo.files();
        this.machine = machine;
        this.clock = clock;
        this.random = random;
        this.lock = lock;
        this.log = log;
        this.historyFiles = historyFiles;
        this.fullSyncHold = new FullSyncHold(historyFiles);
        // An interrupted full sync may have delivered history files that nothing references yet. Keep them until the
        // replica has caught up.
        if (options.isReplica() && ReplicaOfState.wasReplica(files, directory)) {
            fullSyncHold.acquire();
        }
        this.recovery = outcome.report();
        this.manifest = new ManifestStore(files, directory, outcome.manifest());
        // The current log segment is durable. Record it in the manifest, so that recovery treats its absence as damage.
        manifest.change(m -> m.withSegmentAtLeast(outcome.nextSegment()));
        undo.onRecovered(
                manifest,
                IntStream.range(0, HashSlots.SHARDS)
                        .mapToLong(machine::time)
                        .max()
                        .orElseThrow());

        // If the replication history begins here because operations were lost, clients may have seen those operations.
        // Advance each shard's sequence number, so that their numbers are not reused.
        Optional<ReplicationHistory.Cause> loss = recovery.history().unfinishedForkAt(recovery.sequences());
        if (!options.isReplica() && loss.isPresent()) {
            skipLostNumbers(loss.get());
        }
        // Replayed log bytes count towards the next snapshot only if they contained operations that the last snapshot
        // lacks.
        long logBytes = recovery.replayed() == 0 ? 0 : recovery.replayedBytes();
        this.snapshots = new Snapshotter(
                files, directory, options.snapshots(), machine, log, historyFiles, manifest, clock, random, logBytes);
        this.directoryWatch = files.watch(directory, log::failIfFilesMissing);
        historyFiles.onRecovered();
        // A replica is not connected to its primary yet.
        snapshots.keepFallbackWhile(options::isReplica);
        snapshots.start();
        LOG.info("{}: {}", directory, recovery.describe());
    }

    /**
     * Opens a data directory, or creates it, and loads its data into an empty state machine.
     *
     * @param random for history ids and salts; must not be predictable
     * @throws UnusableDataDirectoryException if the directory is in use or damaged; then nothing was changed, and the state
     * machine must not be used
     */
    public static NodePersistence open(
            Path directory,
            PersistenceOptions options,
            FileStore files,
            StateMachine machine,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        DataDirectory.create(directory, files);
        Closeable lock = DataDirectory.lock(directory, files);
        try {
            if (FullSyncReceiver.isComplete(files, directory)) {
                discardUndoArchive(files, directory);
            }
            FullSyncReceiver.install(files, directory);
            UndoArchive undo = new UndoArchive(files, directory, options.undo());
            DiskHistoryFileStore historyFiles = DiskHistoryFileStore.open(
                    undo.files(),
                    directory,
                    options.historyFiles(),
                    options.log().stepped(),
                    clock);
            try {
                return recover(directory, options, undo, machine, clock, random, lock, historyFiles);
            } catch (IOException | RuntimeException e) {
                historyFiles.close();
                throw e;
            }
        } catch (IOException e) {
            lock.close();
            throw DataDirectory.explainFailure(directory, files, e);
        } catch (RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** The archive does not lead up to the data of a full sync, whose times and file numbers are those of another server. */
    private static void discardUndoArchive(FileStore files, Path directory) {
        try {
            UndoFolder.discard(files, directory);
        } catch (IOException e) {
            LOG.warn("{} could not be emptied: {}", directory.resolve(UndoFolder.NAME), e.toString());
        }
    }

    private static NodePersistence recover(
            Path directory,
            PersistenceOptions options,
            UndoArchive undo,
            StateMachine machine,
            Clock clock,
            RandomGenerator random,
            Closeable lock,
            DiskHistoryFileStore historyFiles)
            throws IOException {
        FileStore files = undo.files();
        machine.useHistoryFileStore(historyFiles);
        StartupRecovery.Outcome outcome =
                new StartupRecovery(directory, files, machine, historyFiles, options, clock, random).run();
        OperationLog log = WalFiles.open(
                files,
                directory,
                options.log(),
                outcome.manifest().history().id(),
                outcome.nextSegment(),
                outcome.segments(),
                outcome.report().sequences(),
                clock,
                random);
        try {
            return new NodePersistence(
                    directory, options, undo, machine, clock, random, lock, outcome, log, historyFiles);
        } catch (IOException | RuntimeException e) {
            log.close();
            throw e;
        }
    }

    public OperationLog log() {
        return log;
    }

    public DiskHistoryFileStore historyFiles() {
        return historyFiles;
    }

    public Snapshotter snapshots() {
        return snapshots;
    }

    /** The undo archive. Nothing in it expires until its owner {@linkplain UndoArchive#start starts} it. */
    public UndoArchive undo() {
        return undo;
    }

    /** The result of the recovery. */
    public RecoveryReport recovery() {
        return recovery;
    }

    public ManifestStore manifest() {
        return manifest;
    }

    public ReplicationHistory history() {
        return manifest.manifest().history();
    }

    public FileStore files() {
        return files;
    }

    public Path directory() {
        return directory;
    }

    /** Returns the view of this storage that replication uses. */
    public ReplicationStorage replicationStorage(long hashSeed) {
        return new ReplicationStorage(
                directory, files, machine, log, snapshots, historyFiles, fullSyncHold, manifest, hashSeed);
    }

    /**
     * Promotes this server to primary by durably starting another replication history. No operation may be applied
     * meanwhile.
     *
     * @return the started history
     */
    public ReplicationHistory promote() throws IOException {
        return fork(ReplicationHistory.Cause.PROMOTION);
    }

    /** Like {@link #promote}, for any loss of operations. */
    public ReplicationHistory fork(ReplicationHistory.Cause cause) throws IOException {
        ShardSequenceVector sequences = ShardSequenceVector.of(machine::sequence);
        // Sync the log first, because recovery must never find a history branch point beyond the end of the log.
        log.awaitSynced(log.appended());
        ReplicationHistory newHistory = manifest.change(current ->
                        current.branched(ReplicationHistoryId.random(random), sequences, cause, clock.millis()))
                .history();
        skipLostNumbers(cause);
        fullSyncHold.release();
        return newHistory;
    }

    private void skipLostNumbers(ReplicationHistory.Cause cause) throws IOException {
        new ReplicationHistoryFork(files, directory, machine, log).skipLostNumbers(cause, clock.millis());
    }

    /**
     * Writes and syncs everything, and closes the log, so that the next start knows that nothing is missing. No
     * operation may be appended any more.
     *
     * @throws IOException if the log has failed before or fails now; then the next start is an unclean one
     */
    @Override
    public void close() throws IOException {
        try (lock;
                directoryWatch;
                historyFiles) {
            snapshots.close();
            undo.close();
            log.close();
            long last = log.writtenFilePosition().segment();
            manifest.change(m -> m.withSegmentAtLeast(last));
            // Record which history files the data references, so that missing files can be detected.
            historyFiles.writeRequiredList();
        }
    }
}
