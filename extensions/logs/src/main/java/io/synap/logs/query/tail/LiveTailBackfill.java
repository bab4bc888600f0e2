package io.synap.logs.query.tail;

import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.store.LogProjectRooms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The last records before the start of a tail. It reads the room backwards from there, so no record is missing or repeated. It
 * works in steps, between which other tails have their turn. Confined to the thread of {@link LiveTailService}.
 */
final class LiveTailBackfill {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int STEP_EVENTS = 8;
    private static final int BYTES_MAX = LiveTailService.HELD_BYTES_MAX / 2;

    private final LogProjectRooms rooms;
    private final LogRecordQuery query;
    private final LiveTailSubscription.RecordFormat format;
    private final LiveTailCursor start;
    private final long deadline = System.nanoTime() + TIMEOUT.toNanos();
    /** The latest first. */
    private final List<LiveTailSubscription.Update> updates = new ArrayList<>();

    private long offset;
    /** The records of the event at the offset from this index on are done. */
    private int processedFromIndex = Integer.MAX_VALUE;

    private long bytes;

    LiveTailBackfill(
            LogProjectRooms rooms, LogRecordQuery query, LiveTailSubscription.RecordFormat format, LiveTailCursor start) {
        this.rooms = rooms;
        this.query = query;
        this.format = format;
        this.start = start;
        this.offset = start.offset() - 1;
    }

    /**
     * Returns whether a further step must follow. If time or heap end the search, the updates start with a gap.
     *
     * @param isBudgetExhausted whether the tails hold as much as they may
     */
    boolean step(boolean isBudgetExhausted) {
        if (offset < rooms.records().info().firstOffset()) {
            return false;
        }
        ReadOptions backwards = new ReadOptions(From.offset(offset), STEP_EVENTS, Duration.ZERO, true);
        List<RoomEvent<byte[]>> events = rooms.records().read(backwards).events();
        long sliceEndNanos = System.nanoTime() + LiveTailSubscription.TIME_SLICE.toNanos();
        for (RoomEvent<byte[]> event : events) {
            if (LogProjectRooms.receivedMillis(event) < Math.floorDiv(format.pastFromNanos(), 1_000_000)) {
                return false;
            }
            for (LogRecordQuery.Found record : query.matching(event).reversed()) {
                if (record.index() >= processedFromIndex) {
                    continue;
                }
                add(record);
                if (updates.size() == format.pastRecordsMax() || stopIfOverLimit(isBudgetExhausted)) {
                    return false;
                }
                processedFromIndex = record.index();
                if (System.nanoTime() - sliceEndNanos > 0) {
                    return true;
                }
            }
            offset = event.offset() - 1;
            processedFromIndex = Integer.MAX_VALUE;
        }
        return !events.isEmpty() && !stopIfOverLimit(isBudgetExhausted);
    }

    private void add(LogRecordQuery.Found record) {
        byte[] json = record.timeNanos() < format.pastFromNanos() ? null : format.json(record);
        if (json != null) {
            updates.add(new LiveTailSubscription.Update(start, json));
            bytes += json.length;
        }
    }

    /** Adds the gap if it is. */
    private boolean stopIfOverLimit(boolean isBudgetExhausted) {
        boolean isOverLimit =
                bytes > (isBudgetExhausted ? LiveTailService.GUARANTEED_BYTES : BYTES_MAX) || System.nanoTime() - deadline > 0;
        if (isOverLimit) {
            updates.add(new LiveTailSubscription.Update(start, null));
        }
        return isOverLimit;
    }

    long bytes() {
        return bytes;
    }

    /** In the order of their receipt. */
    List<LiveTailSubscription.Update> updates() {
        return updates.reversed();
    }
}
