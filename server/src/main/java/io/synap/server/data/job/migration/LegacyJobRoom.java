package io.synap.server.data.job.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.job.JobHandler;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Reads the rows that version 1.2 stored in the job room. A row is an event with the key {@code KIND/ID} and JSON as its
 * data. The room is compacted, so none of its events is sealed. Confined to the lock of the room's shard.
 */
final class LegacyJobRoom {
    static final String TYPE = "type/";
    static final String RUN = "run/";
    static final String RESULT = "result/";
    static final String COUNTERS = "seen/";

    private static final Map<String, JobHandler> HANDLERS =
            Map.of("worker", JobHandler.WORKER, "webhook", JobHandler.WEBHOOK, "builtin", JobHandler.BUILT_IN);

    /** @param event its address, which is valid until the room changes */
    record Row(String key, long event) {
        boolean isOf(String kind) {
            return key.startsWith(kind);
        }

        /** Whether only earlier versions use it. Types and schedules stay. */
        boolean isObsolete() {
            return isOf(RUN) || isOf(RESULT) || isOf(COUNTERS);
        }

        EventId id() {
            return new EventId(
                    EventId.Kind.EXPLICIT, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        }
    }

    private record TypeRow(String handler) {}

    private record ResultRow(JsonNode value) {}

    private record CountersRow(LegacyQueueCounters counts) {}

    private final StreamRoom room;
    private final NativeByteString buffer;
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();

    LegacyJobRoom(StreamRoom room, NativeByteString buffer) {
        this.room = room;
        this.buffer = buffer;
    }

    /** Streams the rows lazily, in the order of their last change. */
    Stream<Row> rows() {
        return LongStream.iterate(room.ceiling(0), offset -> offset >= 0, offset -> room.ceiling(offset + 1))
                .map(room::event)
                .mapToObj(event -> new Row(new String(field(event, StreamEventFieldFormat.KEY), UTF_8), event));
    }

    Optional<Row> find(String kind, String id) {
        buffer.set(kind + id);
        long event = room.eventWithKey(buffer.address(), buffer.length());
        return event == 0 ? Optional.empty() : Optional.of(new Row(kind + id, event));
    }

    LegacyJobRun readRun(Row row) {
        return SnakeCaseJson.read(data(row), LegacyJobRun.class);
    }

    /** Returns the result as JSON text, with the digits that the worker has sent. */
    byte[] readResult(Row row) {
        return SnakeCaseJson.write(
                SnakeCaseJson.readExactly(data(row), ResultRow.class).value());
    }

    /** Returns NONE if the type does not exist. */
    JobHandler handlerOf(String type) {
        return find(TYPE, type)
                .map(row -> HANDLERS.get(
                        SnakeCaseJson.read(data(row), TypeRow.class).handler()))
                .orElse(JobHandler.NONE);
    }

    LegacyQueueCounters countersOf(String type) {
        return find(COUNTERS, type)
                .map(row -> SnakeCaseJson.read(data(row), CountersRow.class).counts())
                .orElse(LegacyQueueCounters.ZERO);
    }

    private byte[] data(Row row) {
        byte[] text = field(row.event(), StreamEventFieldFormat.DATA_TEXT);
        return text.length > 0 ? text : field(row.event(), StreamEventFieldFormat.DATA);
    }

    /** Returns an empty array if the event lacks the field. */
    private byte[] field(long event, int code) {
        if (!fields.of(event).seek(code)) {
            return new byte[0];
        }
        fields.copyValue(0, fields.valueLength(), buffer.reserve(fields.valueLength()));
        return buffer.toArray();
    }
}
