package io.synap.logs.analysis.report;

import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.LogPattern;
import io.synap.logs.mining.pattern.PatternMiner;
import io.synap.logs.parse.LogFormats;
import io.synap.logs.parse.LogLineReader;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogRecord;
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
 * Reads the events of any room as log records, in two passes. The first mines patterns, so that the second assigns each
 * record its final pattern. The project's own patterns are unaffected. Confined to one thread, which may block.
 */
final class RoomPatternMiner {
    private static final long MINER_BYTES_MAX = 8 << 20;
    private static final int BATCH_EVENTS = 500;
    private static final int BATCH_CHARS = 1 << 20;

    private final LogProjectRooms rooms;
    private final RoomInfo room;
    private final ZoneId zone;
    private final LogFormats formats;
    private final Predicate<Found> filter;
    private final PatternMiner miner = new PatternMiner(MINER_BYTES_MAX, _ -> {});

    RoomPatternMiner(LogProjectRooms rooms, LogAnalysisScope scope, ZoneId zone, LogFormats formats) {
        this.formats = formats;
        this.rooms = rooms;
        this.zone = zone;
        room = rooms.room(scope.room()).info();
        filter = LogRecordQuery.compileRecordFilter(scope.filters());
    }

    /** Runs the mining pass. Call before {@link #forEach}. */
    void mine(FilteredLogScan.Progress progress) {
        var _ = forEachEntry((_, entry) -> miner.add(entry), progress);
    }

    /** Emits the matching records, like {@link FilteredLogScan#forEach}. */
    boolean forEach(Consumer<Found> reader, FilteredLogScan.Progress progress) {
        return forEachEntry(
                (event, entry) -> {
                    LogPattern pattern = miner.add(entry);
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

    private boolean forEachEntry(
            BiConsumer<RoomEvent<byte[]>, ParsedLogEntry> reader, FilteredLogScan.Progress progress) {
        LogStreamParser parser = new LogStreamParser("", formats);
        double eventsRead = 0;
        Iterator<RoomEvent<byte[]>> events = rooms.room(room.room())
                .events(From.first())
                .takeWhile(event -> event.offset() < room.nextOffset())
                .iterator();
        while (events.hasNext()) {
            List<RoomEvent<byte[]>> batch = new ArrayList<>();
            for (int chars = 0; events.hasNext() && batch.size() < BATCH_EVENTS && chars < BATCH_CHARS; ) {
                batch.add(events.next());
                chars += batch.getLast().data().map(data -> data.length).orElse(1024);
            }
            if (!progress.shouldContinue(eventsRead / Math.max(1, room.length()))) {
                return false;
            }
            eventsRead += batch.size();
            // Each line is marked as complete, so it yields exactly one entry.
            List<ParsedLogEntry> entries = parser.parse(
                    batch.stream().map(RoomPatternMiner::line).toList(),
                    zone,
                    batch.getLast().timestamp().toEpochMilli());
            for (int i = 0; i < entries.size(); i++) {
                reader.accept(batch.get(i), entries.get(i));
            }
        }
        return true;
    }

    /** Converts an event's data to a log line. For an XADD entry without data, uses its fields as JSON. */
    private static RawLogLine line(RoomEvent<byte[]> event) {
        byte[] data = event.data().orElseGet(() -> SnakeCaseJson.write(event.fields()));
        return new RawLogLine(
                new String(data, 0, Math.min(data.length, LogLineReader.LINE_BYTES_MAX), StandardCharsets.UTF_8),
                "",
                0,
                event.type().map(type -> Map.of("event", type)).orElse(Map.of()),
                /* whole= */ true);
    }
}
