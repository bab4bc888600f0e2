package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;

/**
 * Receives messages and limits the size of a reply, whatever number the client asks for. Confined to the thread of its
 * accessor.
 *
 * <p>The size of the next messages is unknown before their delivery, so this class receives them in steps. A reply can have
 * fewer messages than the queue.
 */
public final class QueueBatchReceiver {
    private static final int STEP_MAX = 256;
    /** Maximum length of a step in the log, names included. */
    private static final int STEP_LOG_BYTES = 1024;

    private final QueueService commands;
    private final QueueMessageCopyBuffer messages;
    private final long replyBytes;
    private final int stepMax;

    /**
     * Creates a receiver.
     *
     * @param replyBytes stop after this number of bytes of payloads; the last step can exceed it by one message or four
     *     times this number
     */
    public QueueBatchReceiver(QueueService commands, long replyBytes, long messageBytesMax) {
        this.commands = commands;
        this.messages = new QueueMessageCopyBuffer(commands);
        this.replyBytes = replyBytes;
        this.stepMax = Math.clamp(4 * replyBytes / messageBytesMax, 1, STEP_MAX);
    }

    public QueueService commands() {
        return commands;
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
    public int receive(NativeRange queue, NativeRange consumer, int messagesMax, long leaseMillis, boolean noAck) {
        messages.clear();
        while (true) {
            int step = Math.min(messagesMax - messages.count(), stepMax);
            OperationOutcome outcome;
            try {
                outcome = commands.receive(queue, consumer, step, leaseMillis, noAck, messages);
            } catch (SynapException refused) {
                if (messages.count() == 0) {
                    throw refused;
                }
                // The disk became full. Earlier steps have delivered messages, which are the reply.
                return messages.count();
            }
            ErrorCode rejection = outcome.rejection();
            if (rejection != null && messages.count() == 0) {
                throw new SynapException(rejection);
            }
            boolean more = outcome.number() == step && messages.count() < messagesMax;
            boolean fits =
                    messages.payloadBytes() < replyBytes && commands.access().hasLogSpace(STEP_LOG_BYTES);
            if (!more || !fits) {
                return messages.count();
            }
        }
    }
}
