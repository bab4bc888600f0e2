package io.synap.replication.log;

import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.LiveWalSegment;
import java.util.List;

/**
 * The result of reading a stored log.
 *
 * @param segments the segments of the valid part
 * @param synced everything before this position is known to be synced
 * @param end where the valid part ends
 * @param sequences the sequences after the valid part
 * @param histories the histories of the segments, in order and without repetitions
 */
public record WalScanResult(
        List<LiveWalSegment> segments,
        WalPosition synced,
        WalPosition end,
        ShardSequenceVector sequences,
        long operations,
        List<ReplicationHistoryId> histories,
        WalEndState endState) {}
