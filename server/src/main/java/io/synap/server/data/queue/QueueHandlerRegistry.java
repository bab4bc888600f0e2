package io.synap.server.data.queue;

import io.synap.server.control.listing.ScatterGatherListing;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.completion.RedriveStartListener;
import java.util.List;

/** Registers the handlers for queues. Confined to one event loop. */
public final class QueueHandlerRegistry {
    /** Lists queues across all shard groups of a cluster. */
    public static final ScatterGatherListing QUEUES = QueueListWriter.acrossShardGroups();

    /** Maximum number of characters that one payload byte takes in JSON. */
    private static final int CHARS_PER_BYTE = 6;

    /** A batch can reach this multiple of its byte limit; see {@link QueueBatchReceiver}. */
    private static final int OVERSHOOT_FACTOR = 5;

    private final QueueSubscriptionSource source;

    /** Adds the commands to the registry. */
    public QueueHandlerRegistry(
            ShardAccessor access,
            QueueLimits limits,
            CommandLimits commandLimits,
            RedriveStartListener redriveListener,
            CommandRegistry registry) {
        // The payload budget of one receive, chosen so that the JSON reply stays within its limit even with maximum
        // escaping and overshoot.
        long payloadBudgetBytes = Math.max(1, commandLimits.replyBytesMax() / CHARS_PER_BYTE / OVERSHOOT_FACTOR);
        QueueBatchReceiver receiver =
                new QueueBatchReceiver(new QueueService(access, limits), payloadBudgetBytes, limits.messageBytesMax());
        QueueServiceAdapter adapter = new QueueServiceAdapter(receiver);
        QueueMessageJsonWriter json = new QueueMessageJsonWriter(access);
        QueueAdminHandlers adminHandlers = new QueueAdminHandlers(adapter, commandLimits);
        QueuePublishHandlers publishHandlers = new QueuePublishHandlers(adapter, commandLimits);
        QueueReceiveHandlers receiveHandlers = new QueueReceiveHandlers(adapter, commandLimits, json);
        QueueAckHandlers ackHandlers = new QueueAckHandlers(adapter, commandLimits);
        QueueDeadLetterHandlers deadLetterHandlers =
                new QueueDeadLetterHandlers(adapter, ackHandlers, commandLimits, json, redriveListener);
        adminHandlers.register(registry);
        publishHandlers.register(registry);
        receiveHandlers.register(registry);
        ackHandlers.register(registry);
        deadLetterHandlers.register(registry);
        new QueueImportHandler(adapter).register(registry);
        source = new QueueSubscriptionSource(adapter, json, ackHandlers, registry);
        source.register(registry);
    }

    /** Returns the WebSocket routes that subscribe on connect, without a command. */
    public List<SubscriptionRoute> subscriptionRoutes() {
        SubscriptionRoute route = SubscriptionRoute.webSocket(
                QueueDescriptors.SUBSCRIBE,
                "/ws/queues/{queue}",
                QueueFields.SUBSCRIPTION_QUERY,
                "Messages of a queue as they arrive.",
                source::open);
        return List.of(
                route,
                route.compatibleAlias("/queue/{queue}/ws/{consumer}", QueueFields.COMPATIBLE_SUBSCRIPTION_QUERY));
    }
}
