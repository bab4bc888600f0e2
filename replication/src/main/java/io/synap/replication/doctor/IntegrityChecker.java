package io.synap.replication.doctor;

import io.synap.protocol.text.Plural;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.doctor.IntegrityFinding.Severity;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalCorruption;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalScanResult;
import io.synap.replication.log.WalScanner;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Checks the manifest, snapshots and write-ahead log of a data directory without changing them, and plans the repair
 * that would keep the most operations. A <em>base</em> is the snapshot from which the log is replayed. Confined to one
 * thread; used once.
 */
final class IntegrityChecker {
    private final FileStore files;
    private final Path directory;
    private final List<IntegrityFinding> findings = new ArrayList<>();
    private final List<SnapshotInfo> validSnapshots = new ArrayList<>();
    private Optional<StorageManifest> manifest = Optional.empty();

    /** The highest sequence of each shard found anywhere, even after damage. It shows how much a repair would lose. */
    private ShardSequenceVector highestSequences = ShardSequenceVector.ZERO;

    IntegrityChecker(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    IntegrityReport examine() throws IOException {
        examineManifest();
        examineSnapshots();
        List<Long> segmentNumbers = WalSegmentNames.list(files, directory);
        examineLog(segmentNumbers);
        RepairPlan plan = chooseRepairPlan(segmentNumbers);
        if (isBackup()) {
            BackupInventoryFile.gaps(files, directory, plan.keptSequences())
                    .forEach(gap -> addFinding(Severity.PARTIAL, gap));
        }
        return new IntegrityReport(List.copyOf(findings), plan, List.of());
    }

    private boolean isBackup() {
        return manifest.filter(StorageManifest::isCopy).isPresent();
    }

    /** The manifest, if it is valid. */
    Optional<StorageManifest> manifest() {
        return manifest;
    }

    private void addFinding(Severity severity, String text) {
        findings.add(new IntegrityFinding(severity, text));
    }

    private void examineManifest() throws IOException {
        if (!ManifestFile.exists(files, directory)) {
            addFinding(Severity.DAMAGE, "%s contains no %s".formatted(directory, ManifestFile.NAME));
            return;
        }
        try {
            StorageManifest parsed = ManifestFile.read(files, directory);
            manifest = Optional.of(parsed);
            addFinding(
                    Severity.NOTE,
                    "the manifest is valid: history %s, %s"
                            .formatted(
                                    parsed.history().id(),
                                    Plural.of(parsed.snapshots().size(), "snapshot")));
        } catch (CorruptDataException e) {
            addFinding(Severity.DAMAGE, e.describe());
        }
    }

    private void examineSnapshots() throws IOException {
        List<String> present = SnapshotFiles.list(files, directory);
        List<String> listed = manifest.map(stored ->
                        stored.snapshots().stream().map(SnapshotInfo::fileName).toList())
                .orElse(present);
        for (String name : listed) {
            if (present.contains(name)) {
                examineSnapshot(directory.resolve(name));
            } else {
                addFinding(Severity.DAMAGE, directory.resolve(name) + " is missing");
            }
        }
    }

    private void examineSnapshot(Path path) throws IOException {
        try (SnapshotReader reader = new SnapshotReader(files, path)) {
            SnapshotInfo info = reader.info();
            highestSequences = highestSequences.max(info.sequences());
            reader.verify();
            boolean listed =
                    manifest.map(stored -> stored.snapshots().contains(info)).orElse(true);
            if (!listed) {
                addFinding(Severity.DAMAGE, path + " is not the snapshot that the manifest lists");
                return;
            }
            validSnapshots.add(info);
            addFinding(
                    Severity.NOTE,
                    "%s is valid: %s, taken %s"
                            .formatted(
                                    path,
                                    Plural.of(info.sequences().total(), "operation"),
                                    Instant.ofEpochMilli(info.takenMillis())));
        } catch (CorruptDataException e) {
            addFinding(Severity.DAMAGE, e.describe());
        }
    }

    private void examineLog(List<Long> segmentNumbers) throws IOException {
        WalScanResult scan = scan(segmentNumbers);
        highestSequences = highestSequences.max(scan.sequences());
        switch (scan.endState()) {
            case WalEndState.Empty ignored -> addFinding(Severity.NOTE, "the log is empty");
            case WalEndState.Closed ignored ->
                addFinding(Severity.NOTE, "the log is valid, %s, and was closed".formatted(describeSize(scan)));
            case WalEndState.Unclosed ignored ->
                addFinding(Severity.NOTE, "the log is valid, %s; it was not closed".formatted(describeSize(scan)));
            // A backup always ends with a complete record, so this cannot be an interrupted write.
            case WalEndState.Torn torn
            when isBackup() ->
                addFinding(
                        Severity.PARTIAL,
                        "the end of the log is lost: " + torn.damage().describe());
            case WalEndState.Torn torn ->
                addFinding(
                        Severity.WARNING,
                        "%s; %s; this part was not durable yet, and the next start removes it"
                                .formatted(torn.damage().describe(), recordAndDescribeExtent(torn.damage())));
            case WalEndState.Broken broken ->
                addFinding(
                        Severity.DAMAGE,
                        "%s; %s; this part was already durable"
                                .formatted(
                                        broken.corruption().describe(), recordAndDescribeExtent(broken.corruption())));
        }
        examineLogRange(segmentNumbers, scan);
        Optional<ReplicationHistoryId> unknownHistory =
                manifest.flatMap(stored -> stored.findUnknownHistory(scan.histories()));
        if (unknownHistory.isPresent()) {
            addFinding(
                    Severity.DAMAGE,
                    "the log contains history " + unknownHistory.get() + ", which the manifest does not list");
            // A repair creates a new manifest from the log.
            manifest = Optional.empty();
        }
    }

    /** Checks whether the log starts and ends where manifest and snapshots require it. */
    private void examineLogRange(List<Long> segmentNumbers, WalScanResult scan) throws IOException {
        long requiredSegment = manifest.map(StorageManifest::segmentAtLeast).orElse(0L);
        if (scan.end().segment() < requiredSegment && !(scan.endState() instanceof WalEndState.Broken)) {
            addFinding(
                    Severity.DAMAGE,
                    WalSegmentNames.path(directory, requiredSegment) + ", which was in use, is missing or empty");
        }
        if (segmentNumbers.isEmpty()) {
            return;
        }
        List<LiveWalSegment> segmentStarts = WalFiles.readSegmentStarts(files, directory);
        List<ShardSequenceVector> bases = new ArrayList<>();
        validSnapshots.forEach(info -> bases.add(info.sequences()));
        if (bases.isEmpty()) {
            bases.add(ShardSequenceVector.ZERO);
        }
        for (ShardSequenceVector base : bases) {
            if (requiredSegment > 0 && WalFiles.firstNeeded(segmentStarts, base) < 0) {
                addFinding(Severity.DAMAGE, "the log starts after the end of the snapshots");
            } else if (!base.isWithin(scan.sequences()) && !(scan.endState() instanceof WalEndState.Broken)) {
                addFinding(Severity.DAMAGE, "the log ends before the end of a snapshot");
            }
        }
    }

    private static String describeSize(WalScanResult scan) {
        return "%s in %s"
                .formatted(
                        Plural.of(scan.operations(), "operation"),
                        Plural.of(scan.segments().size(), "segment"));
    }

    /**
     * Describes the data that follows a corruption, and raises {@link #highestSequences} to the sequences found there.
     */
    private String recordAndDescribeExtent(WalCorruption corruption) {
        highestSequences = highestSequences.max(corruption.highestSequences());
        String bytes = "%d bytes follow".formatted(corruption.bytesAfter());
        return corruption.hasValidRecords()
                ? "%s, with operations of %s to %s"
                        .formatted(
                                bytes,
                                Instant.ofEpochMilli(corruption.firstTimeMillis()),
                                Instant.ofEpochMilli(corruption.lastTimeMillis()))
                : bytes;
    }

    private WalScanResult scan(List<Long> segmentNumbers) throws IOException {
        return new WalScanner(files, directory, (shard, sequence, time, operation) -> {}).scan(segmentNumbers);
    }

    /**
     * Tries every snapshot as the base, and also an empty state, and chooses the one that keeps the most operations.
     */
    private RepairPlan chooseRepairPlan(List<Long> segmentNumbers) throws IOException {
        List<LiveWalSegment> segmentStarts = WalFiles.readSegmentStarts(files, directory);
        List<RepairPlan> plans = new ArrayList<>();
        for (SnapshotInfo info : validSnapshots) {
            plans.add(planFrom(Optional.of(info), segmentStarts, segmentNumbers));
        }
        plans.add(planFrom(Optional.empty(), segmentStarts, segmentNumbers));
        // Do not compare by total(), in which the count of a shard overflows after 2^32 operations.
        return Collections.max(
                plans,
                Comparator.comparingLong(
                        plan -> LongStream.of(plan.keptSequences().toArray()).sum()));
    }

    /**
     * Plans a replay from this base. If the log does not continue the base, the plan keeps only the base, and its first
     * segment is -1.
     */
    private RepairPlan planFrom(
            Optional<SnapshotInfo> base, List<LiveWalSegment> segmentStarts, List<Long> segmentNumbers)
            throws IOException {
        ShardSequenceVector baseSequences = base.map(SnapshotInfo::sequences).orElse(ShardSequenceVector.ZERO);
        long firstSegment = WalFiles.firstNeeded(segmentStarts, baseSequences);
        if (firstSegment >= 0) {
            WalScanResult scan = scan(segmentNumbers.stream()
                    .filter(number -> number >= firstSegment)
                    .toList());
            if (baseSequences.isWithin(scan.sequences())) {
                return new RepairPlan(
                        base,
                        firstSegment,
                        scan.end(),
                        scan.sequences(),
                        highestSequences,
                        /* isLogContiguous= */ true);
            }
        }
        return new RepairPlan(
                base, -1, WalPosition.START, baseSequences, highestSequences, /* isLogContiguous= */ false);
    }
}
