package io.synap.replication.snapshot;

import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.Incarnations;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The valid files and the replication histories of a data directory. A history is a timeline of operations, like a
 * Redis replication id; a promotion, restore or repair branches off a new history. Immutable.
 *
 * @param histories in chronological order; the last is the current history
 * @param snapshots the valid snapshots, newest first
 * @param segmentAtLeast the highest known number of a log segment in use. The log may have later segments, but if it
 *     ends before this segment, files are missing
 */
public record StorageManifest(List<ReplicationHistory> histories, List<SnapshotInfo> snapshots, long segmentAtLeast) {
    private static final int HISTORIES_MAX = 64;

    public StorageManifest {
        histories = List.copyOf(histories);
        snapshots = List.copyOf(snapshots);
        if (histories.isEmpty()) {
            throw new IllegalArgumentException("a manifest needs a history");
        }
    }

    public ReplicationHistory history() {
        return histories.getLast();
    }

    /**
     * Whether the current history contains everything up to these sequences of the given history: it is that history,
     * or branched off from it at or after these sequences.
     */
    public boolean continues(ReplicationHistoryId id, ShardSequenceVector sequences) {
        ReplicationHistoryId ancestorId = history().id();
        for (int i = histories.size() - 1; i >= 0; i--) {
            ReplicationHistory candidate = histories.get(i);
            if (!candidate.id().equals(ancestorId)) {
                continue;
            }
            if (candidate.id().equals(id)) {
                return true;
            }
            if (!(candidate.origin() instanceof ReplicationHistory.Origin.Branched branched)
                    || !sequences.isWithin(branched.branch())) {
                return false;
            }
            ancestorId = branched.parent();
        }
        return false;
    }

    /** Whether the given history is an ancestor of the current history. */
    public boolean descendsFrom(ReplicationHistoryId id) {
        return !history().id().equals(id) && continues(id, ShardSequenceVector.ZERO);
    }

    /**
     * Returns the last position that a copy has in common with this directory: the copy's own position if its whole
     * content is here too, or an earlier position if they have diverged. Returns null if they share no history.
     *
     * @param ownSequences the position of this directory
     * @param copySequences the position of the copy
     */
    public @Nullable ShardSequenceVector commonSequences(
            ShardSequenceVector ownSequences, StorageManifest copy, ShardSequenceVector copySequences) {
        Map<ReplicationHistoryId, ShardSequenceVector> ownReached = sequencesByHistory(ownSequences);
        return copy.sequencesByHistory(copySequences).entrySet().stream()
                .filter(entry -> ownReached.containsKey(entry.getKey()))
                .map(entry -> entry.getValue().min(Objects.requireNonNull(ownReached.get(entry.getKey()))))
                .findFirst()
                .orElse(null);
    }

    /** The sequences reached in the current history and in its ancestors, the latest first. */
    private Map<ReplicationHistoryId, ShardSequenceVector> sequencesByHistory(ShardSequenceVector ownSequences) {
        Map<ReplicationHistoryId, ShardSequenceVector> reached = new LinkedHashMap<>();
        ReplicationHistoryId ancestorId = history().id();
        ShardSequenceVector until = ownSequences;
        for (ReplicationHistory candidate : histories.reversed()) {
            if (candidate.id().equals(ancestorId)) {
                reached.put(candidate.id(), until);
                if (!(candidate.origin() instanceof ReplicationHistory.Origin.Branched branched)) {
                    break;
                }
                until = until.min(branched.branch());
                ancestorId = branched.parent();
            }
        }
        return reached;
    }

    /**
     * Whether a shard's sequence number lies in the gap at the start of a history. Each history skips a range of
     * numbers, so an operation with such a number was lost in a failover, restore or repair.
     *
     * @param currentSequence the current sequence of the shard
     */
    public boolean isLostSequence(int shard, long sequence, long currentSequence) {
        long historyEnd = currentSequence;
        for (ReplicationHistory candidate : histories.reversed()) {
            if (candidate.origin() instanceof ReplicationHistory.Origin.Branched branched) {
                long branchPoint = branched.branch().get(shard);
                if (sequence > branchPoint) {
                    // Check that the gap exists, because older Synap versions did not skip sequences at the start of a
                    // history.
                    long firstAfterGap = startsIncarnation(branched, branchPoint, historyEnd)
                            ? Incarnations.next(branchPoint, candidate.startedMillis())
                            : branchPoint + EpochSequenceNumbers.SKIPPED;
                    return sequence < firstAfterGap && firstAfterGap <= historyEnd;
                }
                historyEnd = branchPoint;
            }
        }
        return false;
    }

