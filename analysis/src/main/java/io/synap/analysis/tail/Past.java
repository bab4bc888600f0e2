package io.synap.analysis.tail;

import io.synap.analysis.records.RecordQuery;
import io.synap.analysis.store.ProjectRooms;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The last records before the start of a tail. It reads the room backwards from there, so no record is missing or repeated. It
 * works in steps, between which other tails have their turn. Confined to the thread of {@link Tails}.
 */
final class Past {
    private static final Duration TIME_MAX = Duration.ofSeconds(5);
    private static final int STEP_EVENTS = 8;

    private final ProjectRooms rooms;
    private final RecordQuery query;
    private final Tail.Form form;
    private final TailCursor start;
    private final long deadline = System.nanoTime() + TIME_MAX.toNanos();
    /** The latest first. */
    private final List<Tail.Update> updates = new ArrayList<>();

    private long offset;
    private long bytes;

    Past(ProjectRooms rooms, RecordQuery query, Tail.Form form, TailCursor start) {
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
        if (offset < rooms.rooms().info(rooms.records()).firstOffset()) {
            return false;
        }
        ReadOptions backwards = new ReadOptions(From.offset(offset), STEP_EVENTS, Duration.ZERO, true);
        List<RoomEvent<byte[]>> events =
                rooms.rooms().read(rooms.records(), backwards).events();
        for (RoomEvent<byte[]> event : events) {
            if (ProjectRooms.receivedMillis(event) < Math.floorDiv(form.pastFromNanos(), 1_000_000)) {
                return false;
            }
            if ((isFull && bytes > Tails.SLICE_BYTES_MIN) || System.nanoTime() - deadline > 0) {
                updates.add(new Tail.Update(start, null));
                return false;
            }
            if (!add(event)) {
                return false;
            }
            offset = event.offset() - 1;
        }
        return !events.isEmpty();
    }

    /** Returns whether it wants more. */
    private boolean add(RoomEvent<byte[]> event) {
        for (RecordQuery.Found each : query.matching(event).reversed()) {
            byte[] json = each.timeNanos() < form.pastFromNanos() ? null : form.json(each);
            if (json != null) {
                updates.add(new Tail.Update(start, json));
                bytes += json.length;
            }
            if (updates.size() == form.pastRecordsMax()) {
                return false;
            }
        }
        return true;
    }

    long bytes() {
        return bytes;
    }

    /** In the order of their receipt. */
    List<Tail.Update> updates() {
        return updates.reversed();
    }
}
