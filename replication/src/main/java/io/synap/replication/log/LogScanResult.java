package io.synap.replication.log;

import io.synap.replication.history.HistoryId;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.segment.LiveSegment;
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
public record LogScanResult(
        List<LiveSegment> segments,
        LogPosition synced,
        LogPosition end,
        SequenceVector sequences,
        long operations,
        List<HistoryId> histories,
        LogEnding ending) {}
