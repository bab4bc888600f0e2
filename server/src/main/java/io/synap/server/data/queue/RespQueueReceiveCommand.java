package io.synap.server.data.queue;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.QueueSetting;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.resp.BlockingCommand;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.List;

/**
 * Commands that receive messages. Confined to one event loop.
 *
 * <p>The reply to QRECEIVE is an array of messages, each {@code [receipt, payload, delivery count, priority, published
 * (milliseconds since 1970), headers]}; null if there is none. WITHREDELIVERED appends 1 or 0 to each.
 */
final class RespQueueReceiveCommand {
    private final QueueBatchReceiver receiver;
    /** The names of a command that waits, while it tries again. */
    private final NativeByteString queueName = new NativeByteString();

    private final NativeByteString consumerName = new NativeByteString();

    private static final int MESSAGE_FIELDS = 6;
    /** Messages that are received without a check of the time. */
    private static final int STEP_MESSAGES = 256;

    /** Maximum number of messages for a command that has waited. */
    private static final int MESSAGES_AFTER_WAIT = 1000;

    /** A command receives no more messages once its reply has this size. */
    private static final long REPLY_BYTES = 8L << 20;

    /** Maximum length of a step in the log, names included. */
    private static final int STEP_LOG_BYTES = 4096;

    // The options of the current command.
    private int messagesMax;
    private long leaseMillis;
    private long waitMillis;
    private boolean noAck;
    private boolean withRedelivered;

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
            receiver.commands().admit(call.nameAt(1), call.argument(2), false);
            received = receiver.receive(call.nameAt(1), call.argument(2), 1, 0, false);
        } catch (SynapException refused) {
            if (refused.code() != ErrorCode.QUEUE_NOT_FOUND) {
                throw refused;
            }
            // In that protocol an absent queue is an empty queue.
        }
        if (received == 0) {
            call.missed();
            call.reply().nullArray();
            return;
        }
        long message = receiver.messages().message(0);
        call.reply().array(4);
        call.reply().receipt(QueueMessageBlock.id(message), QueueMessageBlock.deliveryNumber(message));
        payload(call.reply(), receiver.messages(), 0);
        call.reply().integer(QueueMessageBlock.priority(message));
        call.reply().integer(QueueMessageBlock.deliveryCount(message) - 1L);
    }

    private void receive(RespCommandContext call) {
        parse(call);
        boolean answered = messagesMax > STEP_MESSAGES ? receiveMany(call) : receiveFew(call);
        if (answered || call.isPostponed()) {
            return;
        }
        if (waitMillis == 0) {
            call.missed();
            call.reply().nullArray();
        } else {
            Waiting waiting = new Waiting(call, Math.min(messagesMax, MESSAGES_AFTER_WAIT), leaseMillis, noAck);
            List<byte[]> names = List.of(call.arguments().bytes(1));
            BlockingCommand.await(call, DataTypeStore.Kind.QUEUE, names, waitMillis, waiting);
        }
    }

    private int receive(RespCommandContext call, int most) {
        receiver.commands().admit(call.nameAt(1), call.argument(2), noAck);
        return receiver.receive(call.nameAt(1), call.argument(2), most, leaseMillis, noAck);
    }

    private boolean receiveFew(RespCommandContext call) {
        boolean found = receive(call, messagesMax) > 0;
        if (found) {
            write(call.reply(), withRedelivered);
        }
        return found;
    }

    /** Receives in slices and replies after the last one; false if there was no message. */
    private boolean receiveMany(RespCommandContext call) {
        SlicedCommandProgress progress = call.progress();
        RespReplyEncoder gathered = progress.gathered(call);
        boolean more = true;
        while (more) {
            int step = (int) Math.min(STEP_MESSAGES, messagesMax - progress.total());
            int received = receiveMore(call, step);
            more = received == step
                    && progress.total() < messagesMax
                    && gathered.bytes() < REPLY_BYTES
                    && call.access().hasLogSpace(STEP_LOG_BYTES);
            if (more && call.isSliceOver(received)) {
                return false;
            }
        }
        boolean found = progress.total() > 0;
        if (found) {
            call.reply().array((int) progress.total());
            call.reply().append(gathered);
        }
        return found;
    }

    private int receiveMore(RespCommandContext call, int step) {
        SlicedCommandProgress progress = call.progress();
        try {
            int received = receive(call, step);
            writeMessages(progress.gathered(call), withRedelivered);
            progress.add(received);
            return received;
        } catch (SynapException refused) {
            if (progress.total() == 0) {
                throw refused;
            }
            // The queue was deleted between two slices. Earlier slices have delivered messages, which are the reply.
            return 0;
        }
    }

    private void parse(RespCommandContext call) {
        messagesMax = 1;
        leaseMillis = 0;
        waitMillis = 0;
        noAck = false;
        withRedelivered = false;
        for (int i = 3; i < call.count(); i++) {
            boolean more = i + 1 < call.count();
            if (call.is(i, "NOACK")) {
                noAck = true;
            } else if (call.is(i, "WITHREDELIVERED")) {
                withRedelivered = true;
            } else if (call.is(i, "COUNT") && more) {
                messagesMax = call.smallInteger(++i);
                if (messagesMax < 1) {
                    throw RespCommandContext.error("COUNT must be at least 1");
                }
            } else if (call.is(i, "LEASE") && more) {
                leaseMillis = call.integer(++i);
                if (!QueueSetting.LEASE_MILLIS.allows(leaseMillis)) {
                    throw RespCommandContext.error("LEASE is out of range");
                }
            } else if (call.is(i, "WAIT") && more) {
                waitMillis = call.timeoutMillis(++i);
            } else {
                throw RespCommandContext.syntax();
            }
        }
    }

    private void write(RespReplyEncoder reply, boolean withRedelivered) {
        reply.array(receiver.messages().count());
        writeMessages(reply, withRedelivered);
    }

    private void writeMessages(RespReplyEncoder reply, boolean withRedelivered) {
        QueueMessageCopyBuffer messages = receiver.messages();
        ShardAccessor access = receiver.commands().access();
        for (int i = 0; i < messages.count(); i++) {
            long message = messages.message(i);
            reply.array(MESSAGE_FIELDS + (withRedelivered ? 1 : 0));
            reply.receipt(QueueMessageBlock.id(message), QueueMessageBlock.deliveryNumber(message));
            payload(reply, messages, i);
            reply.integer(QueueMessageBlock.deliveryCount(message));
            reply.integer(QueueMessageBlock.priority(message));
            reply.integer(access.toWall(QueueMessageBlock.publishedMillis(message)));
            headers(reply, message);
            if (withRedelivered) {
                reply.integer(QueueMessageBlock.isRedelivered(message));
            }
        }
    }

    /** Writes a message's payload; a large one is read as fast as the client reads the reply. */
    static void payload(RespReplyEncoder reply, QueueMessageCopyBuffer messages, int index) {
        long message = messages.message(index);
        LargeValueHandle large = messages.takeLarge(index);
        if (large == null) {
            reply.bulk(QueueMessageBlock.payload(message), QueueMessageBlock.payloadLength(message));
        } else {
            reply.large(large, 0, QueueMessageBlock.payloadLength(message));
        }
    }

    static void headers(RespReplyEncoder reply, long message) {
        int[] count = new int[1];
        QueueMessageBlock.headers(message, (name, nameLength, value, valueLength) -> count[0]++);
        reply.map(count[0]);
        if (count[0] > 0) {
            QueueMessageBlock.headers(message, (name, nameLength, value, valueLength) -> {
                reply.bulk(name, nameLength);
                reply.bulk(value, valueLength);
            });
        }
    }

    /** A command that waits, with copies of its arguments. */
    private final class Waiting implements BlockingCommand.Attempt {
        private final byte[] queue;
        private final byte[] consumer;
        private final int messagesMax;
        private final long leaseMillis;
        private final boolean noAck;
        private final boolean withRedelivered = RespQueueReceiveCommand.this.withRedelivered;

        Waiting(RespCommandContext call, int messagesMax, long leaseMillis, boolean noAck) {
            this.messagesMax = messagesMax;
            this.leaseMillis = leaseMillis;
            this.noAck = noAck;
            queue = call.argument(1).toArray();
            consumer = call.argument(2).toArray();
        }

        @Override
        public boolean answer(RespReplyEncoder reply, boolean last) {
            receiver.commands().admit(queueName.set(queue), consumerName.set(consumer), noAck);
            if (receiver.receive(queueName, consumerName, messagesMax, leaseMillis, noAck) > 0) {
                write(reply, withRedelivered);
            } else if (last) {
                reply.nullArray();
            } else {
                return false;
            }
            return true;
        }
    }
}
