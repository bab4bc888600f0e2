package io.synap.replication.doctor;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.DataDirectory;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WalWatermark;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.RunFolder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Checks and repairs the data directory of a stopped server. Thread-safe: it locks the directory while it works. */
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
            return examineUnlocked(directory).with(new HistoryChecker(files, directory).examine());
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
            IntegrityChecker examiner = new IntegrityChecker(files, directory);
            IntegrityReport examination = examiner.examine();
            HistoryChecker history = new HistoryChecker(files, directory);
            List<IntegrityFinding> ofHistory = history.examine();
            if (examination.isDamaged()) {
                executePlan(directory, examination.plan(), examiner.manifest());
            }
            quarantineHistory(directory, history.replaceable());
            return examination.with(ofHistory);
        }
    }

    private void quarantineHistory(Path directory, List<RunId> runs) throws IOException {
        if (runs.isEmpty()) {
            return;
        }
        RunFolder folder = new RunFolder(files, directory);
        Path aside = emptyFolder(directory);
        for (RunId run : runs) {
            // A copy, because the history can be on another file system.
            FileCopy.copy(files, folder.path(run), aside.resolve(run.toString()), Long.MAX_VALUE);
            files.syncDirectory(aside);
            files.delete(folder.path(run));
        }
        folder.sync();
    }

    private void executePlan(Path directory, RepairPlan plan, Optional<StorageManifest> before) throws IOException {
        ReplicationHistoryId id = ReplicationHistoryId.random(random);
        StorageManifest known = before.isPresent() ? before.get() : rebuilt(directory, plan);
        long next = WalSegmentNames.list(files, directory).stream().reduce(0L, Math::max) + 1;
        quarantine(directory, plan);
        boolean logKept = plan.firstSegment() >= 0;
        ManifestFile.write(
                files,
                directory,
                known.withSnapshots(plan.base().stream().toList())
                        .withSegmentAtLeast(logKept ? plan.end().segment() : next)
                        .branched(id, plan.kept(), ReplicationHistory.Cause.REPAIR, clock.millis()));
        WalWatermark.delete(files, directory);
        if (!logKept) {
            // Without a log after the base an empty log is created. This follows the manifest, which must contain its
            // history.
            WalFiles.open(files, directory, WalOptions.empty(), id, next, List.of(), plan.kept(), clock, random)
                    .close();
        }
    }

    private void quarantine(Path directory, RepairPlan plan) throws IOException {
        Path aside = emptyFolder(directory);
        new RunFolder(files, directory).linkInto(aside);
        String base = plan.base().map(SnapshotInfo::fileName).orElse("");
        for (String name : SnapshotFiles.list(files, directory)) {
            if (!name.equals(base)) {
                files.rename(directory.resolve(name), aside.resolve(name));
            }
        }
        for (long number : WalSegmentNames.list(files, directory)) {
            Path path = WalSegmentNames.path(directory, number);
            Path target = aside.resolve(path.getFileName());
            if (number == plan.end().segment() && plan.firstSegment() >= 0) {
                FileCopy.copy(files, path, target, Long.MAX_VALUE);
                WalFiles.truncate(files, directory, plan.end());
            } else if (plan.firstSegment() < 0
                    || number < plan.firstSegment()
                    || number > plan.end().segment()) {
                files.rename(path, target);
            }
        }
        if (ManifestFile.exists(files, directory)) {
            Path copy = aside.resolve(ManifestFile.NAME);
            FileCopy.copy(files, directory.resolve(ManifestFile.NAME), copy, Long.MAX_VALUE);
        }
        files.syncDirectory(aside);
        files.syncDirectory(directory);
    }

    /** A new directory for each repair, even directly after an interrupted one. */
    private Path emptyFolder(Path directory) throws IOException {
        for (long millis = clock.millis(); ; millis++) {
            Path folder = directory.resolve("damaged-" + millis);
            files.createDirectories(folder);
            if (files.list(folder).isEmpty()) {
                return folder;
            }
        }
    }

    /** Creates a manifest from the histories in the kept segments and snapshot. */
    private StorageManifest rebuilt(Path directory, RepairPlan plan) throws IOException {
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
