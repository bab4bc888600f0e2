package io.synap.replication.undo;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.SnapshotInfo;
import java.util.Optional;

/**
 * A state from which the log is complete, so that a restore can start from it.
 *
 * @param snapshot empty for the empty state at the beginning of the log
 * @param stateMillis the latest state time of its shards, which is the earliest time that it can restore
 * @param firstSegment the segment at which replay begins
 */
public record UndoBase(Optional<SnapshotInfo> snapshot, long stateMillis, long firstSegment) {
    public ShardSequenceVector sequences() {
        return snapshot.map(SnapshotInfo::sequences).orElse(ShardSequenceVector.ZERO);
    }

    /** The number of the snapshot; 0 for the empty state. */
    long number() {
        return snapshot.map(SnapshotInfo::number).orElse(0L);
    }

    long bytes() {
        return snapshot.map(SnapshotInfo::bytes).orElse(0L);
    }
}
