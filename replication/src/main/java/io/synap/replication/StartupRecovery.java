package io.synap.replication;

import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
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
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Recovers the state machine from a data directory at startup. Confined to one thread; used once.
 *
 * <ol>
 *   <li>Read the manifest, or create one if the directory has no data.
 *   <li>Load the newest snapshot.
 *   <li>Replay the log. Operations that the snapshot already contains are skipped by their shard sequence.
 *   <li>Verify that the log covers the snapshot and matches the manifest.
 *   <li>Branch a new replication history if the log was not closed cleanly, or if the directory is a backup. A replica
 *       keeps its history, because it receives missing operations again.
 *   <li>Truncate a torn tail, sync the log, write the manifest, and delete leftover files.
 * </ol>
 *
 * <p>Existing data is not changed before the last step, except that replay rewrites missing history files. After a
 * crash at any point, the next start has the same result.
 *
 * <p>A torn tail was never durable, so it is dropped. Corruption of durable data is never repaired here: recovery
 * throws {@link UnusableDataDirectoryException}, whose message refers to the {@code doctor} command.
 */
final class StartupRecovery {
    /**
     * The result of the recovery.
     *
     * @param segments the log segments that remain after truncation
     * @param nextSegment the number of the segment that the server writes next
     */
    record Outcome(RecoveryReport report, StorageManifest manifest, List<LiveWalSegment> segments, long nextSegment) {}

    private final Path directory;
    private final FileStore files;
    private final StateMachine machine;
    private final DiskHistoryFileStore historyFiles;
    private final int loadThreads;
    private final boolean isReplica;

    private final Clock clock;
    private final RandomGenerator random;

    /** The shards to load; bit i is shard i. */
    private long shards = -1L;

    private boolean isReadOnly;
    private long replayedOperations;

    StartupRecovery(
            Path directory,
            FileStore files,
            StateMachine machine,
            DiskHistoryFileStore historyFiles,
            PersistenceOptions options,
            Clock clock,
            RandomGenerator random) {
        this.directory = directory;
        this.files = files;
        this.machine = machine;
        this.historyFiles = historyFiles;
        this.loadThreads = options.loadThreads();
        this.isReplica = options.isReplica();
        this.clock = clock;
        this.random = random;
    }

    Outcome run() throws IOException {
        long startMillis = clock.millis();
        DataDirectory.refuseUnfinished(directory, files);
        StorageManifest manifest = readOrCreateManifest();
        WalScanResult scan = load(manifest);

        StorageManifest updatedManifest = branchHistoryIfNeeded(manifest, scan);
        truncateLogAndWriteManifest(scan, updatedManifest);
        RecoveryReport report = new RecoveryReport(
                manifest.snapshots().stream().findFirst(),
                replayedOperations,
                bytesOf(scan),
                scan.endState(),
                scan.sequences(),
                updatedManifest.history(),
                clock.millis() - startMillis);
        List<LiveWalSegment> keptSegments = WalFiles.readSegmentStarts(files, directory).stream()
                .filter(segment -> segment.number() <= scan.end().segment())
                .toList();
        return new Outcome(report, updatedManifest, keptSegments, scan.end().segment() + 1);
    }

    /**
     * Loads and verifies some shards of a directory that has a manifest, and changes no file. Returns the end of the log.
     *
     * @param selectedShards bit i is shard i
     */
    ShardSequenceVector loadReadOnly(long selectedShards) throws IOException {
        shards = selectedShards;
        isReadOnly = true;
        return load(ManifestFile.read(files, directory)).sequences();
    }

    private WalScanResult load(StorageManifest manifest) throws IOException {
        Optional<SnapshotInfo> snapshot = manifest.snapshots().stream().findFirst();
        ShardSequenceVector snapshotSequences =
                snapshot.map(SnapshotInfo::sequences).orElse(ShardSequenceVector.ZERO);
        if (snapshot.isPresent()) {
            loadSnapshot(snapshot.get());
        }
        WalScanResult scan = replay(manifest, snapshotSequences);
        verifyLog(scan, snapshotSequences, manifest);
        return scan;
    }

