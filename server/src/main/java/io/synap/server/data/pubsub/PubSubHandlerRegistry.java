package io.synap.server.data.pubsub;

import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionRoute;
import java.util.List;
import java.util.random.RandomGenerator;

/** Registers the handlers for channels. Confined to one event loop. */
public final class PubSubHandlerRegistry {

    private final ChannelSubscriptionSource source;

    /** Adds the commands to the registry. */
    public PubSubHandlerRegistry(
            PubSubService pubSub,
            SlowSubscriberLimits subscriberLimits,
            CommandLimits limits,
            RandomGenerator random,
            CommandRegistry registry) {
        PubSubHandlers handlers = new PubSubHandlers(pubSub, limits);
        source = new ChannelSubscriptionSource(pubSub, subscriberLimits, limits.batchMax(), random);
        handlers.register(registry);
        source.register(registry);
    }

    /** Returns the SSE and WebSocket routes that subscribe on connect, without a command. */
    public List<SubscriptionRoute> subscriptionRoutes() {
        String description = "Messages of channels and of patterns such as a.* or a.>, as they are published.";
        SubscriptionRoute socket = SubscriptionRoute.webSocket(
                PubSubDescriptors.SUBSCRIBE, "/ws/pubsub", PubSubDescriptors.CHANNEL_QUERY, description, source::open);
        return List.of(
                SubscriptionRoute.events(
                        PubSubDescriptors.SUBSCRIBE,
                        "/api/v1/pubsub/live",
                        PubSubDescriptors.CHANNEL_QUERY,
                        description,
                        source::open),
                socket,
                socket.compatibleAlias("/pubsub/ws", PubSubDescriptors.CHANNEL_QUERY));
    }
}
