package io.synap.server.lifecycle;

import io.netty.channel.EventLoop;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.notify.KeyspaceNotificationPublisher;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.data.pubsub.PubSubDispatcher;
import io.synap.server.data.pubsub.PubSubService;
import io.vertx.core.Vertx;

/** Publishes keyspace notifications on one event loop, and counts them. Thread-safe. */
record KeyspaceNotificationWiring(PubSubService pubSub, PubSubDispatcher dispatcher)
        implements KeyspaceNotificationPublisher.Publisher {
    /** Starts to publish the events that the settings select. */
    static void start(DataNode node, PubSubService pubSub, Vertx vertx, MetricSourceRegistry telemetry) {
        EventLoop eventLoop = VertxInternals.eventLoop(vertx.getOrCreateContext());
        KeyspaceNotificationWiring publisher = new KeyspaceNotificationWiring(pubSub, pubSub.dispatcher(eventLoop));
        KeyspaceNotificationPublisher notifier =
                new KeyspaceNotificationPublisher(node.notifications(), eventLoop, node::committedPosition, publisher);
        node.onCommitted(position -> notifier.wake());
        telemetry.add(families -> {
            families.counter(
                    "keyspace_notifications_total",
                    "Keyspace notifications that were published.",
                    points -> points.add(notifier.published()));
            families.counter(
                    "keyspace_notifications_dropped_total",
                    "Keyspace notifications that were dropped because too many waited.",
                    points -> points.add(node.notifications().dropped()));
        });
    }

    @Override
    public boolean hasSubscribers() {
        return !pubSub.isEmpty();
    }

    @Override
    public void publish(byte[] channel, byte[] payload, PermissionDomain domain, byte[] name, boolean miss) {
        if (dispatcher.hasSubscribers(channel)) {
            var _ = dispatcher.publish(pubSub.createServerNotification(channel, payload, domain, name, miss));
        }
    }
}
