package io.synap.server.data.queue;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.command.FieldSchema;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Handles the commands that publish messages. Confined to one event loop. */
final class QueuePublishHandlers {
    /** The fields of a message for which a batch has no default. */
    private static final FieldSchema MESSAGE_ONLY = QueueFields.NEW_MESSAGE.except(QueueFields.PAYLOAD_TYPE);

    private final QueueServiceAdapter adapter;
    private final CommandLimits limits;
    private final QueueMessageOptions options = new QueueMessageOptions();
    private final NativeByteString payload = new NativeByteString();
    private final Map<QueueMessageField, NativeByteString> texts = new EnumMap<>(QueueMessageField.class);
    private final NativeByteString headerName = new NativeByteString();
    private final NativeByteString headerValue = new NativeByteString();
    /** The trace context of the current command; null for none. */
    private @Nullable String traceparent;

    QueuePublishHandlers(QueueServiceAdapter adapter, CommandLimits limits) {
        this.adapter = adapter;
        this.limits = limits;
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.PUBLISH, this::publish).add(QueueDescriptors.MPUBLISH, this::publish);
    }

    /** Publishes one message, or all of {@code messages} atomically. */
    private void publish(CommandCall call) {
        adapter.readQueue(call);
        JsonObjectReader fields = call.payload();
        boolean batch = isBatch(fields);
        QueueService queueService = adapter.queueService();
        queueService.beginPublish(adapter.queue);
        traceparent = call.traceparent();
        boolean isJson = QueuePayloadJsonCodec.isJson(fields, /* defaultValue= */ false);
        if (batch) {
            fields.refuseBesideBatch(QueueFields.MESSAGES, MESSAGE_ONLY);
            for (JsonNode element : fields.array(QueueFields.MESSAGES, limits.batchMax())) {
                JsonObjectReader message = fields.element(QueueFields.MESSAGES, element);
                add(message, QueuePayloadJsonCodec.isJson(message, isJson));
            }
        } else {
            add(fields, isJson);
        }
        adapter.ensureLogCapacityForOperation();
        OperationOutcome outcome = OperationOutcomes.checked(queueService.publish());
        ResultEncoder out = call.out();
        if (!batch) {
            write(out, outcome, 0);
            return;
        }
        out.beginObject().name("messages").beginArray();
        for (int i = 0; i < outcome.count(); i++) {
            write(out, outcome, i);
        }
        out.endArray();
        out.endObject();
    }

    private static void write(ResultEncoder out, OperationOutcome outcome, int item) {
        out.beginObject()
                .name("message_id")
                .text(Long.toString(QueueService.messageId(outcome, item)))
                .name("duplicate")
                .flag(QueueService.isDuplicate(outcome, item));
        if (QueueService.isReplacement(outcome, item)) {
            out.name("replaced").flag(true);
        }
        out.endObject();
    }

    /**
     * Whether the request is a batch. An empty {@code messages} next to a payload is not, because generated clients
     * send an empty array for an unset list.
     */
    private boolean isBatch(JsonObjectReader fields) {
        return fields.has(QueueFields.MESSAGES)
                && !(fields.array(QueueFields.MESSAGES, limits.batchMax()).isEmpty()
                        && (fields.has(QueueFields.PAYLOAD) || fields.has(QueueFields.PAYLOAD_BASE64)));
    }

    private void add(JsonObjectReader message, boolean isJson) {
        QueuePayloadJsonCodec.read(message, isJson, payload);
        options.clear();
        for (QueueMessageField field : QueueMessageField.ALL) {
            if (message.has(field.jsonName())) {
                read(message, field);
            }
        }
        // The hivellm/synap-compatible API counts retries instead of deliveries.
        if (message.has(QueueSettingFields.MAX_RETRIES)) {
            if (message.has(QueueMessageField.MAX_DELIVERIES.jsonName())) {
                throw JsonObjectReader.invalid("'max_deliveries' and 'max_retries' exclude each other");
            }
            options.set(
                    QueueMessageField.MAX_DELIVERIES,
                    QueueSettingsJsonParser.retriesToDeliveries(message.integer(QueueSettingFields.MAX_RETRIES)));
        }
        addHeaders(message);
        adapter.queueService().add(payload, options);
    }

    private void read(JsonObjectReader message, QueueMessageField field) {
        if (field.isText()) {
            NativeByteString text = texts.computeIfAbsent(field, key -> new NativeByteString());
            message.text(field.jsonName(), text);
            options.set(field, text);
        } else if (field.isFlag()) {
            options.set(field, message.flag(field.jsonName()) ? 1 : 0);
        } else {
            options.set(field, message.integer(field.jsonName()));
        }
    }

    private void addHeaders(JsonObjectReader message) {
        JsonNode headers = message.find(QueueFields.HEADERS);
        String trace = traceparent;
        if (trace != null && (headers == null || !headers.has(RequestTracer.HEADER))) {
            options.addHeader(headerName.set(RequestTracer.HEADER), headerValue.set(trace));
        }
        if (headers == null || headers.isNull()) {
            return;
        }
        if (!headers.isObject()) {
            throw JsonObjectReader.invalid("field 'headers' must be an object");
        }
        for (Map.Entry<String, JsonNode> header : headers.properties()) {
            ValueJsonCodec.read(header.getValue(), headerValue);
            options.addHeader(headerName.set(header.getKey()), headerValue);
        }
    }
}
