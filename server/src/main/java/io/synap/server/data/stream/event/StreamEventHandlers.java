package io.synap.server.data.stream.event;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import java.util.List;

/** The REST handlers that append, read and remove events. Confined to one event loop. */
public final class StreamEventHandlers {
    /** The log space to allow for removing one event. */
    private static final int REMOVE_LOG_BYTES = 32;

    /** Holds the current room (stream), which its {@code selectRoom} methods read from the request and authorize. */
    private final StreamServiceAdapter adapter;

    private final JsonEventAppender appender;
    private final CorrelationIdSearch correlationSearch;

    public StreamEventHandlers(
            StreamServiceAdapter adapter, JsonEventAppender appender, CorrelationIdSearch correlationSearch) {
        this.adapter = adapter;
        this.appender = appender;
        this.correlationSearch = correlationSearch;
    }

    public void register(CommandRegistry registry) {
        registry.add(StreamDescriptors.MPUBLISH, this::publishBatch)
                .add(StreamDescriptors.READ, this::read)
                .add(StreamDescriptors.GET, this::get)
                .add(StreamDescriptors.XDEL, this::remove)
                .add(StreamDescriptors.PUBLISH_ROUTE, this::publish);
    }

    private void publish(CommandCall call) {
        JsonObjectReader fields = adapter.selectRoomToPublish(call, payload -> payload.has(StreamDescriptors.EVENTS));
        ResultEncoder out = call.out();
        String room = RoomIdentity.text(adapter.room.toArray());
        if (!fields.has(StreamDescriptors.EVENTS)) {
            OperationOutcome outcome = appender.appendOne(fields, call.traceparent());
            out.beginObject();
            // The version of an append's outcome is the room's epoch.
            appender.writeIds(out, new RoomIdentity(room, outcome.version()), outcome, 0);
            out.name("room").text(room).endObject();
            return;
        }
        publishBatch(call, fields);
    }

    private void publishBatch(CommandCall call) {
        publishBatch(call, adapter.selectRoomToPublish(call, _ -> true));
    }

    private void publishBatch(CommandCall call, JsonObjectReader fields) {
        String room = RoomIdentity.text(adapter.room.toArray());
        // After a publish hook, the fields hold only the events.
        call.payload().refuseBesideBatch(StreamDescriptors.EVENTS, StreamDescriptors.NEW_EVENT);
        JsonNode events = fields.array(StreamDescriptors.EVENTS, adapter.batchMax());
        if (events.isEmpty()) {
            throw JsonObjectReader.invalid("field 'events' is empty");
        }
        OperationOutcome outcome = appender.appendBatch(events, call.traceparent());
        ResultEncoder out = call.out();
        out.beginObject().name("room").text(room).name("events").beginArray();
        for (int i = 0; i < events.size(); i++) {
            out.beginObject();
            appender.writeIds(out, new RoomIdentity(room, outcome.version()), outcome, i);
            out.endObject();
        }
        out.endArray();
        out.endObject();
    }

    private void read(CommandCall call) {
        var _ = adapter.selectRoomToRead(call);
        RequestParameters query = call.arguments();
        int limit = adapter.pageLimit(query);
        String correlation = query.textOrNull(StreamDescriptors.CORRELATION_ID);
        if (correlation != null) {
            refuseArguments(query, "with correlation_id", "from", "from_ms", "wait_ms", "reverse");
            correlationSearch.searchRoom(call, correlation, query.textOrNull(StreamDescriptors.EVENT_CURSOR), limit);
            return;
        }
        boolean reverse = query.flag(StreamDescriptors.REVERSE);
        long waitMillis = IntegerArguments.millis(query, CommonCommandFields.WAIT_MS);
        if (reverse && waitMillis > 0) {
            throw JsonObjectReader.invalid("'reverse' and 'wait_ms' exclude each other");
        }
        // The two callbacks begin and end the page. Data.NATURAL writes payloads as JSON values.
        new StreamPageLongPoll(
                        adapter,
                        start(query, reverse).inNodeTime(adapter.access()),
                        reverse,
                        limit,
                        Data.NATURAL,
                        out -> out.beginObject().name("data").beginArray(),
                        (out, next, more) -> endPage(out, limit, reverse, next, more))
                .respond(call, waitMillis);
    }

    /**
     * Returns where the page starts. A cursor overrides {@code from}, because clients page by resending their first
     * request with a cursor added.
     */
    static StreamPageStart start(RequestParameters query, boolean reverse) {
        String cursor = query.textOrNull(StreamDescriptors.EVENT_CURSOR);
        return cursor == null
                ? StreamPageStart.of(query, reverse)
                : new StreamPageStart.Offset(ListPagination.position(cursor));
    }

    private static void refuseArguments(RequestParameters query, String context, String... names) {
        for (String name : names) {
            if (query.has(name)) {
                throw JsonObjectReader.invalid("'" + name + "' cannot be used " + context);
            }
        }
    }

    /** Ends a page that has its events in {@code data}. */
    static void endPage(ResultEncoder out, int limit, boolean reverse, long next, boolean more) {
        ListPagination.metadata(out, limit).name("next_offset").any(reverse && !more ? null : next);
        out.name("more").flag(more);
        out.name("cursor").any(more ? Long.toString(next) : null).endObject().endObject();
    }

    private void get(CommandCall call) {
        var _ = adapter.selectRoomToRead(call);
        long offset = call.number(1, StreamDescriptors.OFFSET.name());
        RoomIdentity identity = adapter.readEventIntoBatch(offset);
        adapter.json().write(call.out(), identity, adapter.batch(), 0, Data.NATURAL);
        adapter.batch().clear();
    }

    private void remove(CommandCall call) {
        adapter.selectRoom(call);
        long offset = call.number(1, StreamDescriptors.OFFSET.name());
        adapter.requireLogCapacity(REMOVE_LOG_BYTES);
        EventId id = adapter.withRoom(room -> id(room, offset));
        OperationOutcome outcome =
                OperationOutcomes.checked(adapter.streamService().remove(adapter.room, List.of(id)));
        if (outcome.number() == 0) {
            throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
        }
        call.out().beginObject().name("success").flag(true).endObject();
    }

    private static EventId id(StreamRoom room, long offset) {
        long event = room.event(offset);
        if (event == 0) {
            throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
        }
        return new EventId(EventId.Kind.EXPLICIT, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
    }
}
