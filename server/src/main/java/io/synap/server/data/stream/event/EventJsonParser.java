package io.synap.server.data.stream.event;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.StreamService;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Parses events from JSON: {@code {event, data | data_base64, key?, headers?, stream_id?, correlation_id?, …,
 * metadata?: {correlation_id?, …}, fields?: {name: value}}}. Confined to one event loop.
 *
 * <p>A string is stored without quotes, any other JSON value as compact JSON text.
 */
public final class EventJsonParser {

    private static final int[] METADATA = {
        StreamEventFieldFormat.CORRELATION_ID,
        StreamEventFieldFormat.CAUSATION_ID,
        StreamEventFieldFormat.REQUEST_ID,
        StreamEventFieldFormat.USER_ID,
        StreamEventFieldFormat.SOURCE,
        StreamEventFieldFormat.VERSION,
        StreamEventFieldFormat.AGGREGATE_ID,
        StreamEventFieldFormat.AGGREGATE_TYPE
    };

    private static final Set<String> METADATA_NAMES =
            Arrays.stream(METADATA).mapToObj(StreamEventFieldFormat::name).collect(Collectors.toUnmodifiableSet());

    private static final int FIELDS_MAX = 1024;

    private final StreamService rooms;
    private final NativeByteString name = new NativeByteString();
    private final NativeByteString value = new NativeByteString();
    private final StreamIdCodec id = new StreamIdCodec();
    private int count;

    public EventJsonParser(StreamService rooms) {
        this.rooms = rooms;
    }

    /**
     * Adds an event to the append that {@link StreamService} is encoding.
     *
     * @param published whether the request uses the hivellm/synap-compatible API, in which unknown fields are ignored
     * @param traceparent the trace context for the headers, unless they have one; null for none
     * @throws SynapException INVALID_ARGUMENT when the event is empty or a field is not valid
     */
    void add(JsonObjectReader event, boolean published, @Nullable String traceparent) {
        beginEvent(event);
        count = 0;
        put(StreamEventFieldFormat.EVENT, event, event.has(StreamDescriptors.EVENT) ? "event" : "event_type");
        data(event);
        put(StreamEventFieldFormat.KEY, event, StreamDescriptors.KEY.name());
        headers(event, traceparent);
        metadata(event, published);
        others(event);
        if (count == 0) {
            throw JsonObjectReader.invalid("the event is empty; field 'event' or 'data' is expected");
        }
    }

    private void headers(JsonObjectReader event, @Nullable String traceparent) {
        boolean own = event.has(StreamDescriptors.HEADERS);
        if (!own && traceparent == null) {
            return;
        }
        JsonNode given = own ? event.any(StreamDescriptors.HEADERS) : JsonNodeFactory.instance.objectNode();
        if (!(given instanceof ObjectNode headers)) {
            throw JsonObjectReader.invalid("field 'headers' must be an object");
        }
        boolean traced = traceparent != null && !headers.has(RequestTracer.HEADER);
        ValueJsonCodec.read(traced ? headers.deepCopy().put(RequestTracer.HEADER, traceparent) : headers, value);
        rooms.field(StreamEventFieldFormat.HEADERS, value);
        count += own ? 1 : 0;
    }

    private void beginEvent(JsonObjectReader event) {
        String wanted = event.textOrNull(StreamDescriptors.STREAM_ID);
        if (wanted == null || wanted.equals("*")) {
            rooms.beginEvent();
            return;
        }
        NativeByteString text = value.set(wanted);
        if (!id.readNew(text)) {
            throw new SynapException(ErrorCode.INVALID_EVENT_ID);
        }
        rooms.beginEvent(id.kind(), id.millis(), id.sequence());
    }

    private void put(int code, JsonObjectReader event, String field) {
        if (event.textIfPresent(field, value)) {
            put(code);
        }
    }

    private void put(int code, JsonNode content) {
        ValueJsonCodec.read(content, value);
        put(code);
    }

    private void put(int code) {
        rooms.field(code, value);
        count++;
    }

    private void data(JsonObjectReader event) {
        String encoded = event.textOrNull(StreamDescriptors.DATA_BASE64);
        JsonNode data = event.find(StreamDescriptors.DATA);
        if (encoded != null && data != null) {
            throw JsonObjectReader.invalid("'data' and 'data_base64' exclude each other");
        }
        if (encoded != null) {
            try {
                value.set(Base64.getDecoder().decode(encoded));
            } catch (IllegalArgumentException wrong) {
                throw JsonObjectReader.invalid("field 'data_base64' is not base64");
            }
            put(StreamEventFieldFormat.DATA);
        } else if (data != null) {
            put(data.isTextual() ? StreamEventFieldFormat.DATA_TEXT : StreamEventFieldFormat.DATA, data);
        }
    }

    private void metadata(JsonObjectReader event, boolean published) {
        JsonObjectReader nested = event.object(StreamDescriptors.METADATA);
        if (!published) {
            nested.only(METADATA_NAMES);
        }
        for (int code : METADATA) {
            String field = StreamEventFieldFormat.name(code);
            JsonObjectReader holder = nested.has(field) ? nested : event;
            if (!holder.has(field)) {
                continue;
            }
            JsonNode content = holder.any(field);
            if (content.isContainerNode()) {
                throw JsonObjectReader.invalid("field '" + field + "' must be a string");
            }
            put(code, content);
        }
    }

    private void others(JsonObjectReader event) {
        JsonNode others = event.find(StreamDescriptors.FIELDS);
        if (others == null || others.isNull()) {
            return;
        }
        if (!others.isObject() || others.size() > FIELDS_MAX) {
            throw JsonObjectReader.invalid("field 'fields' must be an object of at most " + FIELDS_MAX + " fields");
        }
        for (Map.Entry<String, JsonNode> each : others.properties()) {
            name.set(each.getKey());
            ValueJsonCodec.read(each.getValue(), value);
            rooms.field(name, value);
            count++;
        }
    }
}
