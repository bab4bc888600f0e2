package io.synap.replication.backup;

import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.text.Times;
import io.synap.replication.DataDirectory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.doctor.BackupInventoryFile;
import io.synap.replication.doctor.RepairPlan;
import io.synap.replication.doctor.ShardMetadataReader;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalScanResult;
import io.synap.replication.log.WalScanner;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.RaftLogTail;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.undo.UndoBase;
import io.synap.replication.undo.UndoSource;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Finds the state of a folder at a point in time. Confined to one thread; used once. It takes no lock and changes no
 * file, so the folder's server may be running.
 *
 * <p>That state is the prefix of the log before the first record with a later time, which is the <em>cut</em>. A record
 * gets its time before it is appended, and is acknowledged afterwards. So the prefix has every write that was
 * acknowledged until then, although the times of different event loops are not in order. A transaction is one record.
 *
 * <p>The shards of a snapshot are copied one after another, so a snapshot can be the base only if all of them lie
 * within the cut.
 */
public final class RestorePointFinder {
    /** A running server can extend its log, or delete a file, between two reads. */
    private static final int ATTEMPTS_MAX = 3;

    /** Even an idle leader appends an entry about once a second. A member that gets none for this long is cut off. */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /**
     * The result of a scan up to the time.
     *
     * @param hasLaterRecord whether a later record has ended the scan, and not the end of the log
     * @param closedMillis the wall time at which the log was closed, if it ends so
     */
    private record Cut(
            UndoBase base,
            List<Long> segments,
            WalScanResult scan,
            ShardMetadataReader metadata,
            boolean hasLaterRecord,
            long closedMillis) {}

    /** A finding that concurrent writes can cause. It is final only if it repeats. */
    private static final class DamagedLogException extends IOException {
        private static final long serialVersionUID = 1;

        DamagedLogException(String message) {
            super(message);
        }
    }

    private final UndoSource source;
    private final HoldingFileStore files;
    private final Path folder;
    private final long untilWallMillis;
    private final long untilStateMillis;
    private final Clock clock;
    private final boolean isLastAttempt;

    private final List<String> gaps = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private boolean isAppliedOnly;

    private RestorePointFinder(UndoSource source, Path folder, long untilMillis, Clock clock, boolean isLastAttempt) {
        this.source = source;
        this.files = new HoldingFileStore(source.files());
        this.folder = folder;
        this.untilWallMillis = untilMillis;
        this.untilStateMillis = source.stateMillisAt(untilMillis);
        this.clock = clock;
        this.isLastAttempt = isLastAttempt;
    }

    /**
     * Finds the states of data directories and backups, in their order. A cluster backup stands for all its parts.
     * The caller must {@linkplain RestorePoint#release release} them.
     *
     * @param untilMillis the wall time of the last millisecond that is included
     * @param clock its zone is that of the messages
     * @throws IOException also if the time is outside the window of a folder
     */
    public static List<RestorePoint> find(FileStore files, List<Path> folders, long untilMillis, Clock clock)
            throws IOException {
        List<Callable<RestorePoint>> searches = new ArrayList<>();
        for (Path folder : folders) {
            if (ClusterBackup.exists(files, folder)) {
                ClusterBackup backup = ClusterBackup.read(files, folder);
                long endMillis = endOfClusterBackup(files, backup);
                for (ClusterBackup.Part part : backup.parts()) {
                    searches.add(() -> find(files, backup.folderOf(part), untilMillis, clock, endMillis));
                }
            } else {
                searches.add(() -> find(files, folder, untilMillis, clock, Long.MIN_VALUE));
            }
        }
        List<RestorePoint> points = ParallelSteps.callAll(searches);
        RestorePoint.hold(points);
        return points;
    }

    /** The log of an idle group ends long before the backup, so the latest record of any part tells its time. */
    private static long endOfClusterBackup(FileStore files, ClusterBackup backup) throws IOException {
        long endMillis = Long.MIN_VALUE;
        for (ClusterBackup.Part part : backup.parts()) {
            if (!files.exists(backup.folderOf(part))) {
                throw new IOException(backup.describeMissing(part));
            }
            endMillis = Math.max(endMillis, endOfBackup(UndoSource.open(files, backup.folderOf(part))));
        }
        return endMillis;
    }

    private static RestorePoint find(FileStore files, Path folder, long untilMillis, Clock clock, long backupMillis)
            throws IOException {
        DataDirectory.refuseUnfinished(folder, files);
        for (int attempt = 1; ; attempt++) {
            boolean isLast = attempt == ATTEMPTS_MAX;
            // The files that are listed afterwards have all writes until this time.
            long nowMillis = clock.millis();
            try {
                return new RestorePointFinder(UndoSource.open(files, folder), folder, untilMillis, clock, isLast)
                        .find(backupMillis, nowMillis);
            } catch (DamagedLogException | NoSuchFileException e) {
                if (isLast) {
                    throw e;
                }
            }
        }
    }

