package io.synap.server.call.queue;

import io.synap.engine.memory.LargeValue;
import io.synap.engine.queue.Message;
import io.synap.engine.queue.MessageState;
import io.synap.protocol.operation.DeathReason;
import io.synap.server.node.Access;
import io.synap.server.queue.MessageCopies;
import io.synap.server.queue.MessageField;
import io.synap.server.value.NativeText;
import io.synap.server.value.Utf8;
import io.synap.server.value.ValueJson;
import io.synap.server.value.ValueOutput;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes messages as fields of a JSON object that is open. Confined to one event loop. */
final class MessageJson {
    private static final List<String> PUBLISHED =
            List.of("message_id", "payload", "priority", "retry_count", "max_retries", "headers");

    private final Access access;
    private final NativeText largePayload = new NativeText();

    MessageJson(Access access) {
        this.access = access;
    }

    static String id(long message) {
        return Long.toString(Message.id(message));
    }

    /** Writes the fields of the hivellm/synap-compatible API without a message: all are null. */
    static void nothing(ValueOutput out) {
        for (String name : PUBLISHED) {
            out.name(name).nothing();
        }
    }

    /** Writes all messages as field {@code messages}. */
    void receivedAll(ValueOutput out, MessageCopies messages, int queueMaxDeliveries, Payloads.Form form) {
        out.name("messages").beginArray();
        for (int i = 0; i < messages.count(); i++) {
            out.beginObject();
            received(out, messages, i, queueMaxDeliveries, form);
            out.endObject();
        }
        out.endArray();
    }

    /** Writes a message that was delivered. */
    void received(ValueOutput out, MessageCopies messages, int index, int queueMaxDeliveries, Payloads.Form form) {
        long message = messages.message(index);
        int own = Message.maxDeliveries(message);
        int maxDeliveries = own == 0 ? queueMaxDeliveries : own;
        int deliveries = Message.deliveryCount(message);
        out.name("message_id").text(id(message));
        out.name("receipt").text(id(message) + "-" + Message.deliveryNumber(message));
        payload(out, messages, index, form);
        out.name("priority").number(Message.priority(message));
        out.name("delivery_count").number(deliveries);
        out.name("redelivered").flag(Message.isRedelivered(message));
        out.name("retry_count").number(Math.max(0, deliveries - 1));
        out.name("max_deliveries").number(maxDeliveries);
        out.name("max_retries").number(maxDeliveries - 1L);
        out.name("published_ms").number(access.toWall(Message.publishedMillis(message)));
        out.name("lease_deadline_ms").number(access.toWall(Message.leaseDeadline(message)));
        common(out, message);
    }

    /** Writes the time of publication for the hivellm/synap-compatible API. */
    void created(ValueOutput out, long message) {
        out.name("created_at").number(access.toWall(Message.publishedMillis(message)));
    }

    /** Writes a message in any state without its payload. */
    void listed(ValueOutput out, long message) {
        out.name("message_id").text(id(message));
        out.name("state").text(state(Message.state(message)));
        out.name("priority").number(Message.priority(message));
        out.name("payload_length").number(Message.payloadLength(message));
        out.name("delivery_count").number(Message.deliveryCount(message));
        out.name("deliveries_total").number(Message.deliveriesTotal(message));
        out.name("published_ms").number(access.toWall(Message.publishedMillis(message)));
        common(out, message);
        DeathReason reason = Message.deathReason(message);
        if (reason != null) {
            out.name("reason").text(reason.text());
            out.name("deaths").number(Message.deaths(message));
            out.name("first_died_ms").number(access.toWall(Message.firstDiedMillis(message)));
            out.name("last_died_ms").number(access.toWall(Message.lastDiedMillis(message)));
        }
        text(out, "error", Message.lastError(message), Message.lastErrorLength(message));
    }

    void history(ValueOutput out, long message) {
        out.name("history").beginArray();
        Message.history(
                message,
                (event, atMillis, delivery) -> out.beginObject()
                        .name("event")
                        .text(event.text())
                        .name("at_ms")
                        .number(access.toWall(atMillis))
                        .name("delivery")
                        .number(delivery)
                        .endObject());
        out.endArray();
    }

    void payload(ValueOutput out, MessageCopies messages, int index, Payloads.Form form) {
        long message = messages.message(index);
        int length = Message.payloadLength(message);
        @Nullable LargeValue large = messages.takeLarge(index);
        if (large == null) {
            Payloads.write(out, Message.payload(message), length, form);
            return;
        }
        try (large) {
            large.copy(0, length, largePayload.reserve(length));
        }
        Payloads.write(out, largePayload.address(), length, form);
    }

    /** Writes the start of the payload of a copy by {@link MessageCopies#withPreviews}. */
    static void preview(ValueOutput out, long copy) {
        ValueJson.named(out, "preview", Message.payload(copy), MessageCopies.previewLength(copy));
    }

    private void common(ValueOutput out, long message) {
        long expires = Message.ttlDeadline(message);
        if (expires != Long.MAX_VALUE) {
            out.name("expires_at_ms").number(access.toWall(expires));
        }
        MessageField.visitTexts(message, (name, address, length) -> text(out, name, address, length));
        headers(out, message);
    }

    /** Writes an object of the headers that are text, and an array of name and value for the others. */
    private static void headers(ValueOutput out, long message) {
        int[] others = new int[1];
        out.name("headers").beginObject();
        Message.headers(message, (name, nameLength, value, valueLength) -> {
            if (Utf8.isValid(name, nameLength) && Utf8.isValid(value, valueLength)) {
                out.name(name, nameLength).text(value, valueLength);
            } else {
                others[0]++;
            }
        });
        out.endObject();
        if (others[0] == 0) {
            return;
        }
        out.name(out.isBinary() ? "headers_bytes" : "headers_base64").beginArray();
        Message.headers(message, (name, nameLength, value, valueLength) -> {
            if (!Utf8.isValid(name, nameLength) || !Utf8.isValid(value, valueLength)) {
                out.beginArray()
                        .bytes(name, nameLength)
                        .bytes(value, valueLength)
                        .endArray();
            }
        });
        out.endArray();
    }

    private static String state(MessageState state) {
        return switch (state) {
            case READY -> "ready";
            case DELAYED -> "delayed";
            case WAITING -> "waiting";
            case LEASED -> "leased";
            case DEAD -> "dead";
        };
    }

    /** Writes a text, or {@code name_base64} if it is not UTF-8; nothing if it is empty. */
    private static void text(ValueOutput out, String name, long address, int length) {
        if (length > 0) {
            ValueJson.named(out, name, address, length);
        }
    }
}
