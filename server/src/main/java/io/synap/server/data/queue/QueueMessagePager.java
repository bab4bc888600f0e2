package io.synap.server.data.queue;

import io.synap.protocol.memory.NativeRange;
import java.util.function.LongBinaryOperator;

/** Reads a page of messages in steps, so that each step holds the shard's lock briefly. Stateless. */
public final class QueueMessagePager {
    private static final int STEP = 64;

    private QueueMessagePager() {}

    /**
     * Reads dead letters with only the {@linkplain QueueMessageCopyBuffer#withPreviews start} of their payloads, the oldest first.
     *
     * @param cursor 0, or the result of the last call
     * @return the cursor of the next page; 0 at the end
     * @throws io.synap.protocol.error.SynapException QUEUE_NOT_FOUND
     */
    public static long deadLetters(
            QueueService commands, NativeRange queue, long cursor, int countMax, QueueMessageCopyBuffer into) {
        return read(
                (from, count) -> commands.deadLetters(queue, from, (int) count, into.withPreviews()),
                cursor,
                countMax,
                into);
    }

    /** As {@link #deadLetters}, for the messages in all other states. */
    public static long messages(
            QueueService commands, NativeRange queue, long cursor, int countMax, QueueMessageCopyBuffer into) {
        return read(
                (from, count) -> commands.messages(queue, from, (int) count, into.withPreviews()),
                cursor,
                countMax,
                into);
    }

    private static long read(LongBinaryOperator step, long cursor, int countMax, QueueMessageCopyBuffer into) {
        into.clear();
        long next = cursor;
        do {
            next = step.applyAsLong(next, Math.min(STEP, countMax - into.count()));
        } while (next != 0 && into.count() < countMax);
        return next;
    }
}
