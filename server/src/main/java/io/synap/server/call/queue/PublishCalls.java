package io.synap.server.call.queue;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.Outcome;
import io.synap.server.call.CallLimits;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.command.Shape;
import io.synap.server.queue.MessageField;
import io.synap.server.queue.MessageOptions;
import io.synap.server.queue.QueueCommands;
import io.synap.server.tracing.Tracing;
import io.synap.server.value.Fields;
import io.synap.server.value.NativeText;
import io.synap.server.value.ValueJson;
import io.synap.server.value.ValueOutput;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Handles the commands that publish messages. Confined to one event loop. */
final class PublishCalls {
    private static final Shape MESSAGE = Shape.of(MessageField.SHAPE);

    private final QueueStore store;
    private final CallLimits limits;
    private final MessageOptions options = new MessageOptions();
    private final NativeText payload = new NativeText();
    private final Map<MessageField, NativeText> texts = new EnumMap<>(MessageField.class);
    private final NativeText headerName = new NativeText();
    private final NativeText headerValue = new NativeText();
    /** The trace context of the current command; null for none. */
    private @Nullable String traceparent;

    PublishCalls(QueueStore store, CallLimits limits) {
        this.store = store;
        this.limits = limits;
    }

    void register(CommandRegistry registry) {
        registry.add("queue.publish", this::publish).add("queue.mpublish", this::publish);
    }

    /** Publishes one message, or all of {@code messages} or none. */
    private void publish(CommandCall call) {
        store.readQueue(call);
        Fields fields = call.payload();
        boolean several = fields.has("messages");
        QueueCommands commands = store.commands();
        commands.beginPublish(store.queue);
        traceparent = call.traceparent();
        if (several) {
            for (JsonNode message : fields.array("messages", limits.batchMax())) {
                add(MESSAGE.check(Fields.of(message)));
            }
        } else {
            add(fields);
        }
        store.ensureRoomForOperation();
        Outcome outcome = QueueStore.checked(commands.publish());
        ValueOutput out = call.out();
        if (!several) {
            write(out, outcome, 0);
            return;
        }
        out.beginObject().name("messages").beginArray();
        for (int i = 0; i < outcome.count(); i++) {
            write(out, outcome, i);
        }
        out.endArray().endObject();
    }

    private static void write(ValueOutput out, Outcome outcome, int item) {
        out.beginObject()
                .name("message_id")
                .text(Long.toString(QueueCommands.messageId(outcome, item)))
                .name("duplicate")
                .flag(QueueCommands.isDuplicate(outcome, item))
                .endObject();
    }

    private void add(Fields message) {
        Payloads.read(message, payload);
        options.clear();
        for (MessageField field : MessageField.ALL) {
            if (message.has(field.jsonName())) {
                read(message, field);
            }
        }
        // The hivellm/synap-compatible API counts retries instead of deliveries.
        if (message.has("max_retries")) {
            if (message.has(MessageField.MAX_DELIVERIES.jsonName())) {
                throw Fields.invalid("'max_deliveries' and 'max_retries' exclude each other");
            }
            options.set(MessageField.MAX_DELIVERIES, SettingFields.deliveries(message.integer("max_retries")));
        }
        addHeaders(message);
        store.commands().add(payload, options);
    }

    private void read(Fields message, MessageField field) {
        if (field.isText()) {
            NativeText text = texts.computeIfAbsent(field, same -> new NativeText());
            message.text(field.jsonName(), text);
            options.set(field, text);
        } else {
            options.set(field, message.integer(field.jsonName()));
        }
    }

    private void addHeaders(Fields message) {
        JsonNode headers = message.find("headers");
        String trace = traceparent;
        if (trace != null && (headers == null || !headers.has(Tracing.HEADER))) {
            options.addHeader(headerName.set(Tracing.HEADER), headerValue.set(trace));
        }
        if (headers == null || headers.isNull()) {
            return;
        }
        if (!headers.isObject()) {
            throw Fields.invalid("field 'headers' must be an object");
        }
        for (Map.Entry<String, JsonNode> header : headers.properties()) {
            ValueJson.read(header.getValue(), headerValue);
            options.addHeader(headerName.set(header.getKey()), headerValue);
        }
    }
}
