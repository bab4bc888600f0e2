package io.synap.replication.doctor;

import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.SnapshotInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The repair plan that keeps the most operations.
 *
 * @param base the snapshot to start from, none for an empty state
 * @param firstSegment the first log segment that is kept, -1 for none
 * @param end where the kept log ends
 * @param keptSequences the sequences after the repair
 * @param highestSequences the highest sequences that were found anywhere
 * @param isLogContiguous whether the kept log has no gap from the base to the end, so that operations on several shards are
 * complete
 */
public record RepairPlan(
        Optional<SnapshotInfo> base,
        long firstSegment,
        WalPosition end,
        ShardSequenceVector keptSequences,
        ShardSequenceVector highestSequences,
        boolean isLogContiguous) {
    /** The number of known operations that would be lost. */
    public long lost() {
        return keptSequences.countUntil(highestSequences);
    }

    boolean keepsNothing() {
        return keptSequences.total() == 0 && highestSequences.total() > 0;
    }

    /** Lists the log segments from the first one that is kept. */
    List<Long> segments(FileStore files, Path directory) throws IOException {
        return WalSegmentNames.list(files, directory).stream()
                .filter(number -> firstSegment >= 0 && number >= firstSegment)
                .toList();
    }
}
