package io.synap.server.data.stream.event;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Appends JSON events to an existing room. Confined to one event loop. */
public final class JsonEventAppender {
    private final StreamServiceAdapter store;
    private final EventJsonParser input;
    private final OperationResultSink keepId = this::keepId;
    private long[] millis = new long[16];
    private long[] sequences = new long[16];
    private int count;

    public JsonEventAppender(StreamServiceAdapter store, EventJsonParser input) {
        this.store = store;
        this.input = input;
    }

    /** Appends one event; see {@link EventJsonParser#add}. */
    public OperationOutcome one(JsonObjectReader event, boolean published, @Nullable String traceparent) {
        store.commands().beginAppend(store.room, false);
        input.add(event, published, traceparent);
        return append(1);
    }

    /** Appends all events or none. */
    OperationOutcome several(JsonNode events, @Nullable String traceparent) {
        store.commands().beginAppend(store.room, false);
        for (JsonNode event : events) {
            JsonObjectReader fields = JsonObjectReader.of(event);
            fields.only(StreamDescriptors.NEW_EVENT);
            input.add(fields, false, traceparent);
        }
        return append(events.size());
    }

    private OperationOutcome append(int events) {
        store.requireLogCapacity(store.commands().encodedBytes());
        if (events > millis.length) {
            millis = new long[events];
            sequences = new long[events];
        }
        count = 0;
        return OperationOutcomes.checked(store.commands().append(keepId));
    }

    private void keepId(long event) {
        if (count == millis.length) {
            millis = Arrays.copyOf(millis, 2 * count);
            sequences = Arrays.copyOf(sequences, 2 * count);
        }
        millis[count] = StoredStreamEvent.idMillis(event);
        sequences[count++] = StoredStreamEvent.idNumber(event);
    }

    /** Writes the ids of an appended event as members of an object. */
    public void ids(ResultEncoder out, RoomIdentity room, OperationOutcome outcome, int index) {
        long offset = outcome.itemNumber(index);
        out.name("id").text(room.id(offset));
        out.name("stream_id").text(StreamIdCodec.text(millis[index], sequences[index]));
        out.name("offset").number(offset);
    }
}
