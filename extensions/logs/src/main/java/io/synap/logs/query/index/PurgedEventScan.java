package io.synap.logs.query.index;

import io.synap.client.room.RoomEvent;
import io.synap.logs.query.index.ProjectCoverage.RoomState;
import io.synap.logs.query.index.ProjectCoverage.Slice;
import io.synap.logs.store.LogProjectRooms;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Deletes the documents of events that a purge has removed from the middle of a room. The room tells only how many those are. So the
 * scan reads the events of one slice after the other, the newest first, until it has found so many. Confined to the thread of
 * {@link LogIndexer}.
 */
final class PurgedEventScan {
    private static final Duration FULL_SCAN_PAUSE_MIN = Duration.ofMinutes(5);
    /** The pause is at least so many times as long as the last scan took. */
    private static final int PAUSE_FACTOR = 100;

    private final LogProjectRooms rooms;
    private final LogIndexCatalog catalog;

    /** As they were at the start of the scan; empty if none runs. */
    private final Deque<Slice> pending = new ArrayDeque<>();

    private long holes;
    /** The removed events that are not found yet. */
    private long wanted;
    // In the first pending slice.
    private long next;
    private long present;

    /** The retention can pass as many holes as a purge makes at the same time. */
    private boolean needsFullScan;

    private long endedNanos = System.nanoTime();
    private long spentNanos;

    PurgedEventScan(LogProjectRooms rooms, LogIndexCatalog catalog) {
        this.rooms = rooms;
        this.catalog = catalog;
    }

    boolean hasWork() {
        return !pending.isEmpty() || isFullScanDue();
    }

    private boolean isFullScanDue() {
        return needsFullScan
                && System.nanoTime() - endedNanos > Math.max(FULL_SCAN_PAUSE_MIN.toNanos(), spentNanos * PAUSE_FACTOR);
    }

    void cancel() {
        pending.clear();
    }

    /** Scans for one turn, if the room can have lost events. */
    void step(RoomState room) throws IOException {
        RoomState known = coverage().room();
        needsFullScan |= room.first() > known.first() && known.holes() > 0;
        setRoom(room, Math.min(known.holes(), room.holes()));
        if (pending.isEmpty()) {
            if (room.holes() <= known.holes() && !isFullScanDue()) {
                return;
            }
            wanted = needsFullScan ? Long.MAX_VALUE : room.holes() - known.holes();
            needsFullScan = false;
            holes = room.holes();
            next = 0;
            present = 0;
            spentNanos = 0;
            pending.addAll(coverage().slices().reversed());
        }
        long start = System.nanoTime();
        while (!pending.isEmpty() && System.nanoTime() - start < ProjectLogIndexer.TURN.toNanos()) {
            scanPage(pending.element(), room.first());
        }
        endedNanos = System.nanoTime();
        spentNanos += endedNanos - start;
        if (pending.isEmpty()) {
            // The deletions must be stored before the count that says so. The newest slice stores that count.
            catalog.commit();
            setRoom(room, Math.min(holes, room.holes()));
            if (!coverage().slices().isEmpty()) {
                var _ = catalog.writer(coverage().slices().getLast().partition());
            }
        }
    }

    private void scanPage(Slice slice, long first) throws IOException {
        long end = slice.range().next();
        next = Math.max(next, Math.max(first, slice.range().first()));
        Optional<Slice> current = coverage().in(slice.partition());
        if (current.isPresent() && next < end) {
            List<RoomEvent<byte[]>> events = ProjectLogIndexer.readPage(rooms, next, end);
            for (RoomEvent<byte[]> event : events) {
                deleteUpTo(slice, event.offset());
                next++;
                present++;
            }
            if (events.isEmpty()) {
                deleteUpTo(slice, end);
            }
            return;
        }
        long found = Math.max(0, slice.checkpoint().events() - present);
        current.map(each ->
                        each.with(each.checkpoint().withEvents(each.checkpoint().events() - found)))
                .ifPresent(each -> catalog.put(rooms.project(), each));
        wanted -= found;
        next = 0;
        present = 0;
        pending.remove();
        if (wanted <= 0) {
            pending.clear();
        }
    }

    private void deleteUpTo(Slice slice, long offset) throws IOException {
        if (offset > next) {
            catalog.writer(slice.partition()).delete(rooms.project(), next, offset);
            next = offset;
        }
    }

    private ProjectCoverage coverage() {
        return catalog.of(rooms.project());
    }

    private void setRoom(RoomState room, long knownHoles) {
        catalog.put(rooms.project(), coverage().with(new RoomState(room.epoch(), room.first(), knownHoles)));
    }
}