    /** The manifest, or a new one if the directory is empty. */
    private StorageManifest readOrCreateManifest() throws IOException {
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
        ReplicationHistory initialHistory = new ReplicationHistory(
                ReplicationHistoryId.random(random), new ReplicationHistory.Origin.Initial(), clock.millis());
        StorageManifest manifest = new StorageManifest(List.of(initialHistory), List.of(), 0);
        ManifestFile.write(files, directory, manifest);
        return manifest;
    }

    private void loadSnapshot(SnapshotInfo info) throws IOException {
        Path path = info.path(directory);
        try {
            if (!files.exists(path)) {
                throw new CorruptDataException(path, 0, "the snapshot is missing");
            }
            try (SnapshotReader reader = new SnapshotReader(files, path)) {
                if (!reader.info().equals(info)) {
                    throw new CorruptDataException(path, 0, "this is not the snapshot listed in the manifest");
                }
                reader.readHistoryFiles(historyFiles);
                SnapshotLoader.load(reader, machine, shards, loadThreads);
            }
        } catch (CorruptDataException e) {
            throw damaged(e.describe(), "The snapshot before it and the log are kept for this case.");
        }
    }

    /**
     * Replays the log on top of the snapshot. {@code manifest.segmentAtLeast()} is the highest segment known to have
     * existed (0 for none), so a log that ends before it has lost data.
     */
    private WalScanResult replay(StorageManifest manifest, ShardSequenceVector snapshotSequences) throws IOException {
        List<Long> segmentNumbers = WalSegmentNames.list(files, directory);
        if (manifest.segmentAtLeast() > 0
                && (segmentNumbers.isEmpty() || segmentNumbers.getLast() < manifest.segmentAtLeast())) {
            Path missing = WalSegmentNames.path(directory, manifest.segmentAtLeast());
            throw damaged(
                    missing + " is missing, the log's last segment or one before it",
                    "The operations in it would be lost.");
        }
        long firstNeededSegment = WalFiles.firstNeeded(WalFiles.readSegmentStarts(files, directory), snapshotSequences);
        if (firstNeededSegment < 0 && manifest.segmentAtLeast() > 0) {
            throw damaged(
                    "the log in " + directory + " starts after the end of the snapshots",
                    "The operations in between would be lost.");
        }
        // Start at the first segment that the snapshot does not cover, but no later than the segment that the manifest
        // requires. That segment can end with a torn control record even if the snapshot contains all its operations.
        WalScanResult scan =
                replaySegmentsFrom(segmentNumbers, Math.clamp(firstNeededSegment, 0, manifest.segmentAtLeast()));
        boolean isDamaged =
                scan.endState() instanceof WalEndState.Broken || !snapshotSequences.isWithin(scan.sequences());
        // The snapshot covers everything before the first needed segment, so damage there loses nothing. Rescan from
        // that segment.
        boolean isHarmless =
                manifest.segmentAtLeast() < firstNeededSegment && scan.end().segment() < firstNeededSegment;
        return isDamaged && isHarmless ? replaySegmentsFrom(segmentNumbers, firstNeededSegment) : scan;
    }

    private WalScanResult replaySegmentsFrom(List<Long> segmentNumbers, long from) throws IOException {
        return new WalScanner(files, directory, this::replayOperation)
                .scan(segmentNumbers.stream().filter(number -> number >= from).toList());
    }

