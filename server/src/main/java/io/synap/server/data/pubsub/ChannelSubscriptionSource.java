package io.synap.server.data.pubsub;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriberSession;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.UnsubscribeHandlers;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Opens and ends pub/sub subscriptions for the JSON and protobuf APIs. A topic is a channel name or a wildcard pattern.
 * Confined to one event loop.
 */
final class ChannelSubscriptionSource {

    private static final int NAME_CHARS_MAX = 256;

    private final PubSubService pubSub;
    private final SlowSubscriberLimits limits;
    private final int topicsMax;
    private final RandomGenerator random;
    private final NativeByteString scratch = new NativeByteString();
    /** The subscriptions of connections that can have several of them. */
    private final IdentityHashMap<SubscriberSession, List<ChannelSubscription>> subscriptionsBySession =
            new IdentityHashMap<>();

    private final IdentityHashMap<ChannelSubscription, SubscriberSession> sessionBySubscription =
            new IdentityHashMap<>();
    /** The event of the last message sent, cached so that all subscribers share its encoding. */
    private @Nullable ChannelMessageEvent lastEvent;

    private @Nullable ChannelMessageEvent lastCompatibleEvent;
    /** The total bytes buffered by all subscriptions of this event loop. */
    private long bufferedBytes;

    /** @param topicsMax maximum number of topics of a subscription */
    ChannelSubscriptionSource(
            PubSubService pubSub, SlowSubscriberLimits limits, int topicsMax, RandomGenerator random) {
        this.pubSub = pubSub;
        this.limits = limits;
        this.topicsMax = topicsMax;
        this.random = random;
    }

    void register(CommandRegistry registry) {
        registry.add(PubSubDescriptors.SUBSCRIBE, this::subscribe)
                .add(PubSubDescriptors.UNSUBSCRIBE, this::unsubscribe);
    }

    PubSubService pubSub() {
        return pubSub;
    }

    SlowSubscriberLimits limits() {
        return limits;
    }

    SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        return open(call, sink, null);
    }

    private void subscribe(CommandCall call) {
        if (!call.supportsPush()) {
            subscribeConnectionless(call);
            return;
        }
        SubscriberSession session = call.subscriberSession();
        session.subscribe(call, (subscribeCall, sink) -> open(subscribeCall, sink, session));
    }

    /** Registers a subscriber without a connection, which receives no messages. */
    private void subscribeConnectionless(CommandCall call) {
        List<String> topics = allowedTopics(call);
        String name = call.arguments().textOrNull(PubSubDescriptors.SUBSCRIBER_ID);
        if (name != null && (name.isEmpty() || name.length() > NAME_CHARS_MAX)) {
            throw JsonObjectReader.invalid("'subscriber_id' must have 1 to " + NAME_CHARS_MAX + " characters");
        }
        String id = name == null ? Long.toHexString(random.nextLong()) : name;
        int count = pubSub.connectionlessSubscribers().subscribe(call.identity(), id, topics);
        ResultEncoder out = call.out().beginObject().name("subscriber_id").text(id);
        out.name("topics").any(topics);
        out.name("subscription_count").number(count).endObject();
    }

    private SubscriptionHandle open(CommandCall call, SubscriptionSink sink, @Nullable SubscriberSession session) {
        ChannelSubscription subscription = new ChannelSubscription(this, options(call), sink, call.renewableIdentity());
        subscription.subscribe();
        if (session != null) {
            subscriptionsBySession
                    .computeIfAbsent(session, key -> new ArrayList<>(1))
                    .add(subscription);
            sessionBySubscription.put(subscription, session);
        }
        return subscription;
    }

    private ChannelSubscription.Options options(CommandCall call) {
        RequestParameters arguments = call.arguments();
        List<String> topics = allowedTopics(call);
        String group = arguments.textOrNull(PubSubDescriptors.GROUP);
        if (group != null && group.length() > NAME_CHARS_MAX) {
            throw JsonObjectReader.invalid("'group' must have at most " + NAME_CHARS_MAX + " characters");
        }
        if (group != null && !group.isEmpty()) {
            call.authorize(client -> requireQueueGroupPermission(client, topics));
        }
        long buffer = arguments.integer(PubSubDescriptors.BUFFER, limits.messagesMax());
        if (!PubSubDescriptors.BUFFER.isInRange(buffer) || buffer > limits.messagesMax()) {
            throw JsonObjectReader.invalid(
                    "'buffer' must be from 1 to " + limits.messagesMax() + " (pubsub.buffer_messages_max)");
        }
        // ApiDialect.SHORT is the hivellm/synap-compatible API.
        return new ChannelSubscription.Options(
                Long.toHexString(random.nextLong()),
                topics,
                group == null ? "" : group,
                (int) buffer,
                dropsOldest(arguments.textOrNull(PubSubDescriptors.POLICY)),
                call.dialect() == ApiDialect.SHORT);
    }

    /** A member of a queue group takes messages from the others, so the permission to watch is not enough. */
    private static void requireQueueGroupPermission(ClientIdentity client, List<String> topics) {
        for (String topic : topics) {
            client.permissions()
                    .unguarded()
                    .requirePattern(PermissionDomain.PUBSUB, Permission.READ, topic.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Returns the requested channels and patterns, after checking that the client may subscribe to them. */
    private List<String> allowedTopics(CommandCall call) {
        List<String> topics = topics(call.arguments());
        call.authorizer().authorizeSubscribe(call, topics);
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
        if (!call.supportsPush()) {
            List<String> topics = call.payload().has(PubSubDescriptors.TOPICS) ? topics(call.payload()) : null;
            int ended = pubSub.connectionlessSubscribers()
                    .unsubscribe(call.identity(), call.payload().text(PubSubDescriptors.SUBSCRIBER_ID), topics);
            call.out().beginObject().name("unsubscribed").number(ended).endObject();
            return;
        }
        SubscriberSession session = call.subscriberSession();
        if (call.payload().has(CommonCommandFields.SUBSCRIPTION)) {
            UnsubscribeHandlers.close(call);
            return;
        }
        String id = call.payload().textOrNull(PubSubDescriptors.SUBSCRIBER_ID);
        List<String> topics =
                call.payload().list(call.payload().has(PubSubDescriptors.TOPICS) ? "topics" : "channels", topicsMax);
        int ended = 0;
        // Iterate over a copy, because a slow consumer removes itself from the list.
        for (ChannelSubscription subscription : List.copyOf(subscriptionsBySession.getOrDefault(session, List.of()))) {
            if (id == null || id.equals(subscription.id())) {
                ended += subscription.removeTopics(topics);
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

    void onClosed(ChannelSubscription subscription) {
        SubscriberSession session = sessionBySubscription.remove(subscription);
        if (session != null) {
            subscriptionsBySession.computeIfPresent(session, (key, subscriptions) -> {
                subscriptions.remove(subscription);
                return subscriptions.isEmpty() ? null : subscriptions;
            });
        }
    }

    /**
     * Returns the shared event for a message.
     *
     * @param compatibleApi whether the client uses the hivellm/synap-compatible API
     */
    ChannelMessageEvent event(PubSubMessage message, boolean compatibleApi) {
        ChannelMessageEvent cached = compatibleApi ? lastCompatibleEvent : lastEvent;
        if (cached != null && cached.message() == message) {
            return cached;
        }
        ChannelMessageEvent created = new ChannelMessageEvent(message, compatibleApi, scratch);
        if (compatibleApi) {
            lastCompatibleEvent = created;
        } else {
            lastEvent = created;
        }
        return created;
    }

    void addBufferedBytes(long bytes) {
        bufferedBytes += bytes;
    }

    /** Whether the subscriptions of this event loop together buffer more bytes than allowed. */
    boolean isFull() {
        return bufferedBytes > SlowSubscriberLimits.LOOP_BYTES_MAX;
    }
}
