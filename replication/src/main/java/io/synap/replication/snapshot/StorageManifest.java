package io.synap.replication.snapshot;

import io.synap.protocol.operation.EpochSequenceNumbers;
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
 * The valid files and the histories of a data directory. Immutable.
 *
 * @param histories in chronological order; the last one is the current one
 * @param snapshots the newest first
 * @param segmentAtLeast the highest known number of a log segment in use. The log may have later segments; but if it
 * ends before this one, files are missing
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
     * Whether the current history contains everything up to these sequences of another history. This is the case if it
     * is the same one, or branched off from it at or after these sequences.
     */
    public boolean continues(ReplicationHistoryId id, ShardSequenceVector sequences) {
        ReplicationHistoryId wanted = history().id();
        for (int i = histories.size() - 1; i >= 0; i--) {
            ReplicationHistory each = histories.get(i);
            if (!each.id().equals(wanted)) {
                continue;
            }
            if (each.id().equals(id)) {
                return true;
            }
            if (!(each.origin() instanceof ReplicationHistory.Origin.Branched branched)
                    || !sequences.isWithin(branched.branch())) {
                return false;
            }
            wanted = branched.parent();
        }
        return false;
    }

    /** Whether the current history has branched off another one, directly or through others. */
    public boolean descendsFrom(ReplicationHistoryId id) {
        return !history().id().equals(id) && continues(id, ShardSequenceVector.ZERO);
    }

    /**
     * The last position that a copy has in common with this directory: the copy's own position if its whole content is here
     * too, and an earlier one if both continued separately. Null if the two have no history in common.
     *
     * @param present the position of this directory
     * @param copied the position of the copy
     */
    public @Nullable ShardSequenceVector common(
            ShardSequenceVector present, StorageManifest copy, ShardSequenceVector copied) {
        Map<ReplicationHistoryId, ShardSequenceVector> own = reached(present);
        return copy.reached(copied).entrySet().stream()
                .filter(each -> own.containsKey(each.getKey()))
                .map(each -> each.getValue().min(Objects.requireNonNull(own.get(each.getKey()))))
                .findFirst()
                .orElse(null);
    }

    /** The sequences reached in the current history and in its ancestors, the latest first. */
    private Map<ReplicationHistoryId, ShardSequenceVector> reached(ShardSequenceVector present) {
        Map<ReplicationHistoryId, ShardSequenceVector> reached = new LinkedHashMap<>();
        ReplicationHistoryId wanted = history().id();
        ShardSequenceVector until = present;
        for (ReplicationHistory each : histories.reversed()) {
            if (each.id().equals(wanted)) {
                reached.put(each.id(), until);
                if (!(each.origin() instanceof ReplicationHistory.Origin.Branched branched)) {
                    break;
                }
                until = until.min(branched.branch());
                wanted = branched.parent();
            }
        }
        return reached;
    }

    /**
     * Whether a sequence of a shard belonged to an operation that is missing in the current history.
     *
     * @param present the current sequence of the shard
     */
    public boolean lacks(int shard, long sequence, long present) {
        long end = present;
        for (ReplicationHistory each : histories.reversed()) {
            if (each.origin() instanceof ReplicationHistory.Origin.Branched branched) {
                long branch = branched.branch().get(shard);
                if (sequence > branch) {
                    // Earlier versions did not skip numbers at the start of a history.
                    long next = branch + EpochSequenceNumbers.SKIPPED;
                    return sequence < next && next <= end;
                }
                end = branch;
            }
        }
        return false;
    }

    /**
     * The first history in a log that cannot come from this directory. The log's first histories may be older than
     * those that the manifest still contains.
     *
     * @param ofLog in chronological order
     */
    public Optional<ReplicationHistoryId> unknownHistory(List<ReplicationHistoryId> ofLog) {
        Set<ReplicationHistoryId> known =
                histories.stream().map(ReplicationHistory::id).collect(Collectors.toSet());
        long forgotten = histories.size() < HISTORIES_MAX
                ? 0
                : ofLog.stream().takeWhile(id -> !known.contains(id)).count();
        return ofLog.stream().skip(forgotten).filter(id -> !known.contains(id)).findFirst();
    }

    /** Whether this is a copy that no server has used yet. */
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
        List<ReplicationHistory> longer = new ArrayList<>(original().histories);
        ReplicationHistory.Origin origin =
                new ReplicationHistory.Origin.Branched(longer.getLast().id(), sequences, cause);
        longer.add(new ReplicationHistory(id, origin, nowMillis));
        return withHistories(longer);
    }

    /**
     * The manifest of a copy that follows a server with these histories. It still lists its own ones, because its log can
     * contain them.
     */
    public StorageManifest following(List<ReplicationHistory> others) {
        List<ReplicationHistory> all = new ArrayList<>(histories);
        all.removeAll(others);
        all.addAll(others);
        return withHistories(all);
    }

    private StorageManifest withHistories(List<ReplicationHistory> others) {
        int forgotten = Math.max(0, others.size() - HISTORIES_MAX);
        return new StorageManifest(others.subList(forgotten, others.size()), snapshots, segmentAtLeast);
    }

    /** Adds a newer snapshot; only one older one is kept. */
    public StorageManifest withSnapshot(SnapshotInfo snapshot) {
        List<SnapshotInfo> kept = new ArrayList<>();
        kept.add(snapshot);
        if (!snapshots.isEmpty()) {
            kept.add(snapshots.getFirst());
        }
        return new StorageManifest(histories, kept, segmentAtLeast);
    }

    public StorageManifest withSnapshots(List<SnapshotInfo> others) {
        return new StorageManifest(histories, others, segmentAtLeast);
    }

    public StorageManifest withSegmentAtLeast(long segment) {
        return new StorageManifest(histories, snapshots, segment);
    }
}
