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
 * Deletes the search index documents of events that were purged from the middle of a room (a project's record stream).
 * The room reports only the number of such holes, not their offsets. The scan therefore rereads each slice, the offset
 * range of one index partition, newest first, until it has found that many. Confined to the {@link LogIndexer} thread.
 */
final class PurgedEventScan {
    private static final Duration FULL_SCAN_PAUSE_MIN = Duration.ofMinutes(5);
    /** The interval between full scans is at least this multiple of the last scan's duration. */
    private static final int PAUSE_FACTOR = 100;

    private final LogProjectRooms rooms;
    private final LogIndexCatalog catalog;

    /** The slices left to scan, as of the start of the scan; empty if no scan is running. */
    private final Deque<Slice> pending = new ArrayDeque<>();

    private long holesAtScanStart;
    /** The number of purged events not yet found. */
    private long remainingPurgedEvents;
    // The next offset to scan in the first pending slice.
    private long nextOffset;
    private long survivingEvents;

    /** Set when the hole count is unreliable: retention can drop as many holes as a concurrent purge creates. */
    private boolean needsFullScan;

    private boolean skipsPause;
    private boolean scanSkippedPause;
    private boolean isComplete;
    private long endedNanos = System.nanoTime();
    private long spentNanos;

    PurgedEventScan(LogProjectRooms rooms, LogIndexCatalog catalog) {
        this.rooms = rooms;
        this.catalog = catalog;
    }

    boolean hasWork() {
        return !pending.isEmpty() || skipsPause || isFullScanDue();
    }

    private boolean isFullScanDue() {
        long pauseNanos = Math.max(FULL_SCAN_PAUSE_MIN.toNanos(), spentNanos * PAUSE_FACTOR);
        return needsFullScan && (skipsPause || System.nanoTime() - endedNanos > pauseNanos);
    }

    /** Scans without a pause until {@link #isComplete}. */
    void skipPause() {
        skipsPause = true;
        scanSkippedPause = false;
        isComplete = false;
    }

    /** Whether a step since {@link #skipPause} has found nothing left to scan. */
    boolean isComplete() {
        return isComplete;
    }

    void cancel() {
        pending.clear();
    }

    /** Scans for one time slice if events may have been purged. */
    void step(RoomState room) throws IOException {
        RoomState indexedRoom = coverage().room();
        needsFullScan |= room.first() > indexedRoom.first() && indexedRoom.holes() > 0;
        setRoom(room, Math.min(indexedRoom.holes(), room.holes()));
        if (pending.isEmpty()) {
            if (room.holes() <= indexedRoom.holes() && !isFullScanDue()) {
                complete();
                return;
            }
            remainingPurgedEvents = needsFullScan ? Long.MAX_VALUE : room.holes() - indexedRoom.holes();
            needsFullScan = false;
            scanSkippedPause = skipsPause;
            holesAtScanStart = room.holes();
            nextOffset = 0;
            survivingEvents = 0;
            spentNanos = 0;
            pending.addAll(coverage().slices().reversed());
        }
        long start = System.nanoTime();
        while (!pending.isEmpty() && System.nanoTime() - start < ProjectLogIndexer.TIME_SLICE.toNanos()) {
            scanPage(pending.element(), room.first());
        }
        endedNanos = System.nanoTime();
        spentNanos += endedNanos - start;
        if (pending.isEmpty()) {
            // Commit the deletions before the hole count that covers them. The newest slice stores that count.
            catalog.commit();
            setRoom(room, Math.min(holesAtScanStart, room.holes()));
            if (!coverage().slices().isEmpty()) {
                // Only partitions with an open writer are committed, so open this one to persist the count.
                var _ = catalog.getOrOpenWriter(coverage().slices().getLast().partition());
            }
            // Under constant retention a full scan is always needed, so one that began after the request suffices.
            if (scanSkippedPause) {
                complete();
            }
        }
    }

    private void complete() {
        skipsPause = false;
        isComplete = true;
    }

    private void scanPage(Slice slice, long first) throws IOException {
        long end = slice.range().next();
        nextOffset = Math.max(nextOffset, Math.max(first, slice.range().first()));
        Optional<Slice> current = coverage().in(slice.partition());
        if (current.isPresent() && nextOffset < end) {
            List<RoomEvent<byte[]>> events = ProjectLogIndexer.readPage(rooms, nextOffset, end);
            for (RoomEvent<byte[]> event : events) {
                deleteUpTo(slice, event.offset());
                nextOffset++;
                survivingEvents++;
            }
            if (events.isEmpty()) {
                deleteUpTo(slice, end);
            }
            return;
        }
        long purgedEvents = Math.max(0, slice.checkpoint().events() - survivingEvents);
        current.map(each ->
                        each.with(each.checkpoint().withEvents(each.checkpoint().events() - purgedEvents)))
                .ifPresent(each -> catalog.putSlice(rooms.project(), each));
        remainingPurgedEvents -= purgedEvents;
        nextOffset = 0;
        survivingEvents = 0;
        pending.remove();
        if (remainingPurgedEvents <= 0) {
            pending.clear();
        }
    }

    private void deleteUpTo(Slice slice, long offset) throws IOException {
        if (offset > nextOffset) {
            catalog.getOrOpenWriter(slice.partition()).delete(rooms.project(), nextOffset, offset);
            nextOffset = offset;
        }
    }

    private ProjectCoverage coverage() {
        return catalog.coverageOf(rooms.project());
    }

    private void setRoom(RoomState room, long knownHoles) {
        catalog.putCoverage(rooms.project(), coverage().with(new RoomState(room.epoch(), room.first(), knownHoles)));
    }
}
