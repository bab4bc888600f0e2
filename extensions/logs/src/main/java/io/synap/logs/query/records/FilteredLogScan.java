package io.synap.logs.query.records;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Scans all records of a project that match some filters, for a calculation. Confined to one thread, which may wait.
 */
public final class FilteredLogScan {
    /** Receives a scan's progress and can cancel it. */
    public interface Progress {
        /** @param fraction from 0 to 1 */
        boolean shouldContinue(double fraction);

        /** Cancels a scan once the timeout has elapsed, measured from this call. */
        static Progress within(Duration timeout) {
            long deadline = System.nanoTime() + timeout.toNanos();
            return fraction -> System.nanoTime() - deadline < 0;
        }
    }

    private static final int PAGE_EVENTS = 16;
    private static final long LAG_MILLIS_MAX = 5000;

    private final LogProjectRooms rooms;
    private final LogRecordQuery query;
    private final PatternLookup patterns;

    /**
     * @param arguments the filters on records; other arguments are ignored
     * @throws SynapException PROJECT_NOT_FOUND, INVALID_ARGUMENT
     */
    public FilteredLogScan(LogProjectStore store, String project, ObjectNode arguments) {
        rooms = store.rooms(project);
        query = new LogRecordQuery(store, project, arguments);
        patterns = new StoredPatternReader(rooms).loadLookup();
    }

    /** Whether any input has been waiting longer than {@link #LAG_MILLIS_MAX} to be processed. */
    public static boolean isIngestLagging(LogProjectStore store, String project) {
        return store.rooms(project).input().first(From.first()).stream()
                .anyMatch(oldest -> store.nowMillis() - LogProjectRooms.receivedMillis(oldest) > LAG_MILLIS_MAX);
    }

    public PatternLookup patterns() {
        return patterns;
    }

    /**
     * Reads the records in ingestion order, which can differ from time order. Each record carries its pattern's current
     * id. Records that arrive during the scan are excluded.
     *
     * @return false if {@code progress} cancelled the scan
     */
    public boolean forEach(Consumer<Found> reader, Progress progress) {
        RoomInfo room = rooms.records().info();
        long first = query.findScanStartOffset(rooms, room);
        long eventCount = eventsFrom(first, room);
        double eventsRead = 0;
        Iterator<RoomEvent<byte[]>> iterator = rooms.records()
                .events(From.offset(first))
                .takeWhile(event -> event.offset() < room.nextOffset())
                .iterator();
        while (iterator.hasNext()) {
            RoomEvent<byte[]> event = iterator.next();
            if (!progress.shouldContinue(eventsRead++ / eventCount)) {
                return false;
            }
            read(event, reader);
        }
        return true;
    }

    /**
     * Like {@link #forEach}, but from the last event to the first, so that a cancelled scan has seen the latest
     * records.
     */
    public boolean forEachNewestFirst(Consumer<Found> reader, Progress progress) {
        RoomInfo room = rooms.records().info();
        long first = query.findScanStartOffset(rooms, room);
        long eventCount = eventsFrom(first, room);
        double eventsRead = 0;
        for (long next = room.nextOffset() - 1; next >= first; ) {
            ReadOptions backwards = new ReadOptions(
                    From.offset(next),
                    (int) Math.min(PAGE_EVENTS, next - first + 1),
                    Duration.ZERO,
                    /* backwards= */ true);
            EventPage<byte[]> page = rooms.records().read(backwards);
            for (RoomEvent<byte[]> event : page.events()) {
                if (!progress.shouldContinue(eventsRead++ / eventCount)) {
                    return false;
                }
                read(event, reader);
            }
            next = page.more() && !page.events().isEmpty()
                    ? page.events().getLast().offset() - 1
                    : -1;
        }
        return true;
    }

    /**
     * An upper bound on the events from this offset, at least 1. Offsets jump after a crash, so their difference is not
     * a count.
     */
    private static long eventsFrom(long offset, RoomInfo room) {
        return Math.max(1, Math.min(room.length(), room.nextOffset() - offset));
    }

    private void read(RoomEvent<byte[]> event, Consumer<Found> reader) {
        query.matchingRecords(event)
                .forEach(record -> reader.accept(record.withPattern(patterns.idOf(record.patternId()))));
    }
}