    private static boolean startsIncarnation(ReplicationHistory.Origin.Branched origin, long branchPoint, long end) {
        return origin.cause() != ReplicationHistory.Cause.HARD_STOP
                && Incarnations.isRecovered(origin.cause().isRecovery() ? end : branchPoint);
    }

    /**
     * Returns the first history in a log that cannot come from this directory. The log's oldest histories may have been
     * evicted from a full manifest.
     *
     * @param logHistories the log's histories, in chronological order
     */
    public Optional<ReplicationHistoryId> findUnknownHistory(List<ReplicationHistoryId> logHistories) {
        Set<ReplicationHistoryId> knownIds =
                histories.stream().map(ReplicationHistory::id).collect(Collectors.toSet());
        long evictedCount = histories.size() < HISTORIES_MAX
                ? 0
                : logHistories.stream().takeWhile(id -> !knownIds.contains(id)).count();
        return logHistories.stream()
                .skip(evictedCount)
                .filter(id -> !knownIds.contains(id))
                .findFirst();
    }

    /**
     * Whether this manifest belongs to a copied directory, such as a backup, that no server has used yet. Its last
     * history is then a placeholder with the id {@code NONE}.
     */
    public boolean isCopy() {
        return history().id().equals(ReplicationHistoryId.NONE);
    }

    /** The manifest for a copy of the directory. The server that uses the copy starts a new history. */
    public StorageManifest copied() {
        long sinceMillis = history().startedMillis();
        return isCopy()
                ? this
                : branched(
                        ReplicationHistoryId.NONE,
                        ShardSequenceVector.ZERO,
                        ReplicationHistory.Cause.RESTORE,
                        sinceMillis);
    }

    /** The manifest of the directory from which this one was copied; itself if it is no copy. */
    public StorageManifest original() {
        return isCopy() ? withHistories(histories.subList(0, histories.size() - 1)) : this;
    }

    /** Starts a new history, which contains everything up to these sequences of the current one. */
    public StorageManifest branched(
            ReplicationHistoryId id, ShardSequenceVector sequences, ReplicationHistory.Cause cause, long nowMillis) {
        List<ReplicationHistory> extended = new ArrayList<>(original().histories);
        ReplicationHistory.Origin origin =
                new ReplicationHistory.Origin.Branched(extended.getLast().id(), sequences, cause);
        extended.add(new ReplicationHistory(id, origin, nowMillis));
        return withHistories(extended);
    }

    /**
     * Returns the manifest of a replica that follows a primary with these histories. The replica's own histories stay
     * listed, because its log can contain them.
     */
    public StorageManifest withPrimaryHistories(List<ReplicationHistory> primaryHistories) {
        List<ReplicationHistory> merged = new ArrayList<>(histories);
        merged.removeAll(primaryHistories);
        merged.addAll(primaryHistories);
        return withHistories(merged);
    }

    private StorageManifest withHistories(List<ReplicationHistory> newHistories) {
        int evictedCount = Math.max(0, newHistories.size() - HISTORIES_MAX);
        return new StorageManifest(newHistories.subList(evictedCount, newHistories.size()), snapshots, segmentAtLeast);
    }

    /** Adds a newer snapshot; only one older one is kept. */
    public StorageManifest withSnapshot(SnapshotInfo snapshot) {
        List<SnapshotInfo> retained = new ArrayList<>();
        retained.add(snapshot);
        if (!snapshots.isEmpty()) {
            retained.add(snapshots.getFirst());
        }
        return new StorageManifest(histories, retained, segmentAtLeast);
    }

    StorageManifest withoutNewestSnapshot() {
        return withSnapshots(snapshots.stream().skip(1).toList());
    }

    public StorageManifest withSnapshots(List<SnapshotInfo> newSnapshots) {
        return new StorageManifest(histories, newSnapshots, segmentAtLeast);
    }

    public StorageManifest withSegmentAtLeast(long segment) {
        return new StorageManifest(histories, snapshots, segment);
    }
}
