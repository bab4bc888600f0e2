package io.synap.analysis.report;

import io.synap.analysis.parse.Entry;
import io.synap.analysis.parse.LineReader;
import io.synap.analysis.parse.Received;
import io.synap.analysis.parse.StreamParser;
import io.synap.analysis.pattern.LogPattern;
import io.synap.analysis.pattern.Miner;
import io.synap.analysis.records.RecordQuery;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.records.Selection;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogRecord;
import io.synap.analysis.store.ProjectRooms;
import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The events of any room as records. It mines them first, so that each record has the pattern that it has at the end. The patterns
 * of the project do not change. Confined to one thread, which may wait.
 */
final class RoomLines {
    private static final long MINER_BYTES_MAX = 8 << 20;
    private static final int BATCH_EVENTS = 500;
    private static final int BATCH_CHARS = 1 << 20;

    private final ProjectRooms rooms;
    private final RoomInfo room;
    private final ZoneId zone;
    private final Predicate<Found> filter;
    private final Miner miner = new Miner(MINER_BYTES_MAX, _ -> {});

    RoomLines(ProjectRooms rooms, Scope scope, ZoneId zone) {
        this.rooms = rooms;
        this.zone = zone;
        room = rooms.rooms().info(scope.room());
        filter = RecordQuery.filter(scope.filters());
    }

    /** Comes before {@link #forEach}. */
    void mine(Selection.Progress progress) {
        var _ = entries((_, entry) -> miner.add(entry.message(), 0), progress);
    }

    /** As {@link Selection#forEach}. */
    boolean forEach(Consumer<Found> reader, Selection.Progress progress) {
        return entries(
                (event, entry) -> {
                    LogPattern pattern = miner.add(entry.message(), 0);
                    Found record = new Found(
                            rooms.project(),
                            event.streamId(),
                            0,
                            event.timestamp().toEpochMilli(),
                            room.room(),
                            pattern.id(),
                            new LogRecord(entry, pattern.id(), pattern.template()));
                    if (filter.test(record)) {
                        reader.accept(record);
                    }
                },
                progress);
    }

    private boolean entries(BiConsumer<RoomEvent<byte[]>, Entry> reader, Selection.Progress progress) {
        StreamParser parser = new StreamParser("");
        double read = 0;
        Iterator<RoomEvent<byte[]>> events = rooms.events(room.room(), From.first())
                .takeWhile(event -> event.offset() < room.nextOffset())
                .iterator();
        while (events.hasNext()) {
            List<RoomEvent<byte[]>> batch = new ArrayList<>();
            for (int chars = 0; events.hasNext() && batch.size() < BATCH_EVENTS && chars < BATCH_CHARS; ) {
                batch.add(events.next());
                chars += batch.getLast().data().map(data -> data.length).orElse(1024);
            }
            if (!progress.goesOn(read / Math.max(1, room.length()))) {
                return false;
            }
            read += batch.size();
            // Each line is whole, so it gives one entry.
            List<Entry> entries = parser.parse(
                    batch.stream().map(RoomLines::line).toList(),
                    zone,
                    batch.getLast().timestamp().toEpochMilli());
            for (int i = 0; i < entries.size(); i++) {
                reader.accept(batch.get(i), entries.get(i));
            }
        }
        return true;
    }

    /** The data of an event; of one that XADD has written without data, its fields as JSON. */
    private static Received line(RoomEvent<byte[]> event) {
        byte[] data = event.data().orElseGet(() -> Json.write(event.fields()));
        return new Received(
                new String(data, 0, Math.min(data.length, LineReader.LINE_BYTES_MAX), StandardCharsets.UTF_8),
                "",
                0,
                event.type().map(type -> Map.of("event", type)).orElse(Map.of()),
                true);
    }
}
