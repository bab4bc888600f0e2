package io.synap.server.data.queue;

import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.resp.BlockingCommand;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/**
 * Commands that receive messages. Confined to one event loop.
 *
 * <p>The reply to QRECEIVE is an array of messages, each {@code [receipt, payload, delivery count, priority, published
 * (milliseconds since 1970), headers]}; null if there is none. WITHREDELIVERED appends 1 or 0 to each, and
 * WITHKEYS then a map of {@link RespQueueMessageKeys}.
 */
final class RespQueueReceiveCommand {
    private final QueueBatchReceiver receiver;
    /** Reusable buffers for the queue and consumer names when a blocked command retries. */
    private final NativeByteString queueName = new NativeByteString();

    private final NativeByteString consumerName = new NativeByteString();

    private static final int MESSAGE_FIELDS = 6;

    /** The number of messages that are received between two checks of the time slice. */
    private static final int STEP_MESSAGES = 256;

    /** Maximum number of messages for a command that has blocked. */
    private static final int BLOCKED_RECEIVE_MESSAGES_MAX = 1000;

    /** A command receives no more messages once its reply has this size. */
    private static final long REPLY_BYTES_SOFT_MAX = 8L << 20;

    /** Maximum size of one step's operation in the log, including the queue and consumer names. */
    private static final int STEP_LOG_BYTES = 4096;

    // The COUNT option. {@link #parseOptions} sets this field and the following ones for the current command.
    private int messagesMax;
    private long leaseMillis;
    private long waitMillis;
    private boolean noAck;
    private boolean withRedelivered;
    private boolean withKeys;

    RespQueueReceiveCommand(QueueBatchReceiver receiver) {
        this.receiver = receiver;
    }

    void register(RespCommandTable table) {
        table.add(QueueDescriptors.RECEIVE, this::receive);
        table.add(QueueDescriptors.CONSUME, this::consume);
    }

    /**
     * QCONSUME queue consumer, of the hivellm/synap-compatible API. The reply is the receipt, payload, priority and
     * retries of one message.
     */
    private void consume(RespCommandContext call) {
        int received = 0;
        try {
            receiver.queueService().admitConsumer(call.checkedName(1), call.argument(2), /* noAck= */ false);
            received = receiver.receive(
                    call.checkedName(1),
                    call.argument(2),
                    /* requested= */ 1,
                    /* leaseMillis= */ 0,
                    /* noAck= */ false);
        } catch (SynapException e) {
            if (e.code() != ErrorCode.QUEUE_NOT_FOUND) {
                throw e;
            }
            // The compatible API treats a missing queue as empty.
        }
        if (received == 0) {
            call.recordMiss();
            call.reply().nullArray();
            return;
        }
        long message = receiver.messages().message(0);
        call.reply().array(4);
        call.reply().receipt(QueueMessageBlock.id(message), QueueMessageBlock.deliveryNumber(message));
        writePayload(call.reply(), receiver.messages(), 0);
        call.reply().integer(QueueMessageBlock.priority(message));
        call.reply().integer(QueueMessageBlock.deliveryCount(message) - 1L);
    }

    private void receive(RespCommandContext call) {
        parseOptions(call);
        if (waitMillis > 0 && !call.hasProgress() && receiver.queueService().mustAwaitTurn(call.checkedName(1))) {
            block(call, /* awaitsTurn= */ true);
            return;
        }
        boolean replied = messagesMax > STEP_MESSAGES ? receiveInSlices(call) : receiveInOneStep(call);
        // A postponed command has used up its time slice, and runs again later.
        if (replied || call.isPostponed()) {
            return;
        }
        if (waitMillis == 0) {
            call.recordMiss();
            call.reply().nullArray();
        } else {
            block(call, /* awaitsTurn= */ false);
        }
    }

    private void block(RespCommandContext call, boolean awaitsTurn) {
        BlockingCommand.awaitQueue(
                call,
                call.arguments().bytes(1),
                waitMillis,
                receiver.queueService().waitingReceive(call.argument(2), awaitsTurn),
                new BlockedReceive(call, Math.min(messagesMax, BLOCKED_RECEIVE_MESSAGES_MAX), leaseMillis, noAck));
    }

    private int receiveUpTo(RespCommandContext call, int countMax) {
        receiver.queueService().admitConsumer(call.checkedName(1), call.argument(2), noAck);
        return receiver.receive(call.checkedName(1), call.argument(2), countMax, leaseMillis, noAck);
    }

    private boolean receiveInOneStep(RespCommandContext call) {
        boolean hasMessages = receiveUpTo(call, messagesMax) > 0;
        if (hasMessages) {
            writeMessageArray(call.reply(), withRedelivered, withKeys);
        }
        return hasMessages;
    }

    /**
     * Receives in time slices, and replies after the last one. Returns false if there was no message, or if the command
     * continues in a later slice.
     */
    private boolean receiveInSlices(RespCommandContext call) {
        SlicedCommandProgress progress = call.getOrCreateProgress();
        RespReplyEncoder partialReply = progress.partialReply(call);
        boolean more = true;
        while (more) {
            int stepMessagesMax = (int) Math.min(STEP_MESSAGES, messagesMax - progress.total());
            int received = receiveStep(call, stepMessagesMax);
            more = received == stepMessagesMax
                    && progress.total() < messagesMax
                    && partialReply.bytes() < REPLY_BYTES_SOFT_MAX
                    && call.access().hasLogSpace(STEP_LOG_BYTES);
            if (more && call.postponeIfSliceOver(received)) {
                return false;
            }
        }
        boolean hasMessages = progress.total() > 0;
        if (hasMessages) {
            call.reply().array((int) progress.total());
            call.reply().append(partialReply);
        }
        return hasMessages;
    }

