package io.synap.logs.query.index;

import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Indexes one project's room incrementally. Confined to the thread of {@link LogIndexer}. */
final class ProjectLogIndexer {
    private static final Logger LOG = LoggerFactory.getLogger(ProjectLogIndexer.class);

    private static final int READ_EVENTS = 16;
    /** Then other projects have their turn. */
    private static final Duration TURN = Duration.ofMillis(100);

    private static final Duration COMPARE_PAUSE = Duration.ofMinutes(5);

    private final LogProjectRooms rooms;
    private final String project;
    private final LogAnalysisCounters counters;

    /** The room as it was when the index last had all of it. */
    private @Nullable RoomInfo done;

    private long comparedNanos = System.nanoTime();
    private boolean mayHaveHoles;

    ProjectLogIndexer(LogProjectStore store, String project) {
        this.rooms = new LogProjectRooms(store.client(), project);
        this.project = project;
        this.counters = store.counters();
    }

    boolean hasWork(RoomInfo room) {
        return !room.equals(done) || isComparisonDue();
    }

    private boolean isComparisonDue() {
        return mayHaveHoles && System.nanoTime() - comparedNanos > COMPARE_PAUSE.toNanos();
    }

    /**
     * Deletes what the room has lost, and adds some events.
     *
     * @param adds false while the disk is nearly full
     * @return the room as it was before
     */
    RoomInfo step(LogIndexWriter files, boolean adds) throws IOException {
        RoomInfo room = rooms.records().info();
        LogIndexCheckpoint position = truncateToCommonPrefix(files, room);
        long first = LogIndexCheckpoint.firstOf(room);
        long holes = LogIndexCheckpoint.holesOf(room);
        if (first > position.first()) {
            files.delete(project, 0, first);
            position = position.withRange(first, Math.max(first, position.next()));
            // The retention can pass as many holes as a purge makes at the same time.
            mayHaveHoles = holes > 0;
        }
        if (holes > position.holes() || isComparisonDue()) {
            deleteHoles(files, position);
        }
        files.positions.put(project, position.withHoles(holes));
        done = position.next() >= room.nextOffset() || (adds && add(files, room)) ? room : null;
        return room;
    }

    /** The position up to which the index and the room have the same events. Later documents are deleted. */
    private LogIndexCheckpoint truncateToCommonPrefix(LogIndexWriter files, RoomInfo room) throws IOException {
        LogIndexCheckpoint stored = files.positions.getOrDefault(project, LogIndexCheckpoint.NONE);
        LogIndexCheckpoint position = stored;
        // A restore can also bring back events that the retention or a purge has removed.
        long first = LogIndexCheckpoint.firstOf(room);
        boolean isSameRoom = stored.epoch() == room.epoch()
                && (first > stored.first()
                        || (first == stored.first() && LogIndexCheckpoint.holesOf(room) >= stored.holes()));
        while (isSameRoom
                && !position.marks().isEmpty()
                && !has(position.marks().getLast())) {
            position = position.back();
        }
        if (!isSameRoom || position.marks().isEmpty()) {
            files.delete(project);
            position = new LogIndexCheckpoint(room.epoch(), 0, 0, 0, List.of());
        } else if (position.next() < stored.next()) {
            files.delete(project, position.next(), stored.next());
        }
        files.positions.put(project, position);
        return position;
    }

    private boolean has(LogIndexCheckpoint.Mark mark) {
        List<RoomEvent<byte[]>> events = read(mark.offset(), 1).events();
        return !events.isEmpty()
                && LogIndexCheckpoint.Mark.of(events.getFirst()).equals(mark);
    }

    /** A purge removes events from the middle of a room. */
    private void deleteHoles(LogIndexWriter files, LogIndexCheckpoint position) throws IOException {
        for (long next = position.first(); next < position.next(); ) {
            List<RoomEvent<byte[]>> events = read(next, READ_EVENTS).events();
            if (events.isEmpty()) {
                files.delete(project, next, position.next());
                break;
            }
            for (RoomEvent<byte[]> event : events) {
                if (event.offset() > next) {
                    files.delete(project, next, event.offset());
                }
                next = event.offset() + 1;
            }
        }
        comparedNanos = System.nanoTime();
        mayHaveHoles = false;
    }

    /** Returns whether it has reached the end of the room. */
    private boolean add(LogIndexWriter files, RoomInfo room) throws IOException {
        long start = System.nanoTime();
        LogIndexCheckpoint position = Objects.requireNonNull(files.positions.get(project));
        while (position.next() < room.nextOffset() && System.nanoTime() - start < TURN.toNanos()) {
            List<RoomEvent<byte[]>> events = read(position.next(), READ_EVENTS).events();
            for (RoomEvent<byte[]> event : events) {
                List<Found> records = recordsOf(event);
                for (Found each : records) {
                    files.add(each, event.offset());
                }
                counters.indexed.add(records.size());
            }
            position = events.isEmpty()
                    ? position.withRange(position.first(), room.nextOffset())
                    : position.after(events.getLast());
            files.positions.put(project, position);
        }
        return position.next() >= room.nextOffset();
    }

    private List<Found> recordsOf(RoomEvent<byte[]> event) {
        try {
            List<Found> records = LogRecordQuery.recordsOf(project, event);
            if (records.size() > LuceneDocumentBuilder.PLACES) {
                throw new IllegalArgumentException("it has too many records");
            }
            return records;
        } catch (RuntimeException foreign) {
            LOG.warn("the event {} is not indexed, because it cannot be read: {}", event.id(), foreign.toString());
            return List.of();
        }
    }

    private EventPage<byte[]> read(long offset, int events) {
        return rooms.records().read(ReadOptions.from(From.offset(offset)).limit(events));
    }
}
