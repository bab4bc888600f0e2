package io.synap.server.call.pubsub;

import io.synap.server.call.Closing;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.Dialect;
import io.synap.server.call.LiveSession;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.Outlet;
import io.synap.server.pubsub.Message;
import io.synap.server.pubsub.PubSub;
import io.synap.server.value.Fields;
import io.synap.server.value.NativeText;
import io.synap.server.value.Parameters;
import io.synap.server.value.ValueOutput;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Opens and ends subscriptions to channels. Confined to one event loop. */
final class ChannelSource {
    /** The query of a subscription's path. */
    static final String SHAPE = "channels?:string topics?:string group?:string policy?:string buffer?:integer";

    private static final int NAME_CHARS_MAX = 256;

    private final PubSub hub;
    private final ChannelLimits limits;
    private final int topicsMax;
    private final RandomGenerator random;
    private final NativeText scratch = new NativeText();
    /** The subscriptions of connections that can have several of them. */
    private final IdentityHashMap<LiveSession, List<ChannelSubscription>> sessions = new IdentityHashMap<>();

    private final IdentityHashMap<ChannelSubscription, LiveSession> bySubscription = new IdentityHashMap<>();
    /** The message that was sent last, so that all subscribers share its encoding. */
    private @Nullable MessageEvent last;

    private @Nullable MessageEvent lastPublished;
    /** Bytes that wait for all subscriptions of this event loop. */
    private long waitingBytes;

    /** @param topicsMax maximum number of topics of a subscription */
    ChannelSource(PubSub hub, ChannelLimits limits, int topicsMax, RandomGenerator random) {
        this.hub = hub;
        this.limits = limits;
        this.topicsMax = topicsMax;
        this.random = random;
    }

    void register(CommandRegistry registry) {
        registry.add("pubsub.subscribe", this::subscribe).add("pubsub.unsubscribe", this::unsubscribe);
    }

    PubSub hub() {
        return hub;
    }

    ChannelLimits limits() {
        return limits;
    }

    LiveSubscription open(CommandCall call, Outlet outlet) {
        return open(call, outlet, null);
    }

    private void subscribe(CommandCall call) {
        if (!call.isLive()) {
            register(call);
            return;
        }
        LiveSession session = call.live();
        session.subscribe(call, (same, outlet) -> open(same, outlet, session));
    }

    /** Registers a subscriber without a connection, which receives no messages. */
    private void register(CommandCall call) {
        List<String> topics = allowedTopics(call);
        String name = call.arguments().textOrNull("subscriber_id");
        if (name != null && (name.isEmpty() || name.length() > NAME_CHARS_MAX)) {
            throw Fields.invalid("'subscriber_id' has from 1 to " + NAME_CHARS_MAX + " characters");
        }
        String id = name == null ? Long.toHexString(random.nextLong()) : name;
        int count = hub.registered().subscribe(call.identity(), id, topics);
        ValueOutput out = call.out().beginObject().name("subscriber_id").text(id);
        out.name("topics").any(topics);
        out.name("subscription_count").number(count).endObject();
    }

    private LiveSubscription open(CommandCall call, Outlet outlet, @Nullable LiveSession session) {
        ChannelSubscription subscription = new ChannelSubscription(this, options(call), outlet, call.identity());
        subscription.subscribe();
        if (session != null) {
            sessions.computeIfAbsent(session, same -> new ArrayList<>(1)).add(subscription);
            bySubscription.put(subscription, session);
        }
        return subscription;
    }

    private ChannelSubscription.Options options(CommandCall call) {
        Parameters arguments = call.arguments();
        List<String> topics = allowedTopics(call);
        String group = arguments.textOrNull("group");
        if (group != null && group.length() > NAME_CHARS_MAX) {
            throw Fields.invalid("'group' has at most " + NAME_CHARS_MAX + " characters");
        }
        long buffer = arguments.has("buffer") ? arguments.integer("buffer") : limits.messagesMax();
        if (buffer < 1 || buffer > limits.messagesMax()) {
            throw Fields.invalid(
                    "'buffer' must be from 1 to " + limits.messagesMax() + " (pubsub.buffer_messages_max)");
        }
        return new ChannelSubscription.Options(
                Long.toHexString(random.nextLong()),
                topics,
                group == null ? "" : group,
                (int) buffer,
                dropsOldest(arguments.textOrNull("policy")),
                call.dialect() == Dialect.SHORT);
    }

    /** The channels and patterns to subscribe to. */
    private List<String> allowedTopics(CommandCall call) {
        List<String> topics = topics(call.arguments());
        call.door().listen(call, topics);
        return topics;
    }

    private List<String> topics(Parameters arguments) {
        List<String> topics = arguments.list(arguments.has("topics") ? "topics" : "channels", topicsMax);
        if (topics.isEmpty() || topics.contains("")) {
            throw Fields.invalid("'channels' must name at least one, and none of them may be empty");
        }
        return topics;
    }

    private boolean dropsOldest(@Nullable String policy) {
        return switch (policy) {
            case null -> limits.dropOldest();
            case "disconnect" -> false;
            case "drop-oldest" -> true;
            default -> throw Fields.invalid("'policy' must be disconnect or drop-oldest");
        };
    }

    /** Ends a subscription by its name, or removes topics from all subscriptions of the connection. */
    private void unsubscribe(CommandCall call) {
        if (!call.isLive()) {
            List<String> topics = call.payload().has("topics") ? topics(call.payload()) : null;
            int ended =
                    hub.registered().unsubscribe(call.identity(), call.payload().text("subscriber_id"), topics);
            call.out().beginObject().name("unsubscribed").number(ended).endObject();
            return;
        }
        LiveSession session = call.live();
        if (call.payload().has("subscription")) {
            Closing.close(call);
            return;
        }
        String id = call.payload().textOrNull("subscriber_id");
        List<String> topics = call.payload().list(call.payload().has("topics") ? "topics" : "channels", topicsMax);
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
        LiveSession session = bySubscription.remove(subscription);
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
    MessageEvent event(Message message, boolean published) {
        MessageEvent known = published ? lastPublished : last;
        if (known != null && known.message() == message) {
            return known;
        }
        MessageEvent made = new MessageEvent(message, published, scratch);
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
        return waitingBytes > ChannelLimits.LOOP_BYTES_MAX;
    }
}
