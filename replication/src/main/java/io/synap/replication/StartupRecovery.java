package io.synap.replication;

import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalScanResult;
import io.synap.replication.log.WalScanner;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.SnapshotLoader;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.FileRunStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Loads the data of a directory: the newest snapshot, then the log after it. Confined to one thread; used once. It
 * changes nothing until everything was read and verified, except that replay writes the history files that are missing.
 */
final class StartupRecovery {
    /** The result of the recovery, with which the server continues. */
    record Outcome(RecoveryReport report, StorageManifest manifest, List<LiveWalSegment> segments, long next) {}

    private final Path directory;
    private final FileStore files;
    private final StateMachine machine;
    private final FileRunStore runs;
    private final int loadThreads;
    /** Whether clients see only synced data. It is assumed that this was also true for the last run. */
    private final boolean gated;

    private final boolean follows;

    private final Clock clock;
    private final RandomGenerator random;

    private long replayed;

    StartupRecovery(
            Path directory,
            FileStore files,
            StateMachine machine,
            FileRunStore runs,
            PersistenceOptions options,
            Clock clock,
            RandomGenerator random) {
        this.directory = directory;
        this.files = files;
        this.machine = machine;
        this.runs = runs;
        this.loadThreads = options.loadThreads();
        this.gated = options.log().fsync() == FsyncPolicy.ALWAYS;
        this.follows = options.follows();
        this.clock = clock;
        this.random = random;
    }

    Outcome run() throws IOException {
        long began = clock.millis();
        DataDirectory.refuseUnfinished(directory, files);
        StorageManifest manifest = readOrCreate();
        Optional<SnapshotInfo> snapshot = manifest.snapshots().stream().findFirst();
        ShardSequenceVector base = snapshot.map(SnapshotInfo::sequences).orElse(ShardSequenceVector.ZERO);
        if (snapshot.isPresent()) {
            load(snapshot.get());
        }
        WalScanResult scan = replay(manifest, base);
        refuseIfWrong(scan, base, manifest);

        StorageManifest continued = continueHistory(manifest, scan);
        settle(scan, continued);
        RecoveryReport report = new RecoveryReport(
                snapshot,
                replayed,
                bytesOf(scan),
                scan.ending(),
                scan.sequences(),
                continued.history(),
                clock.millis() - began);
        List<LiveWalSegment> kept = WalFiles.starts(files, directory).stream()
                .filter(segment -> segment.number() <= scan.end().segment())
                .toList();
        return new Outcome(report, continued, kept, scan.end().segment() + 1);
    }

    /** The manifest, or a new one if the directory is empty. */
    private StorageManifest readOrCreate() throws IOException {
        try {
            if (ManifestFile.exists(files, directory)) {
                return ManifestFile.read(files, directory);
            }
        } catch (CorruptDataException e) {
            throw damaged(e.describe(), "The effect of a repair is not known yet.");
        }
        for (String name : files.list(directory)) {
            if (WalSegmentNames.isSegment(name) || SnapshotFiles.isSnapshot(name)) {
                throw damaged(
                        directory + " contains " + name + ", but no " + ManifestFile.NAME,
                        "The effect of a repair is not known yet.");
            }
        }
        ReplicationHistory founded = new ReplicationHistory(
                ReplicationHistoryId.random(random), new ReplicationHistory.Origin.Initial(), clock.millis());
        StorageManifest manifest = new StorageManifest(List.of(founded), List.of(), 0);
        ManifestFile.write(files, directory, manifest);
        return manifest;
    }

    private void load(SnapshotInfo info) throws IOException {
        Path path = info.path(directory);
        try {
            if (!files.exists(path)) {
                throw new CorruptDataException(path, 0, "the snapshot is missing");
            }
            try (SnapshotReader reader = new SnapshotReader(files, path)) {
                if (!reader.info().equals(info)) {
                    throw new CorruptDataException(path, 0, "this is not the snapshot listed in the manifest");
                }
                reader.readRuns(runs);
                SnapshotLoader.load(reader, machine, loadThreads);
            }
        } catch (CorruptDataException e) {
            throw damaged(e.describe(), "The snapshot before it and the log are kept for this case.");
        }
    }

