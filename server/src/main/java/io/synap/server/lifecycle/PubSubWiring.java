package io.synap.server.lifecycle;

import io.synap.server.config.PubSubConfig;
import io.synap.server.config.SlowConsumer;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.pubsub.PubSubLimits;
import io.synap.server.data.pubsub.PubSubRelay;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.SlowSubscriberLimits;

/** Creates the pub/sub service with its limits. Stateless. */
final class PubSubWiring {
    private PubSubWiring() {}

    /** Creates pub/sub for a server, with its metrics. */
    static PubSubService start(SynapConfig config, DataNode node, MetricSourceRegistry telemetry) {
        PubSubLimits limits = new PubSubLimits(
                config.pubsub().subscriptionsMax(),
                Math.toIntExact(config.pubsub().channelBytesMax()),
                Math.toIntExact(config.pubsub()
                        .messageBytesMax(config.limits(), Runtime.getRuntime().maxMemory())));
        PubSubService pubSub =
                new PubSubService(limits, node.wallClock(), config.metrics().namesMax());
        telemetry.add(pubSub.metrics());
        if (node.leaderTracker() != null) {
            PubSubRelay.install(pubSub, node);
        }
        return pubSub;
    }

    /** The backlog limits of HTTP and WebSocket subscribers. */
    static SlowSubscriberLimits subscriberLimits(PubSubConfig config) {
        return new SlowSubscriberLimits(
                config.bufferMessagesMax(), config.bufferBytesMax(), config.slowConsumer() == SlowConsumer.DROP_OLDEST);
    }
}
