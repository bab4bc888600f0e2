package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;

/** Commands that publish messages to queues. Confined to one event loop. */
final class RespQueuePublishCommands {
    private final QueueService queues;
    private final QueueMessageOptions options = new QueueMessageOptions();

    RespQueuePublishCommands(QueueService queues) {
        this.queues = queues;
    }

    void register(RespCommandTable table) {
        table.add(QueueDescriptors.PUBLISH, this::publish);
        table.add(QueueDescriptors.MPUBLISH, this::publishAll);
    }

    /**
     * QPUBLISH queue payload [option …], or [priority [retries]] as in the hivellm/synap-compatible API. The reply is
     * the message ID.
     */
    private void publish(RespCommandContext call) {
        boolean plain = call.count() == 3;
        if (!plain && call.count() <= 5 && call.beginsWithDigit(3)) {
            options.clear().set(QueueMessageField.PRIORITY, call.integer(3));
            if (call.count() == 5) {
                options.set(QueueMessageField.MAX_DELIVERIES, Math.clamp(call.integer(4), -1, Integer.MAX_VALUE) + 1L);
            }
        } else if (!plain) {
            parse(call, 3, true);
        }
        queues.beginPublish(call.nameAt(1));
        if (plain) {
            queues.add(call.argument(2));
        } else {
            queues.add(call.argument(2), options);
        }
        OperationOutcome outcome = queues.publish();
        if (!call.rejected(outcome)) {
            call.reply().decimal(QueueService.messageId(outcome, 0));
        }
    }

    /** QMPUBLISH queue COUNT n payload … [option …]. The reply is the message IDs. Publishes all messages or none. */
    private void publishAll(RespCommandContext call) {
        if (!call.is(2, "COUNT")) {
            throw RespCommandContext.syntax();
        }
        long count = call.integer(3);
        if (count < 1 || count > call.count() - 4) {
            throw RespCommandContext.error("COUNT must be at least 1 and the number of the payloads that follow");
        }
        int end = 4 + (int) count;
        parse(call, end, false);
        queues.beginPublish(call.nameAt(1));
        for (int i = 4; i < end; i++) {
            queues.add(call.argument(i), options);
        }
        OperationOutcome outcome = queues.publish();
        if (call.rejected(outcome)) {
            return;
        }
        call.reply().array(outcome.count());
        for (int i = 0; i < outcome.count(); i++) {
            call.reply().decimal(QueueService.messageId(outcome, i));
        }
    }

    /** Reads options; only a single message can have texts and headers. */
    private void parse(RespCommandContext call, int from, boolean single) {
        options.clear();
        int at = from;
        while (at < call.count()) {
            if (single && at + 2 < call.count() && call.is(at, "HEADER")) {
                options.addHeader(call.argument(at + 1), call.argument(at + 2));
                at += 3;
            } else {
                QueueMessageField field = field(call, at);
                if (at + 1 == call.count() || (field.isText() && !single)) {
                    throw RespCommandContext.syntax();
                }
                if (field.isText()) {
                    options.set(field, call.argument(at + 1));
                } else {
                    options.set(field, call.integer(at + 1));
                }
                at += 2;
            }
        }
    }

    private static QueueMessageField field(RespCommandContext call, int at) {
        for (QueueMessageField field : QueueMessageField.ALL) {
            if (call.is(at, field.option())) {
                return field;
            }
        }
        throw RespCommandContext.syntax();
    }
}
