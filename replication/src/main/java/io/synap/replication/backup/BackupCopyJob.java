package io.synap.replication.backup;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.DataDirectory;
import io.synap.replication.NodePersistence;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.doctor.BackupInventoryFile;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.doctor.RepairPlan;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalWatermark;
import io.synap.replication.raft.FeatureLevelFile;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.RequiredRunsFile;
import io.synap.replication.tiering.RunFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Copies the files of a manifest into an empty directory and verifies them. Confined to one thread. */
final class BackupCopyJob {
    private interface Step {
        void run() throws IOException;
    }

    private interface StepRunner {
        void run(Path file, Step step) throws IOException;
    }

    /** Further files that the next start needs. */
    private static final List<String> EXTRA_FILES =
            List.of(PersistedClock.NAME, FeatureLevelFile.NAME, RequiredRunsFile.NAME);

    private static final int LISTED_MAX = 10;

    private final FileStore files;
    private final Path source;
    private final Path target;
    private final RunFolder sourceRuns;
    private final RunFolder targetRuns;
    private final Set<String> warnings = new LinkedHashSet<>();
    private final List<String> gaps = new ArrayList<>();
    private final List<String> extraFiles = new ArrayList<>();
    private boolean lacksHistory;
    private boolean isAppliedOnly;
    private int count;
    private long bytes;

    BackupCopyJob(FileStore files, Path source, Path target) {
        this.files = files;
        this.source = source;
        this.target = target;
        this.sourceRuns = new RunFolder(files, source);
        this.targetRuns = new RunFolder(files, target);
    }

    /** Reads the source, which is not in use, and fails if it is damaged. */
    RepairPlan examineSource() throws IOException {
        IntegrityReport examination = doctor(files).examineUnlocked(source);
        examination.gaps().forEach(this::lacks);
        RepairPlan content = verified(source, examination);
        isAppliedOnly = ManifestFile.read(files, source).isCopy() && BackupInventoryFile.isAppliedOnly(files, source);
        return content;
    }

    /** The copy can lack acknowledged writes, so it is not "verified". It is a consistent earlier state, so a restore accepts it. */
    void markAppliedOnly() {
        isAppliedOnly = true;
    }

    void warn(String warning) {
        warnings.add(warning);
    }

    /** Marks the copy as incomplete, for a reason that its files do not show. */
    void lacks(String gap) {
        gaps.add(gap);
        warn(gap);
    }

    private boolean isComplete() {
        return gaps.isEmpty() && !lacksHistory;
    }

    /** Deletes an incomplete copy, and fails. Its directory stays marked as unfinished, so no server starts on it. */
    void refuseIncomplete() throws IOException {
        if (!isComplete()) {
            begin();
            String listed = warnings.stream().limit(LISTED_MAX).collect(Collectors.joining("\n"));
            String more = warnings.size() > LISTED_MAX ? "\nand " + (warnings.size() - LISTED_MAX) + " more" : "";
            throw new IOException(source + " is incomplete:\n" + listed + more
                    + "\nNothing was restored. To restore what it has, add --allow-incomplete.");
        }
    }

    /** The first step: copies the snapshots, and the log up to {@code end}. */
    void copy(StorageManifest manifest, List<Long> segments, WalPosition end) throws IOException {
        begin();
        for (SnapshotInfo snapshot : manifest.snapshots()) {
            copy(snapshot.fileName(), Long.MAX_VALUE);
        }
        for (long number : segments) {
            if (number <= end.segment()) {
                String name = WalSegmentNames.path(source, number).getFileName().toString();
                copy(name, number == end.segment() ? end.offset() : Long.MAX_VALUE);
            }
        }
        for (String name : EXTRA_FILES) {
            if (files.exists(source.resolve(name))) {
                copy(name, Long.MAX_VALUE);
                extraFiles.add(name);
            }
        }
    }

    /**
     * The second step: links or copies history files, and verifies them. One that the source has lost only makes the copy incomplete,
     * because it must not prevent every backup of the other data.
     */
    void copyHistory(Predicate<RunId> needed) throws IOException {
        copyHistory(needed, (_, step) -> step.run());
    }

    /** As above, but it fails if one file takes longer than the timeout. A thread waits for the disk then, and does nothing more. */
    void copyHistory(Predicate<RunId> needed, Duration timeout) throws IOException {
        ExecutorService thread = Executors.newSingleThreadExecutor(
                Thread.ofPlatform().name("synap-backup-history").daemon().factory());
        try {
            copyHistory(needed, (file, step) -> await(thread, step, file, timeout));
        } finally {
            thread.shutdownNow();
        }
    }