    private static long endOfBackup(UndoSource backup) throws IOException {
        long endMillis = backup.lastRecordWallMillis();
        for (var snapshot : backup.manifest().snapshots()) {
            endMillis = Math.max(endMillis, snapshot.takenMillis());
        }
        return endMillis;
    }

    /** @param backupMillis the earliest time at which a backup is known to have been taken */
    private RestorePoint find(long backupMillis, long nowMillis) throws IOException {
        boolean isBackup = source.manifest().isCopy();
        boolean isFollower = AppliedIndex.isMember(files, folder) || ReplicaOfState.wasReplica(files, folder);
        long endMillis = isBackup ? Math.max(backupMillis, endOfBackup(source)) : nowMillis;
        Cut cut = findCut().orElse(null);
        if (cut == null || (!cut.hasLaterRecord() && untilWallMillis > Math.max(endMillis, nowMillis))) {
            throw new IOException(describeOutsideWindow(endMillis));
        }
        TailRecords tail = new TailRecords(cut.scan().sequences());
        if (!cut.hasLaterRecord() && isBackup) {
            checkEndOfBackup(cut, endMillis);
        } else if (!cut.hasLaterRecord() && isFollower && !awaitLaterRaftEntry(cut, tail)) {
            gaps.add(describeEndOfFollower(cut));
        }
        tail.visit(cut.metadata());
        if (cut.hasLaterRecord()) {
            exceedLaterRecoveries(cut, tail);
        }
        WalScanResult scan = cut.scan();
        List<Long> segments = cut.segments().stream()
                .filter(number -> number <= scan.end().segment())
                .toList();
        RepairPlan content = new RepairPlan(
                cut.base().snapshot(),
                cut.base().firstSegment(),
                scan.end(),
                scan.sequences(),
                scan.sequences(),
                /* isLogContiguous= */ true);
        RestorePoint.Limits limits = new RestorePoint.Limits(gaps, warnings, isAppliedOnly);
        return new RestorePoint(files, folder, source.manifest(), content, segments, tail, cut.metadata(), limits);
    }

    /** Returns the cut with the newest intact base that lies within it; empty if the time is before the window. */
    private Optional<Cut> findCut() throws IOException {
        if (source.earliestWallMillis().isEmpty()) {
            throw new IOException(folder + " is damaged: it has no snapshot with the log after it");
        }
        if (untilWallMillis < source.earliestWallMillis().getAsLong()) {
            return Optional.empty();
        }
        List<String> damage = new ArrayList<>();
        for (UndoBase base : source.bases().reversed()) {
            if (base.stateMillis() <= untilStateMillis) {
                Cut cut = scan(base);
                if (base.sequences().isWithin(cut.scan().sequences())
                        && !splitsTrimmedRecord(cut)
                        && isUsable(base, damage)) {
                    damage.forEach(problem -> warnings.add(problem + "; the restore has used an older state"));
                    return Optional.of(cut);
                }
            }
        }
        if (!damage.isEmpty()) {
            throw new IOException(damage.getFirst());
        }
        return Optional.empty();
    }

    /** Verifies a snapshot that an older base can replace. The oldest one is verified only when it is copied or loaded. */
    private boolean isUsable(UndoBase base, List<String> damage) throws IOException {
        if (base.snapshot().isEmpty() || base.equals(source.bases().getFirst())) {
            return true;
        }
        Path path = base.snapshot().get().path(folder);
        try (SnapshotReader snapshot = new SnapshotReader(files, path)) {
            snapshot.verify();
            return true;
        } catch (CorruptDataException e) {
            damage.add(path + " is damaged: " + e.problem());
            return false;
        }
    }

    private Cut scan(UndoBase base) throws IOException {
        List<Long> segments = source.segmentsFrom(base);
        ShardMetadataReader metadata =
                new ShardMetadataReader(files, base.snapshot().map(snapshot -> snapshot.path(folder)));
        WalScanner scanner = new WalScanner(files, folder, metadata);
        WalScanResult scan = scanner.scanUntil(segments, untilStateMillis);
        if (scan.endState() instanceof WalEndState.Broken broken) {
            throw new DamagedLogException(folder + " is damaged before that time: "
                    + broken.corruption().describe());
        }
        if (!scanner.hasStoppedAtLaterRecord()
                && scan.end().segment() < source.manifest().segmentAtLeast()) {
            throw new DamagedLogException(folder + " is damaged: the end of its log is missing");
        }
        return new Cut(base, segments, scan, metadata, scanner.hasStoppedAtLaterRecord(), scanner.closedMillis());
    }

