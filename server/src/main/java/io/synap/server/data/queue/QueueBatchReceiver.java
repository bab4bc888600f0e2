package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.queue.Queue;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;

/**
 * Receives a batch of messages and bounds its size in bytes, however many the client requests. Confined to the thread
 * of its {@code ShardAccessor}.
 *
 * <p>Message sizes are unknown before delivery, so the batch is received in several steps. It can be shorter than
 * requested even though the queue has more messages. Under a delivery limit, it also leaves their shares to the other
 * waiting consumers.
 */
public final class QueueBatchReceiver {
    private static final int STEP_MESSAGES_MAX = 256;
    /** Maximum size of one step's operation in the log, including the queue and consumer names. */
    private static final int STEP_LOG_BYTES = 1024;

    private final QueueService queueService;
    private final QueueMessageCopyBuffer messages;
    private final long replyBytes;
    private final long messageBytesMax;

    /**
     * Creates a receiver.
     *
     * @param replyBytes the total payload size at which to stop; the last step can exceed it by one message or by four
     *     times this size
     */
    public QueueBatchReceiver(QueueService queueService, long replyBytes, long messageBytesMax) {
        this.queueService = queueService;
        this.messages = new QueueMessageCopyBuffer(queueService);
        this.replyBytes = replyBytes;
        this.messageBytesMax = messageBytesMax;
    }

    public QueueService queueService() {
        return queueService;
    }

    /** The messages that the last call received. */
    public QueueMessageCopyBuffer messages() {
        return messages;
    }

    /**
     * Receives messages into {@link #messages}, as {@link QueueService#receive} does, and returns their number.
     *
     * @throws SynapException QUEUE_NOT_FOUND or another rejection
     */
    public int receive(NativeRange queue, NativeRange consumer, int requested, long leaseMillis, boolean noAck) {
        messages.clear();
        int messagesMax = requested;
        long largestBytes = messageBytesMax;
        if (requested > 1) {
            try {
                Queue locked = queueService.openQueue(queue);
                if (locked != null) {
                    // A stored message can exceed the size limit if it was stored under a higher one.
                    largestBytes = Math.max(largestBytes, locked.largestPayloadBytes());
                    messagesMax = locked.hasDeliveryLimit() ? fairShare(locked, requested, noAck) : requested;
                }
            } finally {
                queueService.access().close();
            }
        }
        int stepMessagesMax = Math.clamp(4 * replyBytes / largestBytes, 1, STEP_MESSAGES_MAX);
        return receiveInSteps(queue, consumer, messagesMax, stepMessagesMax, leaseMillis, noAck);
    }

    /** Divides what the limits allow among the waiting consumers, so that one batch does not leave the others idle. */
    private int fairShare(Queue queue, int requested, boolean noAck) {
        int waiters = queueService.access().waiters().queueWaiterCount(queue.name());
        long allowance = queue.deliveryAllowance(queueService.access().now(), noAck);
        return waiters <= 1 ? requested : Math.clamp(Math.ceilDiv(allowance, waiters), 1, requested);
    }

    private int receiveInSteps(
            NativeRange queue,
            NativeRange consumer,
            int messagesMax,
            int stepMessagesMax,
            long leaseMillis,
            boolean noAck) {
        while (true) {
            int step = Math.min(messagesMax - messages.count(), stepMessagesMax);
            OperationOutcome outcome;
            try {
                outcome = queueService.receive(queue, consumer, step, leaseMillis, noAck, messages);
            } catch (SynapException e) {
                if (messages.count() == 0) {
                    throw e;
                }
                // A later step was refused, for example because the disk is full. Return the messages that earlier
                // steps have already delivered.
                return messages.count();
            }
            ErrorCode rejection = outcome.rejection();
            if (rejection != null && messages.count() == 0) {
                throw new SynapException(rejection);
            }
            boolean wantsMore = outcome.number() == step && messages.count() < messagesMax;
            boolean hasCapacity = messages.payloadBytes() < replyBytes
                    && queueService.access().hasLogSpace(STEP_LOG_BYTES);
            if (!wantsMore || !hasCapacity) {
                return messages.count();
            }
        }
    }
}
