package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;

/** Commands that publish messages to queues. Confined to one event loop. */
final class RespQueuePublishCommands {
    private final QueueService queueService;
    private final QueueMessageOptions options = new QueueMessageOptions();

    RespQueuePublishCommands(QueueService queueService) {
        this.queueService = queueService;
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
        boolean noOptions = call.count() == 3;
        if (!noOptions && call.count() <= 5 && call.beginsWithDigit(3)) {
            options.clear().set(QueueMessageField.PRIORITY, call.integer(3));
            if (call.count() == 5) {
                // Deliveries are retries plus one. The clamp prevents overflow, and leaves an invalid value out of
                // range.
                options.set(QueueMessageField.MAX_DELIVERIES, Math.clamp(call.integer(4), -1, Integer.MAX_VALUE) + 1L);
            }
        } else if (!noOptions) {
            parse(call, 3, /* single= */ true);
        }
        queueService.beginPublish(call.checkedName(1));
        if (noOptions) {
            queueService.add(call.argument(2));
        } else {
            queueService.add(call.argument(2), options);
        }
        OperationOutcome outcome = queueService.publish();
        if (!call.replyIfRejected(outcome)) {
            call.reply().bulkNumber(QueueService.messageId(outcome, 0));
        }
    }

    /** QMPUBLISH queue COUNT n payload … [option …]. The reply is the message IDs. Publishes all messages or none. */
    private void publishAll(RespCommandContext call) {
        if (!call.is(2, "COUNT")) {
            throw RespCommandContext.syntaxError();
        }
        long count = call.integer(3);
        if (count < 1 || count > call.count() - 4) {
            throw RespCommandContext.error("COUNT must be at least 1 and the number of the payloads that follow");
        }
        int end = 4 + (int) count;
        parse(call, end, /* single= */ false);
        queueService.beginPublish(call.checkedName(1));
        for (int i = 4; i < end; i++) {
            queueService.add(call.argument(i), options);
        }
        OperationOutcome outcome = queueService.publish();
        if (call.replyIfRejected(outcome)) {
            return;
        }
        call.reply().array(outcome.count());
        for (int i = 0; i < outcome.count(); i++) {
            call.reply().bulkNumber(QueueService.messageId(outcome, i));
        }
    }

    /** Parses the options. Headers, and the texts that identify or order a message, need a single message. */
    private void parse(RespCommandContext call, int from, boolean single) {
        options.clear();
        int index = from;
        while (index < call.count()) {
            if (single && index + 2 < call.count() && call.is(index, "HEADER")) {
                options.addHeader(call.argument(index + 1), call.argument(index + 2));
                index += 3;
            } else {
                index = parseField(call, index, single);
            }
        }
    }

    /** Parses one option, and returns the index of the next. */
    private int parseField(RespCommandContext call, int index, boolean single) {
        QueueMessageField field = field(call, index);
        if (field.isFlag()) {
            options.set(field, 1);
            return index + 1;
        }
        if (index + 1 == call.count() || (field.isText() && !single && field != QueueMessageField.FAIRNESS_KEY)) {
            throw RespCommandContext.syntaxError();
        }
        if (field.isText()) {
            options.set(field, call.argument(index + 1));
        } else {
            options.set(field, call.integer(index + 1));
        }
        return index + 2;
    }

    private static QueueMessageField field(RespCommandContext call, int index) {
        for (QueueMessageField field : QueueMessageField.ALL) {
            if (call.is(index, field.option())) {
                return field;
            }
        }
        throw RespCommandContext.syntaxError();
    }
}
