package io.synap.replication.doctor;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.SnapshotInfo;
import java.util.Optional;

/**
 * The repair plan that keeps the most operations.
 *
 * @param base the snapshot to start from, none for an empty state
 * @param firstSegment the first log segment that is kept, -1 for none
 * @param end where the kept log ends
 * @param kept the sequences after the repair
 * @param farthest the highest sequences that were found anywhere
 * @param wholeLog whether the kept log has no gap from the base to the end, so that operations on several shards are
 * complete
 */
public record RepairPlan(
        Optional<SnapshotInfo> base,
        long firstSegment,
        WalPosition end,
        ShardSequenceVector kept,
        ShardSequenceVector farthest,
        boolean wholeLog) {
    /** The number of known operations that would be lost. */
    public long lost() {
        return kept.countUntil(farthest);
    }

    boolean keepsNothing() {
        return kept.total() == 0 && farthest.total() > 0;
    }
}
