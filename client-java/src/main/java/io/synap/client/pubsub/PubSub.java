package io.synap.client.pubsub;

import io.synap.client.codec.Codec;
import io.synap.client.live.LivePublisher;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * Pub/sub channels: a message is delivered to all current subscribers and is not stored. Immutable and thread-safe.
 *
 * <p>Patterns: in {@code a.*.c} the star matches exactly one level; {@code a.>} matches one or more levels, {@code a.#}
 * any number.
 *
 * {@snippet :
 * var listening = Live.forEach(client.pubsub().subscribe("orders.>"), item -> {
 *     if (item instanceof PubSubItem.Message<String> message) {
 *         System.out.println(message.channel() + ": " + message.payload());
 *     }
 * });
 * client.pubsub().publish("orders.eu.created", "{\"order\":7}");
 * listening.close();
 * }
 */
public final class PubSub<T> {
    // A retry could publish the message twice.
    private static final Command PUBLISH = Command.once("pubsub.publish");
    private static final Command SUBSCRIBE = Command.repeatable("pubsub.subscribe");
    private static final Command STATS = Command.repeatable("pubsub.stats");
    private static final Command CHANNELS = Command.repeatable("pubsub.topics");
    private static final Command INFO = Command.repeatable("pubsub.info");

    private final Caller caller;
    private final Executor executor;
    private final Codec<T> codec;

    /** @param executor runs subscribers */
    public PubSub(Caller caller, Executor executor, Codec<T> codec) {
        this.caller = caller;
        this.executor = executor;
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /** The blocking version. */
    public BlockingPubSub<T> blocking() {
        caller.ensureNoTransaction("a blocking call");
        return new BlockingPubSub<>(this);
    }

    public CompletionStage<Delivered> publish(String channel, T payload) {
        return publish(channel, payload, Map.of());
    }

    /**
     * @param metadata texts that are delivered with the message
     */
    public CompletionStage<Delivered> publish(String channel, T payload, Map<String, String> metadata) {
        Arguments arguments = Arguments.none()
                .text("topic", requireNonEmpty("channel", channel))
                .bytes("payload", codec.encode(Objects.requireNonNull(payload, "payload")));
        if (!metadata.isEmpty()) {
            arguments.textMap("metadata", metadata);
        }
        return caller.call(PUBLISH, arguments, response -> {
            Value result = response.tree();
            return new Delivered(
                    channel,
                    result.get("message_id").text(),
                    result.get("subscribers_matched").integer());
        });
    }

    /** Subscribes to channels and patterns. */
    public Flow.Publisher<PubSubItem<T>> subscribe(String... channels) {
        return subscribe(List.of(channels), SubscribeOptions.usual());
    }

    /**
     * Subscribes to channels and patterns. Each subscriber has a separate subscription at the server. A message that
     * matches several of its patterns is delivered once.
     */
    public Flow.Publisher<PubSubItem<T>> subscribe(Collection<String> channels, SubscribeOptions options) {
        if (channels.isEmpty()) {
            throw new IllegalArgumentException("no channels");
        }
        channels.forEach(each -> requireNonEmpty("channel", each));
        Arguments arguments = options.addTo(Arguments.none().texts("channels", channels));
        return new LivePublisher<>(
                () -> new PubSubEventDecoder<T>(codec),
                caller.transport(),
                executor,
                SUBSCRIBE,
                arguments,
                options.buffer(),
                Optional.empty());
    }

    public CompletionStage<PubSubStats> stats() {
        return caller.call(STATS, Arguments.none(), payload -> PubSubStats.read(payload.tree()));
    }

    /** The names of channels with subscribers, up to the server's limit for one answer. Patterns are not included. */
    public CompletionStage<List<String>> channels() {
        return channels(Arguments.none());
    }

    /** The channels whose names match a pattern. */
    public CompletionStage<List<String>> channels(String glob) {
        return channels(Arguments.none().text("match", requireNonEmpty("glob", glob)));
    }

    private CompletionStage<List<String>> channels(Arguments arguments) {
        return caller.call(
                CHANNELS,
                arguments,
                payload -> payload.tree().get("topics").elements().stream()
                        .map(Value::text)
                        .toList());
    }

    /** The number of subscribers that named this channel; patterns are not counted. */
    public CompletionStage<Long> subscribers(String channel) {
        return caller.call(
                INFO,
                Arguments.none().text("topic", requireNonEmpty("channel", channel)),
                payload -> payload.get("subscriber_count").tree().integer());
    }

    private static String requireNonEmpty(String name, String text) {
        Objects.requireNonNull(text, name);
        if (text.isEmpty()) {
            throw new IllegalArgumentException(name + " must not be empty");
        }
        return text;
    }
}
