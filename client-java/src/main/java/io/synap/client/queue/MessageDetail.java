package io.synap.client.queue;

import io.synap.client.codec.Codec;
import io.synap.client.codec.Decoding;
import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.List;

/** A message of a queue with its payload and its history. Immutable. */
public record MessageDetail<T>(StoredMessage message, T payload, List<Event> history) {
    public MessageDetail {
        history = List.copyOf(history);
    }

    /**
     * An event in the message's history.
     *
     * @param what for example {@code nacked} or {@code lease_expired}
     * @param delivery the number of the delivery
     */
    public record Event(String what, Instant at, int delivery) {}

    static <T> MessageDetail<T> of(Value response, Codec<T> codec) {
        StoredMessage message = StoredMessage.of(response);
        return new MessageDetail<>(
                message,
                Decoding.decode(codec, response.get("payload").bytes(), () -> "message " + message.messageId()),
                response.get("history").elements().stream()
                        .map(each -> new Event(each.get("event").text(), StoredMessage.time(each, "at_ms"), (int)
                                each.get("delivery").integer()))
                        .toList());
    }
}
