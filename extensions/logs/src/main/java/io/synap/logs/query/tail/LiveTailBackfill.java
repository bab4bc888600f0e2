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
    private static final Duration TIME_MAX = Duration.ofSeconds(5);
    private static final int STEP_EVENTS = 8;
    private static final int BYTES_MAX = LiveTailService.HELD_BYTES_MAX / 2;

    private final LogProjectRooms rooms;
    private final LogRecordQuery query;
    private final LiveTailSubscription.RecordFormat form;
    private final LiveTailCursor start;
    private final long deadline = System.nanoTime() + TIME_MAX.toNanos();
    /** The latest first. */
    private final List<LiveTailSubscription.Update> updates = new ArrayList<>();

    private long offset;
    /** The records of the event at the offset from this index on are done. */
    private int done = Integer.MAX_VALUE;

    private long bytes;

    LiveTailBackfill(
            LogProjectRooms rooms, LogRecordQuery query, LiveTailSubscription.RecordFormat form, LiveTailCursor start) {
        this.rooms = rooms;
        this.query = query;
        this.form = form;
        this.start = start;
        this.offset = start.offset() - 1;
    }

    /**
     * Returns whether a further step must follow. If time or heap end the search, the updates start with a gap.
     *
     * @param isFull whether the tails hold as much as they may
     */
    boolean step(boolean isFull) {
        if (offset < rooms.records().info().firstOffset()) {
            return false;
        }
        ReadOptions backwards = new ReadOptions(From.offset(offset), STEP_EVENTS, Duration.ZERO, true);
        List<RoomEvent<byte[]>> events = rooms.records().read(backwards).events();
        long turnEndNanos = System.nanoTime() + LiveTailSubscription.TURN.toNanos();
        for (RoomEvent<byte[]> event : events) {
            if (LogProjectRooms.receivedMillis(event) < Math.floorDiv(form.pastFromNanos(), 1_000_000)) {
                return false;
            }
            for (LogRecordQuery.Found each : query.matching(event).reversed()) {
                if (each.index() >= done) {
                    continue;
                }
                add(each);
                if (updates.size() == form.pastRecordsMax() || isOver(isFull)) {
                    return false;
                }
                done = each.index();
                if (System.nanoTime() - turnEndNanos > 0) {
                    return true;
                }
            }
            offset = event.offset() - 1;
            done = Integer.MAX_VALUE;
        }
        return !events.isEmpty() && !isOver(isFull);
    }

    private void add(LogRecordQuery.Found record) {
        byte[] json = record.timeNanos() < form.pastFromNanos() ? null : form.json(record);
        if (json != null) {
            updates.add(new LiveTailSubscription.Update(start, json));
            bytes += json.length;
        }
    }

    /** Adds the gap if it is. */
    private boolean isOver(boolean isFull) {
        boolean isOver =
                bytes > (isFull ? LiveTailService.SLICE_BYTES_MIN : BYTES_MAX) || System.nanoTime() - deadline > 0;
        if (isOver) {
            updates.add(new LiveTailSubscription.Update(start, null));
        }
        return isOver;
    }

    long bytes() {
        return bytes;
    }

    /** In the order of their receipt. */
    List<LiveTailSubscription.Update> updates() {
        return updates.reversed();
    }
}
