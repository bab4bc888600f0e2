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
            PubSubService hub,
            SlowSubscriberLimits bounds,
            CommandLimits limits,
            RandomGenerator random,
            CommandRegistry registry) {
        PubSubHandlers calls = new PubSubHandlers(hub, limits);
        source = new ChannelSubscriptionSource(hub, bounds, limits.batchMax(), random);
        calls.register(registry);
        source.register(registry);
    }

    /** The paths that open a subscription without a command. */
    public List<SubscriptionRoute> livePaths() {
        String about = "Messages of channels and of patterns such as a.* or a.>, as they are published.";
        SubscriptionRoute socket = SubscriptionRoute.webSocket(
                PubSubDescriptors.SUBSCRIBE, "/ws/pubsub", PubSubDescriptors.CHANNEL_QUERY, about, source::open);
        return List.of(
                SubscriptionRoute.events(
                        PubSubDescriptors.SUBSCRIBE,
                        "/api/v1/pubsub/live",
                        PubSubDescriptors.CHANNEL_QUERY,
                        about,
                        source::open),
                socket,
                socket.published("/pubsub/ws", PubSubDescriptors.CHANNEL_QUERY));
    }
}
