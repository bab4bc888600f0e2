package io.synap.replication.doctor;

import io.synap.protocol.state.StateMachine;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.DataDirectory;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WalScanResult;
import io.synap.replication.log.WalScanner;
import io.synap.replication.log.WalWatermark;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.SnapshotLoader;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.HistoryFolder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Checks and repairs the data directory of a stopped server. Thread-safe: it locks the directory while it works.
 *
 * <p>A {@link RepairPlan} keeps at most one snapshot (its base) and a range of log segments; a negative first segment
 * means that no log is kept. A repair quarantines the other files and starts another replication history, which
 * resembles a Redis replication ID. History files are unrelated to that: they hold old stream events tiered to disk.
 */
public final class DataDirectoryDoctor {
    private final FileStore files;
    private final Clock clock;
    private final RandomGenerator random;

    public DataDirectoryDoctor(FileStore files, Clock clock, RandomGenerator random) {
        this.files = files;
        this.clock = clock;
        this.random = random;
    }

    /**
     * Reads everything and changes nothing.
     *
     * @throws IOException if the directory is in use or cannot be read
     */
    public IntegrityReport examine(Path directory) throws IOException {
        try (Closeable _ = DataDirectory.lock(directory, files)) {
            HistoryChecker history = new HistoryChecker(files, directory);
            return examineUnlocked(directory).withHistory(history.examine(), history.lost());
        }
    }

    /** Checks a directory that no server can use, such as a backup, without its history files. */
    public IntegrityReport examineUnlocked(Path directory) throws IOException {
        DataDirectory.refuseUnfinished(directory, files);
        return examineUnfinished(directory);
    }

    /** Checks a copy that stays marked as unfinished until it is verified. */
    public IntegrityReport examineUnfinished(Path directory) throws IOException {
        return new IntegrityChecker(files, directory).examine();
    }

    /**
     * Executes the plan of an examination, so that the server can start. Files that are not kept are moved into a
     * separate directory. It does nothing if there is no damage.
     *
     * @return the result of the examination
     */
    public IntegrityReport repair(Path directory) throws IOException {
        try (Closeable _ = DataDirectory.lock(directory, files)) {
            DataDirectory.refuseUnfinished(directory, files);
            IntegrityChecker checker = new IntegrityChecker(files, directory);
            IntegrityReport report = checker.examine();
            HistoryChecker history = new HistoryChecker(files, directory);
            List<IntegrityFinding> historyFindings = history.examine();
            if (report.isDamaged()) {
                executePlan(directory, report.plan(), checker.manifest());
            }
            quarantineHistory(directory, history.replaceable());
            return report.withHistory(historyFindings, history.lost());
        }
    }

    /** Loads the data that a plan keeps into an empty state machine, and changes no file. */
    public void load(Path directory, RepairPlan plan, StateMachine machine) throws IOException {
        try (Closeable _ = DataDirectory.lock(directory, files)) {
            if (plan.base().isPresent()) {
                try (SnapshotReader reader =
                        new SnapshotReader(files, plan.base().get().path(directory))) {
                    SnapshotLoader.load(reader, machine, 1);
                }
            }
            WalScanner scanner = new WalScanner(files, directory, (shard, sequence, time, operation) -> {
                if (sequence > machine.sequence(shard)) {
                    machine.replay(shard, sequence, time, operation);
                }
            });
            WalScanResult scan = scanner.scan(plan.segments(files, directory));
            if (!plan.keptSequences().isWithin(ShardSequenceVector.of(machine::sequence))) {
                throw new IOException("the log cannot be replayed beyond segment "
                        + scan.end().segment());
            }
        }
    }

    private void quarantineHistory(Path directory, List<HistoryFileId> fileIds) throws IOException {
        if (fileIds.isEmpty()) {
            return;
        }
        HistoryFolder folder = new HistoryFolder(files, directory);
        Path quarantineFolder = newQuarantineFolder(directory);
        for (HistoryFileId fileId : fileIds) {
            // Copy instead of renaming, because the history files can be on another file system.
            FileCopy.copy(files, folder.path(fileId), quarantineFolder.resolve(fileId.toString()), Long.MAX_VALUE);
            files.syncDirectory(quarantineFolder);
            files.delete(folder.path(fileId));
        }
        folder.sync();
    }

