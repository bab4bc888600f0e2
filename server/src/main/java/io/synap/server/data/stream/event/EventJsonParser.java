package io.synap.server.data.stream.event;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.UntypedNumbers;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.StreamService;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses events from JSON: {@code {event, data | data_base64, key?, headers?, stream_id?, correlation_id?, …,
 * metadata?: {correlation_id?, …}, fields?: {name: value}}}. Confined to one event loop.
 *
 * <p>A string is stored without quotes, any other JSON value as compact JSON text.
 */
public final class EventJsonParser {

    /** The codes that stand for the metadata field names in a stored event. */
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

    private static final int FIELDS_MAX = 1024;

    private final StreamService streamService;
    private final NativeByteString name = new NativeByteString();
    private final NativeByteString value = new NativeByteString();
    private final StreamIdCodec id = new StreamIdCodec();
    private int fieldCount;

    public EventJsonParser(StreamService streamService) {
        this.streamService = streamService;
    }

    /**
     * Adds an event to the append that {@link StreamService} is encoding.
     *
     * @param traceparent the trace context to add to the headers, unless they contain one; null for none
     * @throws SynapException INVALID_ARGUMENT when the event is empty or a field is not valid
     */
    void add(JsonObjectReader event, @Nullable String traceparent) {
        beginEvent(event);
        fieldCount = 0;
        addTextIfPresent(
                StreamEventFieldFormat.EVENT, event, event.has(StreamDescriptors.EVENT) ? "event" : "event_type");
        addData(event);
        addTextIfPresent(StreamEventFieldFormat.KEY, event, StreamDescriptors.KEY.name());
        addHeaders(event, traceparent);
        addMetadata(event);
        addCustomFields(event);
        if (fieldCount == 0) {
            throw JsonObjectReader.invalid("the event is empty; field 'event' or 'data' is expected");
        }
    }

    private void addHeaders(JsonObjectReader event, @Nullable String traceparent) {
        boolean hasHeaders = event.has(StreamDescriptors.HEADERS);
        if (!hasHeaders && traceparent == null) {
            return;
        }
        JsonNode headersNode =
                hasHeaders ? event.requireNode(StreamDescriptors.HEADERS) : JsonNodeFactory.instance.objectNode();
        if (!(headersNode instanceof ObjectNode headers)) {
            throw JsonObjectReader.invalid("field 'headers' must be an object");
        }
        boolean addsTraceparent = traceparent != null && !headers.has(RequestTracer.HEADER);
        ValueJsonCodec.read(
                addsTraceparent ? headers.deepCopy().put(RequestTracer.HEADER, traceparent) : headers, value);
        streamService.field(StreamEventFieldFormat.HEADERS, value);
        // A trace header that the server adds does not make an event non-empty.
        fieldCount += hasHeaders ? 1 : 0;
    }

    private void beginEvent(JsonObjectReader event) {
        String requestedId = event.textOrNull(StreamDescriptors.STREAM_ID);
        if (requestedId == null || requestedId.equals("*")) {
            streamService.beginEvent();
            return;
        }
        NativeByteString text = value.set(requestedId);
        if (!id.readNew(text)) {
            throw new SynapException(ErrorCode.INVALID_EVENT_ID);
        }
        streamService.beginEvent(id.kind(), id.millis(), id.sequence());
    }

    private void addTextIfPresent(int code, JsonObjectReader event, String field) {
        if (event.copyTextIfPresent(field, value)) {
            addBufferedValue(code);
        }
    }

    private void addJsonValue(int code, JsonNode content) {
        ValueJsonCodec.read(content, value);
        addBufferedValue(code);
    }

    private void addBufferedValue(int code) {
        streamService.field(code, value);
        fieldCount++;
    }

    private void addData(JsonObjectReader event) {
        String encoded = event.textOrNull(StreamDescriptors.DATA_BASE64);
        JsonNode data = event.find(StreamDescriptors.DATA);
        if (encoded != null && data != null) {
            throw JsonObjectReader.invalid("'data' and 'data_base64' exclude each other");
        }
        if (encoded != null) {
            try {
                value.set(Base64.getDecoder().decode(encoded));
            } catch (IllegalArgumentException e) {
                throw JsonObjectReader.invalid("field 'data_base64' is not base64");
            }
            addBufferedBytes();
        } else if (data != null && data.isBinary()) {
            ValueJsonCodec.read(data, value);
            addBufferedBytes();
        } else if (data != null) {
            addJsonValue(data.isTextual() ? StreamEventFieldFormat.DATA_TEXT : StreamEventFieldFormat.DATA, data);
        }
    }

    /** Bytes have no JSON type, so digits that JSON readers would round are marked as text. */
    private void addBufferedBytes() {
        boolean isText = UntypedNumbers.needsQuotes(value.address(), value.length());
        addBufferedValue(isText ? StreamEventFieldFormat.DATA_TEXT : StreamEventFieldFormat.DATA);
    }

    private void addMetadata(JsonObjectReader event) {
        JsonObjectReader nested = event.object(StreamDescriptors.METADATA);
        for (int code : METADATA) {
            String field = StreamEventFieldFormat.name(code);
            // A metadata field can be nested or at the top level. The nested one takes precedence.
            JsonObjectReader holder = nested.has(field) ? nested : event;
            if (!holder.has(field)) {
                continue;
            }
            JsonNode content = holder.requireNode(field);
            if (content.isContainerNode()) {
                throw JsonObjectReader.invalid("field '" + field + "' must be a string");
            }
            addJsonValue(code, content);
        }
    }

    private void addCustomFields(JsonObjectReader event) {
        JsonNode customFields = event.find(StreamDescriptors.FIELDS);
        if (customFields == null || customFields.isNull()) {
            return;
        }
        if (!customFields.isObject() || customFields.size() > FIELDS_MAX) {
            throw JsonObjectReader.invalid("field 'fields' must be an object of at most " + FIELDS_MAX + " fields");
        }
        for (Map.Entry<String, JsonNode> entry : customFields.properties()) {
            name.set(entry.getKey());
            ValueJsonCodec.read(entry.getValue(), value);
            streamService.field(name, value);
            fieldCount++;
        }
    }
}
