package io.synap.server.data.queue;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;

/** Registers the RESP handlers for queues. Stateless. */
public final class RespQueueFamily {
    /** The reply size at which a receive stops adding messages. */
    private static final long RECEIVE_BYTES = 8L << 20;

    private RespQueueFamily() {}

    /** Creates the handlers for one event loop. */
    public static void register(RespEventLoop loop, QueueLimits limits) {
        RespCommandTable table = loop.commands().decorated(RespQueueFamily::authorized);
        QueueService queueService = new QueueService(loop.access(), limits);
        QueueBatchReceiver receiver = new QueueBatchReceiver(queueService, RECEIVE_BYTES, limits.messageBytesMax());
        new RespQueueAdminCommands(queueService).register(table);
        new RespQueuePublishCommands(queueService).register(table);
        new RespQueueReceiveCommand(receiver).register(table);
        new RespQueueAckCommands(queueService).register(table);
        new RespQueueDeadLetterCommands(queueService, receiver.messages()).register(table);
    }

    /** Adds the permission check for internal queues to the handler of a write. */
    private static RespCommandHandler authorized(CommandSpec spec, RespCommandHandler handler) {
        if (spec.domain() != PermissionDomain.QUEUE || !spec.writes()) {
            return handler;
        }
        return call -> {
            call.accessFilter().requireQueue(call.access(), call.checkedName(1));
            handler.execute(call);
        };
    }
}
