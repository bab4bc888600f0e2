package io.synap.client.pubsub;

import io.synap.client.codec.Codec;
import io.synap.client.codec.Decoding;
import io.synap.client.live.ItemReader;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Converts events of a subscription to pub/sub items. Confined to its feed. */
final class PubSubEventDecoder<T> implements ItemReader<PubSubItem<T>> {
    private final Codec<T> codec;
    private boolean opened;

    PubSubEventDecoder(Codec<T> codec) {
        this.codec = codec;
    }

    @Override
    public Optional<PubSubItem<T>> item(WireEvent event) {
        return switch (event.type()) {
            case "message" -> Optional.of(message(event));
            case "gap" -> {
                // A count of 0 means a failover, where the number of lost messages is unknown.
                long dropped = event.get("dropped").integer();
                yield Optional.of(dropped == 0 ? new PubSubItem.Reconnected<>() : new PubSubItem.Gap<>(dropped));
            }
            default -> Optional.empty();
        };
    }

    private PubSubItem<T> message(WireEvent event) {
        Map<String, String> metadata = new LinkedHashMap<>();
        event.get("metadata").members().forEach((name, value) -> metadata.put(name, value.text()));
        String channel = event.get("topic").text();
        String id = event.get("message_id").text();
        return new PubSubItem.Message<>(
                channel,
                id,
                Decoding.decode(codec, event.get("payload").bytes(), () -> "message " + id + " of " + channel),
                Map.copyOf(metadata),
                Instant.ofEpochMilli(event.get("timestamp").integer()));
    }

    @Override
    public Optional<PubSubItem<T>> opened(Value description) {
        boolean isReopened = opened;
        opened = true;
        return isReopened ? Optional.of(new PubSubItem.Reconnected<>()) : Optional.empty();
    }
}