    private int receiveStep(RespCommandContext call, int countMax) {
        SlicedCommandProgress progress = call.getOrCreateProgress();
        try {
            int received = receiveUpTo(call, countMax);
            writeMessages(progress.partialReply(call), withRedelivered, withKeys);
            progress.add(received);
            return received;
        } catch (SynapException e) {
            if (progress.total() == 0) {
                throw e;
            }
            // The queue was deleted between two slices. Reply with the messages that earlier slices have delivered.
            return 0;
        }
    }

    private void parseOptions(RespCommandContext call) {
        messagesMax = 1;
        leaseMillis = 0;
        waitMillis = 0;
        noAck = false;
        withRedelivered = false;
        withKeys = false;
        for (int i = 3; i < call.count(); i++) {
            boolean hasValue = i + 1 < call.count();
            if (call.is(i, "NOACK")) {
                noAck = true;
            } else if (call.is(i, "WITHREDELIVERED")) {
                withRedelivered = true;
            } else if (call.is(i, "WITHKEYS")) {
                withKeys = true;
            } else if (call.is(i, "COUNT") && hasValue) {
                messagesMax = call.int32(++i);
                if (messagesMax < 1) {
                    throw RespCommandContext.error("COUNT must be at least 1");
                }
            } else if (call.is(i, "LEASE") && hasValue) {
                leaseMillis = call.integer(++i);
                if (!QueueSetting.LEASE_MILLIS.allows(leaseMillis)) {
                    throw RespCommandContext.error("LEASE is out of range");
                }
            } else if (call.is(i, "WAIT") && hasValue) {
                waitMillis = call.timeoutMillis(++i);
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
    }

    private void writeMessageArray(RespReplyEncoder reply, boolean withRedelivered, boolean withKeys) {
        reply.array(receiver.messages().count());
        writeMessages(reply, withRedelivered, withKeys);
    }

    private void writeMessages(RespReplyEncoder reply, boolean withRedelivered, boolean withKeys) {
        QueueMessageCopyBuffer messages = receiver.messages();
        ShardAccessor access = receiver.queueService().access();
        for (int i = 0; i < messages.count(); i++) {
            long message = messages.message(i);
            reply.array(MESSAGE_FIELDS + (withRedelivered ? 1 : 0) + (withKeys ? 1 : 0));
            reply.receipt(QueueMessageBlock.id(message), QueueMessageBlock.deliveryNumber(message));
            writePayload(reply, messages, i);
            reply.integer(QueueMessageBlock.deliveryCount(message));
            reply.integer(QueueMessageBlock.priority(message));
            reply.integer(access.toWall(QueueMessageBlock.publishedMillis(message)));
            writeHeaders(reply, message);
            if (withRedelivered) {
                reply.integer(QueueMessageBlock.isRedelivered(message));
            }
            if (withKeys) {
                reply.map(RespQueueMessageKeys.count(message));
                RespQueueMessageKeys.writeEntries(reply, message);
            }
        }
    }

    /** Writes a message's payload. A large payload is streamed at the rate at which the client reads. */
    static void writePayload(RespReplyEncoder reply, QueueMessageCopyBuffer messages, int index) {
        long message = messages.message(index);
        LargeValueHandle large = messages.takeLarge(index);
        if (large == null) {
            reply.bulk(QueueMessageBlock.payload(message), QueueMessageBlock.payloadLength(message));
        } else {
            reply.largeValue(large, 0, QueueMessageBlock.payloadLength(message));
        }
    }

    static void writeHeaders(RespReplyEncoder reply, long message) {
        int[] count = new int[1];
        QueueMessageBlock.visitHeaders(message, (name, nameLength, value, valueLength) -> count[0]++);
        reply.map(count[0]);
        if (count[0] > 0) {
            QueueMessageBlock.visitHeaders(message, (name, nameLength, value, valueLength) -> {
                reply.bulk(name, nameLength);
                reply.bulk(value, valueLength);
            });
        }
    }

    /** A blocked QRECEIVE, with copies of its arguments. */
    private final class BlockedReceive implements BlockingCommand.Attempt {
        private final byte[] queue;
        private final byte[] consumer;
        private final int messagesMax;
        private final long leaseMillis;
        private final boolean noAck;
        private final boolean withRedelivered = RespQueueReceiveCommand.this.withRedelivered;
        private final boolean withKeys = RespQueueReceiveCommand.this.withKeys;

        BlockedReceive(RespCommandContext call, int messagesMax, long leaseMillis, boolean noAck) {
            this.messagesMax = messagesMax;
            this.leaseMillis = leaseMillis;
            this.noAck = noAck;
            queue = call.argument(1).toArray();
            consumer = call.argument(2).toArray();
        }

        @Override
        public boolean tryReply(RespReplyEncoder reply, boolean lastAttempt) {
            receiver.queueService().admitConsumer(queueName.set(queue), consumerName.set(consumer), noAck);
            if (receiver.receive(queueName, consumerName, messagesMax, leaseMillis, noAck) > 0) {
                writeMessageArray(reply, withRedelivered, withKeys);
            } else if (lastAttempt) {
                reply.nullArray();
            } else {
                return false;
            }
            return true;
        }
    }
}