    /**
     * Whether the snapshot of a backup may have a part of a record after the cut. The sequences do not show that,
     * because the log of a backup omits the operations that its snapshot has.
     */
    private boolean splitsTrimmedRecord(Cut cut) throws IOException {
        if (!source.manifest().isCopy() || !cut.hasLaterRecord()) {
            return false;
        }
        AtomicBoolean isSplit = new AtomicBoolean();
        WalScanner scanner = new WalScanner(files, folder, (shard, sequence, time, _) -> {
            if (time <= cut.base().stateMillis()
                    && sequence > cut.scan().sequences().get(shard)) {
                isSplit.set(true);
            }
        });
        var _ = scanner.scan(List.of(cut.scan().end().segment()));
        return isSplit.get();
    }

    private void checkEndOfBackup(Cut cut, long endMillis) throws IOException {
        gaps.addAll(BackupInventoryFile.gaps(files, folder, cut.scan().sequences()));
        isAppliedOnly = BackupInventoryFile.isAppliedOnly(files, folder);
        if (untilWallMillis > endMillis) {
            gaps.add(describeOutsideWindow(endMillis));
        }
    }

    /** Returns whether the Raft log proves that a follower has all writes until the time. It waits for a running member. */
    private boolean awaitLaterRaftEntry(Cut cut, TailRecords tail) throws IOException {
        boolean mayGrow =
                AppliedIndex.isMember(files, folder) && !(cut.scan().endState() instanceof WalEndState.Closed);
        long startNanos = System.nanoTime();
        while (!readRaftTail(tail)) {
            if (!mayGrow || !gaps.isEmpty() || System.nanoTime() - startNanos > LEADER_TIMEOUT.toNanos()) {
                return false;
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("interrupted during a restore");
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        return true;
    }

    /**
     * Adds the Raft entries up to the time that a member has not applied. Returns whether a later entry follows, which can
     * be the digest of an idle leader.
     */
    private boolean readRaftTail(TailRecords tail) throws IOException {
        AtomicBoolean hasLaterRecord = new AtomicBoolean();
        RaftLogTail.Summary summary = RaftLogTail.read(files, folder, tail.sequences(), record -> {
            if (record.time() > untilStateMillis) {
                hasLaterRecord.set(true);
            } else if (!hasLaterRecord.get()) {
                tail.add(record);
            }
        });
        if (!tail.isEmpty()) {
            warnings.add("the last writes of " + folder + " come from its Raft log, and may include some that were"
                    + " never acknowledged");
        }
        boolean hasLaterEntry = hasLaterRecord.get() || summary.timeMillis() > untilStateMillis;
        if (!hasLaterEntry && !summary.damage().isEmpty()) {
            String problem = folder + ": " + summary.warnings().getLast();
            if (!isLastAttempt) {
                throw new DamagedLogException(problem);
            }
            gaps.add(problem);
        }
        return hasLaterEntry;
    }

    /** Without a later entry, the files of a member or a replica do not tell idleness from a lost connection. */
    private String describeEndOfFollower(Cut cut) {
        if (cut.scan().endState() instanceof WalEndState.Closed && cut.closedMillis() < untilWallMillis) {
            return describeOutsideWindow(cut.closedMillis())
                    + ", when its server has stopped; other servers may have later writes";
        }
        return folder + " has nothing after that time, so it lacks acknowledged writes if its server was down or cut"
                + " off. Restore from the folder of the primary, or of a running member that has a leader";
    }

    /**
     * Continues above the numbers of a recovery after the cut, if they are ahead of the clock. Otherwise the first
     * start exceeds them by its own incarnation.
     */
    private void exceedLaterRecoveries(Cut cut, TailRecords tail) throws IOException {
        long used = highestSequenceAtEnd(cut);
        if (used >= Incarnations.next(highest(cut.scan().sequences()), clock.millis())) {
            // An incarnation is odd, so that no shard counts as empty.
            tail.addIncarnation(used | 1, untilStateMillis);
        }
    }

    private long highestSequenceAtEnd(Cut cut) throws IOException {
        for (long number : cut.segments().reversed()) {
            WalScanResult scan = new WalScanner(files, folder, (_, _, _, _) -> {}).scan(List.of(number));
            if (!scan.segments().isEmpty()) {
                return highest(scan.sequences());
            }
        }
        return 0;
    }

    private static long highest(ShardSequenceVector sequences) {
        return Arrays.stream(sequences.toArray()).max().orElseThrow();
    }

    private String describeOutsideWindow(long endMillis) {
        long earliestMillis = source.earliestWallMillis().orElseThrow();
        if (earliestMillis <= untilWallMillis && untilWallMillis <= endMillis) {
            return "%s cannot be restored until %s, because its oldest snapshot ended then; choose a later time"
                    .formatted(folder, format(untilWallMillis));
        }
        return "%s is outside the window of %s, which is from %s to %s"
                .formatted(format(untilWallMillis), folder, format(earliestMillis), format(endMillis));
    }

    private String format(long wallMillis) {
        return Times.format(wallMillis, clock.getZone());
    }
}
