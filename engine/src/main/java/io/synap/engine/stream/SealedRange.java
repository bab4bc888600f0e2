package io.synap.engine.stream;

import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.ArrayList;
import java.util.List;

/**
 * The events of a room that one history file holds. Immutable.
 *
 * @param count the number of events; the offsets can have gaps
 * @param isDeadLetters whether the events are trimmed from the room, and retained only as dead letters
 */
public record SealedRange(HistoryFileId fileId, long firstOffset, long lastOffset, int count, boolean isDeadLetters) {
    /** Lists the ranges of a room in the order of offsets. The caller holds the shard's lock. */
    public static List<SealedRange> of(StreamRoom room) {
        List<SealedRange> ranges = new ArrayList<>();
        RoomConsumerGroups groups = room.groups;
        if (groups != null && groups.hasRetainedEvents()) {
            ranges.addAll(groups.retainedEvents().sealedRanges());
        }
        RoomHistoryFiles files = room.historyFiles;
        for (int at = 0; files != null && at < files.size(); at++) {
            SealedHistoryFile file = files.get(at);
            ranges.add(new SealedRange(
                    file.id(),
                    room.ceiling(file.baseOffset()),
                    room.floor(file.lastOffset()),
                    file.count(),
                    /* isDeadLetters= */ false));
        }
        return ranges;
    }
}
