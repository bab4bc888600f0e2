package io.synap.server.lifecycle;

import io.synap.server.config.PubSubConfig;
import io.synap.server.config.SlowConsumer;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.ChannelCounters;
import io.synap.server.core.metrics.PubSubGauges;
import io.synap.server.core.metrics.Telemetry;
import io.synap.server.data.pubsub.MessageDropReason;
import io.synap.server.data.pubsub.PubSubLimits;
import io.synap.server.data.pubsub.PubSubMeter;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.SlowSubscriberLimits;
import java.time.Clock;
import java.util.function.ObjIntConsumer;
import java.util.function.ObjLongConsumer;

/** Creates pub/sub with its limits, and provides its metrics. Thread-safe. */
record PubSubWiring(PubSubService hub) implements PubSubGauges {
    /** Creates pub/sub for a server, with its metrics. */
    static PubSubService start(SynapConfig config, Clock clock, Telemetry telemetry) {
        PubSubLimits limits = new PubSubLimits(
                config.pubsub().subscriptionsMax(),
                Math.toIntExact(config.pubsub().channelBytesMax()),
                Math.toIntExact(config.pubsub()
                        .messageBytesMax(config.limits(), Runtime.getRuntime().maxMemory())));
        PubSubService hub = new PubSubService(limits, clock, () -> new Meter(telemetry.newChannelCounters()));
        telemetry.watch(new PubSubWiring(hub));
        return hub;
    }

    /** How much may wait for subscribers over HTTP and WebSockets. */
    static SlowSubscriberLimits channels(PubSubConfig config) {
        return new SlowSubscriberLimits(
                config.bufferMessagesMax(), config.bufferBytesMax(), config.slowConsumer() == SlowConsumer.DROP_OLDEST);
    }

    private record Meter(ChannelCounters counters) implements PubSubMeter {
        @Override
        public int topic(byte[] channel, boolean heard) {
            return counters.counterIndex(channel, heard);
        }

        @Override
        public void published(int topic) {
            counters.published(topic);
        }

        @Override
        public void written(long nanos) {
            counters.written(nanos);
        }
    }

    @Override
    public void operations(Operations operations) {
        operations.add("publish", "success", hub.published());
        operations.add("subscribe", "success", hub.subscribed());
        operations.add("subscribe", "error", hub.refused());
        operations.add("unsubscribe", "success", hub.unsubscribed());
    }

    @Override
    public int subscriptions() {
        return hub.subscriptions();
    }

    @Override
    public void channels(ObjIntConsumer<String> channels) {
        hub.forEachChannel(channels);
    }

    @Override
    public long deliveries() {
        return hub.deliveries();
    }

    @Override
    public void dropped(ObjLongConsumer<String> reasons) {
        for (MessageDropReason reason : MessageDropReason.values()) {
            reasons.accept(reason.label(), hub.dropped(reason));
        }
    }

    @Override
    public long slowConsumers() {
        return hub.slowConsumers();
    }
}