    private void executePlan(Path directory, RepairPlan plan, Optional<StorageManifest> existingManifest)
            throws IOException {
        ReplicationHistoryId id = ReplicationHistoryId.random(random);
        StorageManifest manifest =
                existingManifest.isPresent() ? existingManifest.get() : rebuildManifest(directory, plan);
        long nextSegment = WalSegmentNames.list(files, directory).stream().reduce(0L, Math::max) + 1;
        quarantine(directory, plan);
        boolean logKept = plan.firstSegment() >= 0;
        ManifestFile.write(
                files,
                directory,
                manifest.withSnapshots(plan.base().stream().toList())
                        .withSegmentAtLeast(logKept ? plan.end().segment() : nextSegment)
                        .branched(id, plan.keptSequences(), ReplicationHistory.Cause.REPAIR, clock.millis()));
        // The watermark records how far the log was durable, which the repaired log may no longer reach.
        WalWatermark.delete(files, directory);
        if (!logKept) {
            // No log is kept, so create an empty one. The manifest is written first, because it must list the log's
            // history.
            WalFiles.open(
                            files,
                            directory,
                            WalOptions.empty(),
                            id,
                            nextSegment,
                            List.of(),
                            plan.keptSequences(),
                            clock,
                            random)
                    .close();
        }
    }

    /**
     * Moves the snapshots and segments that the plan drops into a quarantine folder, and truncates the last kept
     * segment after saving a copy there.
     */
    private void quarantine(Path directory, RepairPlan plan) throws IOException {
        Path quarantineFolder = newQuarantineFolder(directory);
        new HistoryFolder(files, directory).linkInto(quarantineFolder);
        String base = plan.base().map(SnapshotInfo::fileName).orElse("");
        for (String name : SnapshotFiles.list(files, directory)) {
            if (!name.equals(base)) {
                files.rename(directory.resolve(name), quarantineFolder.resolve(name));
            }
        }
        for (long number : WalSegmentNames.list(files, directory)) {
            Path path = WalSegmentNames.path(directory, number);
            Path target = quarantineFolder.resolve(path.getFileName());
            if (number == plan.end().segment() && plan.firstSegment() >= 0) {
                FileCopy.copy(files, path, target, Long.MAX_VALUE);
                WalFiles.truncateSegment(files, directory, plan.end());
            } else if (plan.firstSegment() < 0
                    || number < plan.firstSegment()
                    || number > plan.end().segment()) {
                files.rename(path, target);
            }
        }
        if (ManifestFile.exists(files, directory)) {
            Path copy = quarantineFolder.resolve(ManifestFile.NAME);
            FileCopy.copy(files, directory.resolve(ManifestFile.NAME), copy, Long.MAX_VALUE);
        }
        files.syncDirectory(quarantineFolder);
        files.syncDirectory(directory);
    }

    /**
     * Creates an empty directory for the files that a repair removes. Each repair gets its own, even directly after an
     * interrupted one.
     */
    private Path newQuarantineFolder(Path directory) throws IOException {
        for (long millis = clock.millis(); ; millis++) {
            Path folder = directory.resolve("damaged-" + millis);
            files.createDirectories(folder);
            if (files.list(folder).isEmpty()) {
                return folder;
            }
        }
    }

    /** Creates a manifest from the histories in the kept segments and snapshot. */
    private StorageManifest rebuildManifest(Path directory, RepairPlan plan) throws IOException {
        LinkedHashSet<ReplicationHistoryId> ids = new LinkedHashSet<>();
        plan.base().ifPresent(info -> ids.add(info.history()));
        for (long number : WalSegmentNames.list(files, directory)) {
            if (number >= plan.firstSegment() && number <= plan.end().segment()) {
                ids.add(WalFiles.historyOf(files, directory, number));
            }
        }
        if (ids.isEmpty()) {
            ids.add(ReplicationHistoryId.random(random));
        }
        ReplicationHistory.Origin unknown = new ReplicationHistory.Origin.Initial();
        return new StorageManifest(
                ids.stream()
                        .map(id -> new ReplicationHistory(id, unknown, clock.millis()))
                        .toList(),
                List.of(),
                0);
    }
}