    private WalScanResult replay(StorageManifest manifest, ShardSequenceVector base) throws IOException {
        List<Long> numbers = WalSegmentNames.list(files, directory);
        if (manifest.segmentAtLeast() > 0 && (numbers.isEmpty() || numbers.getLast() < manifest.segmentAtLeast())) {
            Path missing = WalSegmentNames.path(directory, manifest.segmentAtLeast());
            throw damaged(
                    missing + " is missing, the log's last segment or one before it",
                    "The operations in it would be lost.");
        }
        long first = WalFiles.firstNeeded(WalFiles.starts(files, directory), base);
        if (first < 0 && manifest.segmentAtLeast() > 0) {
            throw damaged(
                    "the log in " + directory + " starts after the end of the snapshots",
                    "The operations in between would be lost.");
        }
        // The manifest's segment can end with a torn mark, even if the snapshot contains all its operations.
        WalScanResult scan = scan(numbers, Math.clamp(first, 0, manifest.segmentAtLeast()));
        boolean isDamaged = scan.ending() instanceof WalEndState.Broken || !base.isWithin(scan.sequences());
        // Damage before the first needed segment loses nothing.
        boolean isHarmless = manifest.segmentAtLeast() < first && scan.end().segment() < first;
        return isDamaged && isHarmless ? scan(numbers, first) : scan;
    }

    private WalScanResult scan(List<Long> numbers, long from) throws IOException {
        return new WalScanner(files, directory, this::replayOne)
                .scan(numbers.stream().filter(number -> number >= from).toList());
    }

    private void replayOne(int shard, long sequence, long time, long operation) {
        long present = machine.sequence(shard);
        if (sequence <= present) {
            return;
        }
        if (sequence != EncodedOperation.sequenceAfter(present, operation)) {
            throw new IllegalStateException("the state is at sequence " + present);
        }
        try {
            runs.awaitRecoveryCapacity();
        } catch (IOException stopping) {
            throw new UncheckedIOException(stopping);
        }
        machine.replay(shard, sequence, time, operation);
        replayed++;
    }

    private void refuseIfWrong(WalScanResult scan, ShardSequenceVector base, StorageManifest manifest)
            throws IOException {
        if (scan.ending() instanceof WalEndState.Broken broken) {
            throw damaged(
                    broken.damage().describe() + ", in a part that was already durable",
                    RepairLossMessage.loss(scan.sequences().max(base), broken.damage()));
        }
        if (!base.isWithin(scan.sequences())) {
            throw damaged(
                    "the log in %s ends at segment %d, byte %d, before the end of the snapshot"
                            .formatted(
                                    directory, scan.end().segment(), scan.end().offset()),
                    "The snapshot is complete; operations after it may be lost.");
        }
        if (scan.end().segment() < manifest.segmentAtLeast()) {
            throw damaged(
                    WalSegmentNames.path(directory, manifest.segmentAtLeast()) + " was in use, but no longer exists",
                    "The operations in it would be lost.");
        }
        Optional<ReplicationHistoryId> unknownHistory = manifest.unknownHistory(scan.histories());
        if (unknownHistory.isPresent()) {
            throw damaged(
                    "the log contains history " + unknownHistory.get() + ", which the manifest does not list",
                    "It may contain files of another data directory.");
        }
    }

    private static boolean mayHaveLost(WalEndState ending) {
        return switch (ending) {
            case WalEndState.Empty ignored -> false;
            case WalEndState.Closed ignored -> false;
            case WalEndState.Unclosed ignored -> true;
            case WalEndState.Torn ignored -> true;
            case WalEndState.Broken ignored -> true;
        };
    }

    /**
     * Continues in a new history if operations may be missing or if this is a copy, unless the last start already
     * created one and did nothing else.
     */
    private StorageManifest continueHistory(StorageManifest manifest, WalScanResult scan) {
        if (follows) {
            return manifest.original();
        }
        ShardSequenceVector sequences = scan.sequences();
        ReplicationHistory.Cause cause = ReplicationHistory.Cause.RESTORE;
        if (!manifest.isCopy()) {
            ReplicationHistory present = manifest.history();
            boolean unused = !scan.histories().contains(present.id()) && present.branchesAt(sequences);
            if (unused || !mayHaveLost(scan.ending())) {
                return manifest;
            }
            boolean nothingSeen = gated && !present.beginsAfterLossAt(sequences);
            cause = nothingSeen ? ReplicationHistory.Cause.HARD_STOP : ReplicationHistory.Cause.UNCLEAN_START;
        }
        return manifest.branched(ReplicationHistoryId.random(random), sequences, cause, clock.millis());
    }

    /** From here on the directory is changed. After a crash at any point the next start has the same result. */
    private void settle(WalScanResult scan, StorageManifest manifest) throws IOException {
        WalFiles.cut(files, directory, scan.end());
        WalFiles.makeDurable(files, directory, scan);
        ManifestFile.write(files, directory, manifest);
        WalFiles.sweep(files, directory);
        SnapshotFiles.sweep(files, directory, manifest);
    }

    private long bytesOf(WalScanResult scan) throws IOException {
        return WalFiles.bytes(files, directory, scan.segments());
    }

    private UnusableDataDirectoryException damaged(String what, String loss) {
        return UnusableDataDirectoryException.damaged(directory, what, loss);
    }
}
