package io.synap.replication.backup;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.DataDirectory;
import io.synap.replication.backup.ClusterBackup.Part;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.doctor.RepairPlan;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalScanner;
import io.synap.replication.raft.RaftLogTail;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.SnapshotLoader;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * Builds one data directory from parts of a {@link ClusterBackup}. It loads their shards into a state machine, and
 * stores the result as one snapshot with an empty log and an unrelated replication history. Confined to one thread; used
 * once.
 */
public final class BackupMerger {
    /** Fills the state machine. It may change the loaded state without logging. */
    @FunctionalInterface
    public interface Assembly {
        void run(Loader loader) throws IOException;
    }

    /** Loads some shards of a part. They must be empty in the state machine; bit i is shard i. */
    @FunctionalInterface
    public interface Loader {
        void load(Part part, long shards) throws IOException;
    }

    private static final int BUFFER_BYTES = 1 << 20;

    private final FileStore files;
    private final ClusterBackup backup;
    private final Path target;
    private final StateMachine machine;
    private final Clock clock;
    private final RandomGenerator random;
    private final BackupCopyJob job;
    private final Map<Part, RepairPlan> contents = new HashMap<>();

    public BackupMerger(
            FileStore files,
            ClusterBackup backup,
            Path target,
            StateMachine machine,
            Clock clock,
            RandomGenerator random) {
        this.files = files;
        this.backup = backup;
        this.target = target;
        this.machine = machine;
        this.clock = clock;
        this.random = random;
        this.job = new BackupCopyJob(files, backup.folder(), target);
    }

    /**
     * Verifies the parts, fills the empty target, and verifies that.
     *
     * @param parts all parts that the assembly loads; the first one supplies the clock
     */
    public BackupReport merge(List<Part> parts, boolean allowsIncomplete, Assembly assembly) throws IOException {
        for (Part part : parts) {
            verify(part);
        }
        files.createDirectories(target);
        try (Closeable _ = DataDirectory.lock(target, files)) {
            BackupRestorer.refuseReplicatedData(files, target);
            job.resetTarget();
            Path clockFile = backup.folderOf(parts.getFirst()).resolve(PersistedClock.NAME);
            if (files.exists(clockFile)) {
                long bytes = FileCopy.copy(files, clockFile, target.resolve(PersistedClock.NAME), Long.MAX_VALUE);
                job.addWrittenFile(PersistedClock.NAME, bytes);
            }
            for (Part part : parts) {
                job.addHistoryOf(backup.folderOf(part));
            }
            SnapshotInfo snapshot = assembleSnapshot(assembly);
            if (!allowsIncomplete) {
                job.discardAndFailIfIncomplete();
            }
            return job.writeManifestAndVerify(startLogAfter(snapshot));
        }
    }

    private void verify(Part part) throws IOException {
        Path folder = backup.folderOf(part);
        if (!files.exists(folder)) {
            throw new IOException(backup.describeMissing(part));
        }
        RepairPlan content = job.verifyAndInheritGaps(folder);
        if (!content.keptSequences().equals(part.sequences())) {
            job.markIncomplete(backup.describeChanged(part));
        }
        contents.put(part, content);
    }

    private SnapshotInfo assembleSnapshot(Assembly assembly) throws IOException {
        try (DiskHistoryFileStore history = DiskHistoryFileStore.open(
                files, target, HistoryFileStoreOptions.defaults(), /* stepped= */ false, clock)) {
            machine.useHistoryFileStore(history);
            assembly.run((part, shards) -> load(part, shards, history));
            SnapshotInfo snapshot = SnapshotFiles.writeFirst(files, target, machine, history, clock.millis(), random);
            job.addWrittenFile(snapshot.fileName(), snapshot.bytes());
            history.missingOrDamagedFiles()
                    .forEach(id -> job.recordLostHistoryFile("the history file " + id + " is missing or damaged"));
            return snapshot;
        }
    }

    private void load(Part part, long shards, DiskHistoryFileStore history) throws IOException {
        Path folder = backup.folderOf(part);
        RepairPlan content = Objects.requireNonNull(contents.get(part));
        if (content.base().isPresent()) {
            try (SnapshotReader reader =
                            new SnapshotReader(files, content.base().get().path(folder));
                    FileIoBuffer buffer = new FileIoBuffer(BUFFER_BYTES)) {
                reader.readHistoryFiles(history);
                for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
                    SnapshotLoader.loadShard(reader, machine, Long.numberOfTrailingZeros(remaining), buffer);
                }
            }
        }
        WalScanner scanner = new WalScanner(files, folder, (shard, sequence, time, operation) -> {
            if ((shards & 1L << shard) != 0 && sequence > machine.sequence(shard)) {
                machine.replay(shard, sequence, time, operation);
            }
        });
        if (scanner.scan(WalSegmentNames.list(files, folder)).endState() instanceof WalEndState.Broken broken) {
            throw new IOException(folder + " is damaged: " + broken.corruption().describe());
        }
    }

    /** Writes an empty log. The manifest ends with a branch, so the first start skips the numbers of later writes. */
    private StorageManifest startLogAfter(SnapshotInfo snapshot) throws IOException {
        OperationLog log = WalFiles.open(
                files,
                target,
                RaftLogTail.LOG_OPTIONS,
                snapshot.history(),
                1,
                List.of(),
                snapshot.sequences(),
                clock,
                random);
        log.close();
        WalFiles.truncateLog(files, target, log.writtenFilePosition());
        job.addLaterSegmentsToTotals(0);
        long now = clock.millis();
        ReplicationHistory initial =
                new ReplicationHistory(snapshot.history(), new ReplicationHistory.Origin.Initial(), now);
        return new StorageManifest(List.of(initial), List.of(snapshot), 1)
                .branched(
                        ReplicationHistoryId.random(random),
                        snapshot.sequences(),
                        ReplicationHistory.Cause.RESTORE,
                        now);
    }
}
