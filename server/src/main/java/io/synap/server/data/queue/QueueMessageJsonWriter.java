package io.synap.server.data.queue;

import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageExtensionSection;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.operation.DeathReason;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a message's fields into a JSON object that the caller has begun. A {@code long message} is the off-heap
 * address of a {@link QueueMessageBlock}. Confined to one event loop.
 */
final class QueueMessageJsonWriter {
    private static final List<String> COMPATIBLE_FIELDS =
            List.of("message_id", "payload", "priority", "retry_count", "max_retries", "headers");

    /** Converts times from the node's clock to Unix time. */
    private final ShardAccessor access;

    private final NativeByteString largePayload = new NativeByteString();

    QueueMessageJsonWriter(ShardAccessor access) {
        this.access = access;
    }

    static String id(long message) {
        return Long.toString(QueueMessageBlock.id(message));
    }

    /**
     * Writes all message fields as null, which is how the hivellm/synap-compatible API reports that there is no
     * message.
     */
    static void writeNullFields(ResultEncoder out) {
        for (String name : COMPATIBLE_FIELDS) {
            out.name(name).nullValue();
        }
    }

    /** Writes all messages as field {@code messages}. */
    void writeReceivedBatch(
            ResultEncoder out,
            QueueMessageCopyBuffer messages,
            int queueMaxDeliveries,
            QueuePayloadJsonCodec.Form form) {
        out.name("messages").beginArray();
        for (int i = 0; i < messages.count(); i++) {
            out.beginObject();
            writeReceived(out, messages, i, queueMaxDeliveries, form);
            out.endObject();
        }
        out.endArray();
    }

    /** Writes a message that was delivered. */
    void writeReceived(
            ResultEncoder out,
            QueueMessageCopyBuffer messages,
            int index,
            int queueMaxDeliveries,
            QueuePayloadJsonCodec.Form form) {
        long message = messages.message(index);
        int messageMaxDeliveries = QueueMessageBlock.maxDeliveries(message);
        // 0 means that the message has no limit of its own.
        int maxDeliveries = messageMaxDeliveries == 0 ? queueMaxDeliveries : messageMaxDeliveries;
        int deliveries = QueueMessageBlock.deliveryCount(message);
        out.name("message_id").text(id(message));
        out.name("receipt").text(id(message) + "-" + QueueMessageBlock.deliveryNumber(message));
        writePayload(out, messages, index, form);
        out.name("priority").number(QueueMessageBlock.priority(message));
        out.name("delivery_count").number(deliveries);
        out.name("redelivered").flag(QueueMessageBlock.isRedelivered(message));
        out.name("retry_count").number(Math.max(0, deliveries - 1));
        out.name("max_deliveries").number(maxDeliveries);
        out.name("max_retries").number(maxDeliveries - 1L);
        out.name("published_ms").number(access.toWall(QueueMessageBlock.publishedMillis(message)));
        out.name("lease_deadline_ms").number(access.toWall(QueueMessageBlock.leaseDeadline(message)));
        writeCommonFields(out, message);
    }

    /** Writes the time of publication for the hivellm/synap-compatible API. */
    void writeCreatedAt(ResultEncoder out, long message) {
        out.name("created_at").number(access.toWall(QueueMessageBlock.publishedMillis(message)));
    }

    /** Writes a message in any state without its payload. */
    void writeSummary(ResultEncoder out, QueueMessageCopyBuffer messages, int index) {
        long message = messages.message(index);
        out.name("message_id").text(id(message));
        out.name("state").text(state(QueueMessageBlock.state(message)));
        QueueWaitingReason waitingReason = messages.waitingReason(index);
        if (waitingReason != null) {
            out.name("waiting_reason").text(waitingReason.text());
        }
        out.name("priority").number(QueueMessageBlock.priority(message));
        out.name("payload_length").number(QueueMessageBlock.payloadLength(message));
        out.name("delivery_count").number(QueueMessageBlock.deliveryCount(message));
        out.name("deliveries_total").number(QueueMessageBlock.deliveriesTotal(message));
        out.name("published_ms").number(access.toWall(QueueMessageBlock.publishedMillis(message)));
        long dueMillis = QueueMessageBlock.dueMillis(message, access.now());
        if (dueMillis != 0) {
            out.name("due_ms").number(access.toWall(dueMillis));
        }
        writeCommonFields(out, message);
        DeathReason reason = QueueMessageBlock.deadLetterReason(message);
        if (reason != null) {
            out.name("reason").text(reason.text());
            out.name("deaths").number(QueueMessageBlock.deadLetterCount(message));
            out.name("first_died_ms").number(access.toWall(QueueMessageBlock.firstDeadLetteredMillis(message)));
            out.name("last_died_ms").number(access.toWall(QueueMessageBlock.lastDeadLetteredMillis(message)));
        }
        writeText(out, "error", QueueMessageBlock.lastError(message), QueueMessageBlock.lastErrorLength(message));
    }

