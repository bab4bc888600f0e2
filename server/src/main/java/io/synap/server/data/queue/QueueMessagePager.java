package io.synap.server.data.queue;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.memory.NativeRange;
import java.util.function.LongBinaryOperator;
import org.jspecify.annotations.Nullable;

/** Reads a page of messages in steps, so that each step holds the shard's lock briefly. Stateless. */
public final class QueueMessagePager {
    private static final int MESSAGES_PER_STEP = 64;

    private QueueMessagePager() {}

    /**
     * Reads dead letters with only the {@linkplain QueueMessageCopyBuffer#withPreviews start} of their payloads, the oldest first.
     *
     * @param cursor 0, or the result of the last call
     * @return the cursor of the next page; 0 at the end
     * @throws io.synap.protocol.error.SynapException QUEUE_NOT_FOUND
     */
    public static long deadLetters(
            QueueService queueService, NativeRange queue, long cursor, int countMax, QueueMessageCopyBuffer buffer) {
        return read(
                (from, count) -> queueService.visitDeadLetters(queue, from, (int) count, buffer.withPreviews()),
                cursor,
                countMax,
                buffer);
    }

    /**
     * Like {@link #deadLetters}, but for the other states, and with their waiting reasons. It may skip messages that do
     * not have the wanted state.
     */
    public static long messages(
            QueueService queueService,
            NativeRange queue,
            @Nullable QueueMessageState wanted,
            long cursor,
            int countMax,
            QueueMessageCopyBuffer buffer) {
        LongBinaryOperator step = (from, count) -> {
            long[] next = new long[1];
            queueService.withLockedQueue(queue, locked -> {
                OperationResultSink sink = buffer.withWaitingReasons(locked, buffer.withPreviews());
                next[0] = locked.scanMessages(wanted, from, (int) count, sink);
            });
            return next[0];
        };
        return read(step, cursor, countMax, buffer);
    }

    private static long read(LongBinaryOperator step, long cursor, int countMax, QueueMessageCopyBuffer buffer) {
        buffer.clear();
        long next = cursor;
        do {
            next = step.applyAsLong(next, Math.min(MESSAGES_PER_STEP, countMax - buffer.count()));
        } while (next != 0 && buffer.count() < countMax);
        return next;
    }
}