    private static void await(ExecutorService thread, Step step, Path file, Duration timeout) throws IOException {
        try {
            var _ = thread.submit(() -> {
                        step.run();
                        return true;
                    })
                    .get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new IOException(
                    "%s was not copied within %d s, because a disk does not respond; repeat the backup when it does"
                            .formatted(file, timeout.toSeconds()),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted during a backup", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException ofDisk ? ofDisk : new IOException(e.getCause());
        }
    }

    private void copyHistory(Predicate<RunId> needed, StepRunner runner) throws IOException {
        Set<RunId> present = new LinkedHashSet<>();
        runner.run(sourceRuns.path(), () -> present.addAll(sourceRuns.list()));
        present.removeIf(needed.negate());
        if (!present.isEmpty()) {
            files.createDirectories(targetRuns.path());
            for (RunId run : present) {
                runner.run(sourceRuns.path(run), () -> copyRun(run));
            }
            targetRuns.sync();
        }
        try {
            RequiredRunsFile.read(files, target).stream()
                    .filter(run -> !present.contains(run))
                    .forEach(run -> warnOfLoss(sourceRuns.path(run) + " is missing"));
        } catch (CorruptDataException e) {
            lacksHistory = true;
            warn("it is unknown whether history files are missing: " + e.describe());
        }
    }

    private void copyRun(RunId run) throws IOException {
        Path from = sourceRuns.path(run);
        Path to = targetRuns.path(run);
        // A history file is never changed, only replaced, so a link is as good as a copy on the same disk.
        bytes += files.link(from, to) ? files.size(to) : FileCopy.copy(files, from, to, Long.MAX_VALUE);
        count++;
        try {
            var _ = targetRuns.verify(run);
        } catch (IOException ofCopy) {
            try {
                var _ = sourceRuns.verify(run);
            } catch (CorruptDataException ofSource) {
                warnOfLoss(ofSource.describe());
                return;
            }
            throw ofCopy;
        }
    }

    private void warnOfLoss(String problem) {
        lacksHistory = true;
        warn("the copy lacks sealed events: " + problem);
    }

    /** Counts the segments after this one, which the caller has added to the copy. */
    void countAfter(long segment) throws IOException {
        List<LiveWalSegment> added = WalFiles.starts(files, target).stream()
                .filter(each -> each.number() > segment)
                .toList();
        count += added.size();
        bytes += WalFiles.bytes(files, target, added);
    }

    /** The last step: writes the manifest, and verifies the copy. */
    BackupReport finish(StorageManifest manifest) throws IOException {
        files.syncDirectory(target);
        ManifestFile.write(files, target, manifest);
        IntegrityReport examination = doctor(files).examineUnfinished(target);
        RepairPlan content = verified(target, examination);
        examination.gaps().forEach(this::lacks);
        if (manifest.isCopy()) {
            BackupInventoryFile.write(files, target, content.kept(), extraFiles, gaps, isAppliedOnly);
        }
        files.delete(unfinished());
        files.syncDirectory(target);
        String scope = isAppliedOnly ? "only applied writes" : "";
        return new BackupReport(target, content, count, bytes, List.copyOf(warnings), isComplete(), scope);
    }

    /** Deletes the files of an unfinished copy that has filled its disk, which can be that of the server. */
    void discardIfFull(IOException failure) {
        try {
            if (FileErrors.isFull(failure) && files.exists(unfinished())) {
                begin();
            }
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    private static DataDirectoryDoctor doctor(FileStore files) {
        return new DataDirectoryDoctor(files, Clock.systemUTC(), RandomGenerator.getDefault());
    }

    private static RepairPlan verified(Path directory, IntegrityReport examination) throws IOException {
        if (examination.isDamaged()) {
            throw new IOException(directory + " is damaged:\n" + examination.describe());
        }
        return examination.plan();
    }

    /** Marks the directory as unfinished. It must be empty, or contain only files of an interrupted copy. */
    private void begin() throws IOException {
        files.createDirectories(target);
        boolean again = files.exists(unfinished());
        for (String name : files.list(target)) {
            if (again && isCopied(name)) {
                files.delete(target.resolve(name));
            } else if (!name.equals(NodePersistence.LOCK) && !name.equals(DataDirectory.UNFINISHED)) {
                throw new IOException(target + " is not empty: it contains " + name);
            }
        }
        for (RunId run : targetRuns.list()) {
            if (!again) {
                throw new IOException(target + " is not empty: it contains " + targetRuns.path(run));
            }
            files.delete(targetRuns.path(run));
        }
        if (!again) {
            files.create(unfinished()).close();
        }
        files.syncDirectory(target);
    }

    private Path unfinished() {
        return target.resolve(DataDirectory.UNFINISHED);
    }

    private static boolean isCopied(String name) {
        return WalSegmentNames.isSegment(name)
                || SnapshotFiles.isSnapshot(name)
                || name.equals(WalWatermark.NAME)
                || EXTRA_FILES.contains(name)
                || name.startsWith(BackupInventoryFile.NAME)
                || name.startsWith(ManifestFile.NAME);
    }

    private void copy(String name, long bytesMax) throws IOException {
        bytes += FileCopy.copy(files, source.resolve(name), target.resolve(name), bytesMax);
        count++;
    }
}
