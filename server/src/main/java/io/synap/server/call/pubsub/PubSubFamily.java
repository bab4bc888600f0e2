package io.synap.server.call.pubsub;

import io.synap.server.call.CallLimits;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.LivePath;
import io.synap.server.pubsub.PubSub;
import java.util.List;
import java.util.random.RandomGenerator;

/** Registers the handlers for channels. Confined to one event loop. */
public final class PubSubFamily {

    private final ChannelCalls calls;
    private final ChannelSource source;

    /** Adds the commands to the registry. */
    public PubSubFamily(
            PubSub hub, ChannelLimits bounds, CallLimits limits, RandomGenerator random, CommandRegistry registry) {
        calls = new ChannelCalls(hub, limits);
        source = new ChannelSource(hub, bounds, limits.batchMax(), random);
        calls.register(registry);
        source.register(registry);
    }

    /** As {@code pubsub.topics}, with the number of subscriptions to each channel. */
    public void list(CommandCall call) {
        calls.list(call);
    }

    /** The paths that open a subscription without a command. */
    public List<LivePath> livePaths() {
        String about = "Messages of channels and of patterns such as a.* or a.>, as they are published.";
        LivePath socket =
                LivePath.webSocket("pubsub.subscribe", "/ws/pubsub", ChannelSource.SHAPE, about, source::open);
        return List.of(
                LivePath.events("pubsub.subscribe", "/api/v1/pubsub/live", ChannelSource.SHAPE, about, source::open),
                socket,
                socket.published("/pubsub/ws", ChannelSource.SHAPE));
    }
}
