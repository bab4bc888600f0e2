package io.synap.client.queue;

import io.synap.client.wire.Value;
import java.util.List;
import java.util.Optional;

/**
 * A page of messages, oldest first. Immutable.
 *
 * @param cursor where the next page starts; empty for the last page
 */
public record MessagePage(List<StoredMessage> messages, Optional<String> cursor) {
    public MessagePage {
        messages = List.copyOf(messages);
    }

    static MessagePage of(Value response) {
        return new MessagePage(
                response.get("data").elements().stream().map(StoredMessage::of).toList(),
                response.get("metadata").get("cursor").textIfAny());
    }
}
