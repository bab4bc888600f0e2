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
    /** For a cluster with several groups. */
    public static final ScatterGatherListing QUEUES = QueueListWriter.ofGroups();

    /** Maximum length of a byte in JSON. */
    private static final int CHARS_PER_BYTE = 6;

    /** One step can receive this multiple of its limit, see {@link QueueBatchReceiver}. */
    private static final int STEP_FACTOR = 5;

    private final QueueSubscriptionSource source;

    /** Adds the commands to the registry. */
    public QueueHandlerRegistry(
            ShardAccessor access,
            QueueLimits limits,
            CommandLimits calls,
            RedriveStartListener redrives,
            CommandRegistry registry) {
        long replyBytes = Math.max(1, calls.replyBytesMax() / CHARS_PER_BYTE / STEP_FACTOR);
        QueueBatchReceiver receiver =
                new QueueBatchReceiver(new QueueService(access, limits), replyBytes, limits.messageBytesMax());
        QueueServiceAdapter store = new QueueServiceAdapter(receiver);
        QueueMessageJsonWriter json = new QueueMessageJsonWriter(access);
        QueueAdminHandlers queues = new QueueAdminHandlers(store, calls);
        QueuePublishHandlers publish = new QueuePublishHandlers(store, calls);
        QueueReceiveHandlers receive = new QueueReceiveHandlers(store, calls, json);
        QueueAckHandlers settle = new QueueAckHandlers(store, calls);
        QueueDeadLetterHandlers deadLetters = new QueueDeadLetterHandlers(store, settle, calls, json, redrives);
        queues.register(registry);
        publish.register(registry);
        receive.register(registry);
        settle.register(registry);
        deadLetters.register(registry);
        source = new QueueSubscriptionSource(store, json, settle, registry);
        source.register(registry);
    }

    /** The paths that open a subscription without a command. */
    public List<SubscriptionRoute> livePaths() {
        SubscriptionRoute path = SubscriptionRoute.webSocket(
                QueueDescriptors.SUBSCRIBE,
                "/ws/queues/{queue}",
                QueueFields.SUBSCRIPTION_QUERY,
                "Messages of a queue as they arrive.",
                source::open);
        return List.of(path, path.published("/queue/{queue}/ws/{consumer}", QueueFields.COMPATIBLE_SUBSCRIPTION_QUERY));
    }
}
