package io.synap.server.call.queue;

import io.synap.server.call.CallLimits;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.LivePath;
import io.synap.server.call.NameList;
import io.synap.server.completion.RedriveObserver;
import io.synap.server.node.Access;
import io.synap.server.queue.QueueCommands;
import io.synap.server.queue.QueueLimits;
import io.synap.server.queue.QueueReceiver;
import java.util.List;

/** Registers the handlers for queues. Confined to one event loop. */
public final class QueueFamily {
    /** For a cluster with several groups. */
    public static final NameList QUEUES = QueueList.ofGroups();

    /** Maximum length of a byte in JSON. */
    private static final int CHARS_PER_BYTE = 6;

    /** One step can receive this multiple of its limit, see {@link QueueReceiver}. */
    private static final int STEP_FACTOR = 5;

    private final QueueCalls queues;
    private final ReceiveCalls receive;
    private final DeadLetterCalls deadLetters;
    private final QueueSource source;

    /** Adds the commands to the registry. */
    public QueueFamily(
            Access access, QueueLimits limits, CallLimits calls, RedriveObserver redrives, CommandRegistry registry) {
        long replyBytes = Math.max(1, calls.replyBytesMax() / CHARS_PER_BYTE / STEP_FACTOR);
        QueueReceiver receiver =
                new QueueReceiver(new QueueCommands(access, limits), replyBytes, limits.messageBytesMax());
        QueueStore store = new QueueStore(receiver);
        MessageJson json = new MessageJson(access);
        queues = new QueueCalls(store, calls);
        PublishCalls publish = new PublishCalls(store, calls);
        receive = new ReceiveCalls(store, calls, json);
        SettleCalls settle = new SettleCalls(store, calls);
        deadLetters = new DeadLetterCalls(store, settle, calls, json, redrives);
        queues.register(registry);
        publish.register(registry);
        receive.register(registry);
        settle.register(registry);
        deadLetters.register(registry);
        source = new QueueSource(store, json, settle, registry);
        source.register(registry);
    }

    public QueueCalls queues() {
        return queues;
    }

    public ReceiveCalls receive() {
        return receive;
    }

    public DeadLetterCalls deadLetters() {
        return deadLetters;
    }

    /** The paths that open a subscription without a command. */
    public List<LivePath> livePaths() {
        LivePath path = LivePath.webSocket(
                "queue.subscribe",
                "/ws/queues/{queue}",
                QueueSource.SHAPE,
                "Messages of a queue as they arrive.",
                source::open);
        return List.of(
                path,
                path.published(
                        "/queue/{queue}/ws/{consumer}",
                        "prefetch?:integer batch?:integer lease_ms?:integer ack_deadline_secs?:integer type?:string"));
    }
}