    /**
     * Applies one logged operation, unless its shard already contains it.
     *
     * @param operation the native address of the encoded operation
     */
    private void replayOperation(int shard, long sequence, long time, long operation) {
        long current = machine.sequence(shard);
        if (sequence <= current || (shards & 1L << shard) == 0) {
            return;
        }
        if (sequence != EncodedOperation.sequenceAfter(current, operation)) {
            throw new IllegalStateException("the state is at sequence " + current);
        }
        try {
            // Backpressure: replay can produce history files (stream events tiered to disk) faster than they are
            // written.
            if (!isReadOnly) {
                historyFiles.awaitRecoveryCapacity();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        machine.replay(shard, sequence, time, operation);
        replayedOperations++;
    }

    private void verifyLog(WalScanResult scan, ShardSequenceVector snapshotSequences, StorageManifest manifest)
            throws IOException {
        if (scan.endState() instanceof WalEndState.Broken broken) {
            throw damaged(
                    broken.corruption().describe() + ", in a part that was already durable",
                    RepairLossMessage.describe(scan.sequences().max(snapshotSequences), broken.corruption()));
        }
        if (!snapshotSequences.isWithin(scan.sequences())) {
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
        Optional<ReplicationHistoryId> unknownHistory = manifest.findUnknownHistory(scan.histories());
        if (unknownHistory.isPresent()) {
            throw damaged(
                    "the log contains history " + unknownHistory.get() + ", which the manifest does not list",
                    "It may contain files of another data directory.");
        }
    }

    private static boolean mayHaveLostOperations(WalEndState endState) {
        return switch (endState) {
            case WalEndState.Empty ignored -> false;
            case WalEndState.Closed ignored -> false;
            case WalEndState.Unclosed ignored -> true;
            case WalEndState.Torn ignored -> true;
            case WalEndState.Broken ignored -> true;
        };
    }

    /**
     * Starts another replication history (comparable to a Redis replication ID) if operations may be missing or the
     * directory is a backup. If the previous start began a history and logged nothing in it, that history is reused.
     */
    private StorageManifest branchHistoryIfNeeded(StorageManifest manifest, WalScanResult scan) throws IOException {
        if (isReplica) {
            // Keep the history, and only clear the flag that marks the directory as a backup.
            return manifest.original();
        }
        ShardSequenceVector sequences = scan.sequences();
        ReplicationHistory.Cause cause = ReplicationHistory.Cause.RESTORE;
        if (!manifest.isCopy()) {
            ReplicationHistory current = manifest.history();
            boolean isCurrentHistoryUnused = !scan.histories().contains(current.id()) && current.branchesAt(sequences);
            if (isCurrentHistoryUnused || !mayHaveLostOperations(scan.endState())) {
                return manifest;
            }
            // HARD_STOP means that no client saw a lost write, which an fsync before every reply guarantees. After
            // UNCLEAN_START, the shards skip sequence numbers so that none is reused. If the previous run crashed
            // before it had finished a skip or a recovery, this start repeats that.
            cause = current.unfinishedForkAt(sequences)
                    .orElse(
                            previousRunSyncedBeforeReplies(scan)
                                    ? ReplicationHistory.Cause.HARD_STOP
                                    : ReplicationHistory.Cause.UNCLEAN_START);
        }
        return manifest.branched(ReplicationHistoryId.random(random), sequences, cause, clock.millis());
    }

    /** Each run syncs the start of a segment before it serves clients, so the last segment in use has its policy. */
    private boolean previousRunSyncedBeforeReplies(WalScanResult scan) throws IOException {
        return !scan.segments().isEmpty()
                && WalFiles.syncedBeforeReplies(
                        files, directory, scan.segments().getLast().number());
    }

    /**
     * Makes the result of the recovery durable. This is the step that changes the directory; after a crash at any
     * point, the next start has the same result.
     */
    private void truncateLogAndWriteManifest(WalScanResult scan, StorageManifest manifest) throws IOException {
        WalFiles.truncateLog(files, directory, scan.end());
        WalFiles.makeDurable(files, directory, scan);
        ManifestFile.write(files, directory, manifest);
        WalFiles.deleteTempFiles(files, directory);
        SnapshotFiles.sweep(files, directory, manifest);
    }

    private long bytesOf(WalScanResult scan) throws IOException {
        return WalFiles.bytes(files, directory, scan.segments());
    }

    /**
     * Returns the error that stops the startup.
     *
     * @param loss a sentence that tells the operator what a repair would lose
     */
    private UnusableDataDirectoryException damaged(String problem, String loss) {
        return UnusableDataDirectoryException.damaged(directory, problem, loss);
    }
}
