package io.synap.server.data.stream.event;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamIdCodec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Appends JSON events to an existing room. Confined to one event loop. */
public final class JsonEventAppender {
    private final StreamServiceAdapter adapter;
    private final EventJsonParser parser;
    private final OperationResultSink idRecorder = this::recordId;
    private long[] millis = new long[16];
    private long[] sequences = new long[16];
    private int count;

    public JsonEventAppender(StreamServiceAdapter adapter, EventJsonParser parser) {
        this.adapter = adapter;
        this.parser = parser;
    }

    /** Appends one event; see {@link EventJsonParser#add}. */
    public OperationOutcome appendOne(JsonObjectReader event, @Nullable String traceparent) {
        adapter.streamService().beginAppend(adapter.room, /* create= */ false);
        parser.add(event, traceparent);
        return append(1);
    }

    /** Appends all events or none. */
    OperationOutcome appendBatch(JsonNode events, @Nullable String traceparent) {
        adapter.streamService().beginAppend(adapter.room, /* create= */ false);
        for (JsonNode event : events) {
            parser.add(JsonObjectReader.of(event), traceparent);
        }
        return append(events.size());
    }

    private OperationOutcome append(int events) {
        adapter.requireLogCapacity(adapter.streamService().encodedBytes());
        if (events > millis.length) {
            millis = new long[events];
            sequences = new long[events];
        }
        count = 0;
        return OperationOutcomes.checked(adapter.streamService().append(idRecorder));
    }

    private void recordId(long event) {
        if (count == millis.length) {
            millis = Arrays.copyOf(millis, 2 * count);
            sequences = Arrays.copyOf(sequences, 2 * count);
        }
        millis[count] = StoredStreamEvent.idMillis(event);
        sequences[count++] = StoredStreamEvent.idNumber(event);
    }

    /** Writes the ids of an appended event as members of an object. */
    public void writeIds(ResultEncoder out, RoomIdentity room, OperationOutcome outcome, int index) {
        long offset = outcome.itemNumber(index);
        out.name("id").text(room.id(offset));
        out.name("stream_id").text(StreamIdCodec.text(millis[index], sequences[index]));
        out.name("offset").number(offset);
    }
}
