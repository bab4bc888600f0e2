package io.synap.client.pubsub;

import io.synap.client.live.LivePublisher;
import io.synap.client.wire.Arguments;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Options of a subscription. Immutable. The server's defaults apply to options that are not set.
 *
 * @param group among all subscribers of the same pattern and group, one receives each message
 * @param policy what happens if the subscriber is too slow
 * @param serverBuffer the maximum number of messages buffered at the server
 * @param buffer the maximum number of messages buffered in this process
 */
public record SubscribeOptions(Optional<String> group, Optional<Policy> policy, OptionalInt serverBuffer, int buffer) {
    private static final SubscribeOptions DEFAULTS =
            new SubscribeOptions(Optional.empty(), Optional.empty(), OptionalInt.empty(), LivePublisher.BUFFER_EVENTS);

    /** The overflow policy of the server's buffer for a slow subscriber. */
    public enum Policy {
        /** The subscription fails with SLOW_CONSUMER. */
        DISCONNECT("disconnect"),
        /** The oldest messages are dropped, and a {@link PubSubItem.Gap} takes their place. */
        DROP_OLDEST("drop-oldest");

        private final String text;

        Policy(String text) {
            this.text = text;
        }
    }

    public SubscribeOptions {
        if (buffer < 1) {
            throw new IllegalArgumentException("buffer must be positive, not " + buffer);
        }
    }

    public static SubscribeOptions usual() {
        return DEFAULTS;
    }

    public SubscribeOptions group(String name) {
        Objects.requireNonNull(name, "name");
        return new SubscribeOptions(Optional.of(name), policy, serverBuffer, buffer);
    }

    public SubscribeOptions policy(Policy overflowPolicy) {
        return new SubscribeOptions(group, Optional.of(overflowPolicy), serverBuffer, buffer);
    }

    public SubscribeOptions serverBuffer(int messages) {
        if (messages < 1) {
            throw new IllegalArgumentException("messages must be positive, not " + messages);
        }
        return new SubscribeOptions(group, policy, OptionalInt.of(messages), buffer);
    }

    public SubscribeOptions buffer(int messages) {
        return new SubscribeOptions(group, policy, serverBuffer, messages);
    }

    Arguments addTo(Arguments arguments) {
        group.ifPresent(name -> arguments.text("group", name));
        policy.ifPresent(value -> arguments.text("policy", value.text));
        serverBuffer.ifPresent(messages -> arguments.integer("buffer", messages));
        return arguments;
    }
}
