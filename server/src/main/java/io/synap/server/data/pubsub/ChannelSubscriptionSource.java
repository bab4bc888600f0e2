package io.synap.server.data.pubsub;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriberSession;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.UnsubscribeHandlers;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Opens and ends subscriptions to channels. Confined to one event loop. */
final class ChannelSubscriptionSource {

    private static final int NAME_CHARS_MAX = 256;

    private final PubSubService hub;
    private final SlowSubscriberLimits limits;
    private final int topicsMax;
    private final RandomGenerator random;
    private final NativeByteString scratch = new NativeByteString();
    /** The subscriptions of connections that can have several of them. */
    private final IdentityHashMap<SubscriberSession, List<ChannelSubscription>> sessions = new IdentityHashMap<>();

    private final IdentityHashMap<ChannelSubscription, SubscriberSession> bySubscription = new IdentityHashMap<>();
    /** The message that was sent last, so that all subscribers share its encoding. */
    private @Nullable ChannelMessageEvent last;

    private @Nullable ChannelMessageEvent lastPublished;
    /** Bytes that wait for all subscriptions of this event loop. */
    private long waitingBytes;

    /** @param topicsMax maximum number of topics of a subscription */
    ChannelSubscriptionSource(PubSubService hub, SlowSubscriberLimits limits, int topicsMax, RandomGenerator random) {
        this.hub = hub;
        this.limits = limits;
        this.topicsMax = topicsMax;
        this.random = random;
    }

    void register(CommandRegistry registry) {
        registry.add(PubSubDescriptors.SUBSCRIBE, this::subscribe)
                .add(PubSubDescriptors.UNSUBSCRIBE, this::unsubscribe);
    }

    PubSubService hub() {
        return hub;
    }

    SlowSubscriberLimits limits() {
        return limits;
    }

    SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        return open(call, sink, null);
    }

    private void subscribe(CommandCall call) {
        if (!call.isLive()) {
            register(call);
            return;
        }
        SubscriberSession session = call.live();
        session.subscribe(call, (same, sink) -> open(same, sink, session));
    }

    /** Registers a subscriber without a connection, which receives no messages. */
    private void register(CommandCall call) {
        List<String> topics = allowedTopics(call);
        String name = call.arguments().textOrNull(PubSubDescriptors.SUBSCRIBER_ID);
        if (name != null && (name.isEmpty() || name.length() > NAME_CHARS_MAX)) {
            throw JsonObjectReader.invalid("'subscriber_id' has from 1 to " + NAME_CHARS_MAX + " characters");
        }
        String id = name == null ? Long.toHexString(random.nextLong()) : name;
        int count = hub.registered().subscribe(call.identity(), id, topics);
        ResultEncoder out = call.out().beginObject().name("subscriber_id").text(id);
        out.name("topics").any(topics);
        out.name("subscription_count").number(count).endObject();
    }

    private SubscriptionHandle open(CommandCall call, SubscriptionSink sink, @Nullable SubscriberSession session) {
        ChannelSubscription subscription = new ChannelSubscription(this, options(call), sink, call.identity());
        subscription.subscribe();
        if (session != null) {
            sessions.computeIfAbsent(session, same -> new ArrayList<>(1)).add(subscription);
            bySubscription.put(subscription, session);
        }
        return subscription;
    }

    private ChannelSubscription.Options options(CommandCall call) {
        RequestParameters arguments = call.arguments();
        List<String> topics = allowedTopics(call);
        String group = arguments.textOrNull(PubSubDescriptors.GROUP);
        if (group != null && group.length() > NAME_CHARS_MAX) {
            throw JsonObjectReader.invalid("'group' has at most " + NAME_CHARS_MAX + " characters");
        }
        long buffer = arguments.integer(PubSubDescriptors.BUFFER, limits.messagesMax());
        if (!PubSubDescriptors.BUFFER.allows(buffer) || buffer > limits.messagesMax()) {
            throw JsonObjectReader.invalid(
                    "'buffer' must be from 1 to " + limits.messagesMax() + " (pubsub.buffer_messages_max)");
        }
        return new ChannelSubscription.Options(
                Long.toHexString(random.nextLong()),
                topics,
                group == null ? "" : group,
                (int) buffer,
                dropsOldest(arguments.textOrNull(PubSubDescriptors.POLICY)),
                call.dialect() == ApiDialect.SHORT);
    }

    /** The channels and patterns to subscribe to. */
    private List<String> allowedTopics(CommandCall call) {
        List<String> topics = topics(call.arguments());
        call.authorizer().listen(call, topics);
        return topics;
    }

    private List<String> topics(RequestParameters arguments) {
        List<String> topics =
                arguments.list(arguments.has(PubSubDescriptors.TOPICS) ? "topics" : "channels", topicsMax);
        if (topics.isEmpty() || topics.contains("")) {
            throw JsonObjectReader.invalid("'channels' must name at least one, and none of them may be empty");
        }
        return topics;
    }

    private boolean dropsOldest(@Nullable String policy) {
        return switch (policy) {
            case null -> limits.dropOldest();
            case "disconnect" -> false;
            case "drop-oldest" -> true;
            default -> throw JsonObjectReader.invalid("'policy' must be disconnect or drop-oldest");
        };
    }

    /** Ends a subscription by its name, or removes topics from all subscriptions of the connection. */
    private void unsubscribe(CommandCall call) {
        if (!call.isLive()) {
            List<String> topics = call.payload().has(PubSubDescriptors.TOPICS) ? topics(call.payload()) : null;
            int ended = hub.registered()
                    .unsubscribe(call.identity(), call.payload().text(PubSubDescriptors.SUBSCRIBER_ID), topics);
            call.out().beginObject().name("unsubscribed").number(ended).endObject();
            return;
        }
        SubscriberSession session = call.live();
        if (call.payload().has(CommonCommandFields.SUBSCRIPTION)) {
            UnsubscribeHandlers.close(call);
            return;
        }
        String id = call.payload().textOrNull(PubSubDescriptors.SUBSCRIBER_ID);
        List<String> topics =
                call.payload().list(call.payload().has(PubSubDescriptors.TOPICS) ? "topics" : "channels", topicsMax);
        int ended = 0;
        for (ChannelSubscription each : sessions.getOrDefault(session, List.of())) {
            if (id == null || id.equals(each.id())) {
                ended += each.drop(topics);
            }
        }
        call.out()
                .beginObject()
                .name("success")
                .flag(ended > 0)
                .name("unsubscribed")
                .number(ended)
                .endObject();
    }

    void closed(ChannelSubscription subscription) {
        SubscriberSession session = bySubscription.remove(subscription);
        if (session != null) {
            sessions.computeIfPresent(session, (same, all) -> {
                all.remove(subscription);
                return all.isEmpty() ? null : all;
            });
        }
    }

    /**
     * Returns the event for a message.
     *
     * @param published whether the client uses the hivellm/synap-compatible API
     */
    ChannelMessageEvent event(PubSubMessage message, boolean published) {
        ChannelMessageEvent known = published ? lastPublished : last;
        if (known != null && known.message() == message) {
            return known;
        }
        ChannelMessageEvent made = new ChannelMessageEvent(message, published, scratch);
        if (published) {
            lastPublished = made;
        } else {
            last = made;
        }
        return made;
    }

    void account(long bytes) {
        waitingBytes += bytes;
    }

    /** Whether more bytes wait on this event loop than allowed. */
    boolean isFull() {
        return waitingBytes > SlowSubscriberLimits.LOOP_BYTES_MAX;
    }
}