    void writeHistory(ResultEncoder out, long message) {
        out.name("history").beginArray();
        QueueMessageBlock.visitHistory(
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

    void writePayload(ResultEncoder out, QueueMessageCopyBuffer messages, int index, QueuePayloadJsonCodec.Form form) {
        long message = messages.message(index);
        int length = QueueMessageBlock.payloadLength(message);
        // A large payload is stored outside the message block. Taking its handle obliges this method to close it.
        @Nullable LargeValueHandle large = messages.takeLarge(index);
        if (large == null) {
            QueuePayloadJsonCodec.write(out, QueueMessageBlock.payload(message), length, form);
            return;
        }
        try (large) {
            large.copy(0, length, largePayload.reserve(length));
        }
        QueuePayloadJsonCodec.write(out, largePayload.address(), length, form);
    }

    /** Writes the payload preview of a copy made by {@link QueueMessageCopyBuffer#withPreviews}. */
    static void writePreview(ResultEncoder out, long copy) {
        ValueJsonCodec.writeNamed(
                out, "preview", QueueMessageBlock.payload(copy), QueueMessageCopyBuffer.previewLength(copy));
    }

    private void writeCommonFields(ResultEncoder out, long message) {
        long expires = QueueMessageBlock.ttlDeadline(message);
        if (expires != Long.MAX_VALUE) {
            out.name("expires_at_ms").number(access.toWall(expires));
        }
        QueueMessageField.visitTexts(message, (name, address, length) -> writeText(out, name, address, length));
        if (QueueMessageExtensionSection.isTrusted(message)) {
            out.name("trusted").flag(true);
        }
        writeHeaders(out, message);
    }

    /** Writes the UTF-8 headers as an object, and any other headers as an array of name-value pairs. */
    private static void writeHeaders(ResultEncoder out, long message) {
        int[] binaryCount = new int[1];
        out.name("headers").beginObject();
        QueueMessageBlock.visitHeaders(message, (name, nameLength, value, valueLength) -> {
            if (Utf8.isValid(name, nameLength) && Utf8.isValid(value, valueLength)) {
                out.name(name, nameLength).text(value, valueLength);
            } else {
                binaryCount[0]++;
            }
        });
        out.endObject();
        if (binaryCount[0] == 0) {
            return;
        }
        out.name(out.isBinary() ? "headers_bytes" : "headers_base64").beginArray();
        QueueMessageBlock.visitHeaders(message, (name, nameLength, value, valueLength) -> {
            if (!Utf8.isValid(name, nameLength) || !Utf8.isValid(value, valueLength)) {
                out.beginArray()
                        .bytes(name, nameLength)
                        .bytes(value, valueLength)
                        .endArray();
            }
        });
        out.endArray();
    }

    static QueueMessageState parseState(String text) {
        for (QueueMessageState state : QueueMessageState.values()) {
            if (state(state).equals(text)) {
                return state;
            }
        }
        throw JsonObjectReader.invalid("'state' must be ready, delayed, waiting, leased or dead");
    }

    private static String state(QueueMessageState state) {
        return switch (state) {
            case READY -> "ready";
            case DELAYED -> "delayed";
            case WAITING -> "waiting";
            case LEASED -> "leased";
            case DEAD -> "dead";
        };
    }

    /** Writes a text, or {@code name_base64} if it is not UTF-8; nothing if it is empty. */
    private static void writeText(ResultEncoder out, String name, long address, int length) {
        if (length > 0) {
            ValueJsonCodec.writeNamed(out, name, address, length);
        }
    }
}
