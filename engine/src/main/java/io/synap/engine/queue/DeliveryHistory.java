package io.synap.engine.queue;

import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.protocol.memory.RawMemory;

/**
 * The delivery history section of a message's block. Stateless flyweight over the section's address.
 *
 * <pre>
 *  0  u8   the last dead-letter reason, 0 for none
 *  1  u8   number of events
 *  2  u16  error length
 *  4  i32  number of times dead-lettered
 *  8  i64  time first dead-lettered, milliseconds since 1970
 * 16  i64  time last dead-lettered
 * 24  i32  the redrive job that last republished the message, 0 for none
 * 28  the last eight events: i64 time, i32 delivery number, u8 {@link DeliveryHistoryEventType#code}
 *     the last error
 * </pre>
 */
final class DeliveryHistory {
    private static final int EVENT_COUNT_OFFSET = 1;
    private static final int ERROR_LENGTH_OFFSET = 2;
    private static final int DEAD_LETTER_COUNT_OFFSET = 4;
    private static final int FIRST_DEAD_LETTERED_OFFSET = 8;
    private static final int LAST_DEAD_LETTERED_OFFSET = 16;
    private static final int REDRIVE_JOB_OFFSET = 24;
    private static final int EVENT_DELIVERY_OFFSET = 8;
    private static final int EVENT_TYPE_OFFSET = 12;
    static final int HEADER_BYTES = 28;
    static final int EVENT_BYTES = 13;
    static final int EVENTS_MAX = 8;
    static final int BYTES_MAX = HEADER_BYTES + EVENTS_MAX * EVENT_BYTES + ErrorTextTruncator.BYTES_MAX;

    private DeliveryHistory() {}

    static int reason(long history) {
        return RawMemory.getUnsignedByte(history);
    }

    static int deadLetterCount(long history) {
        return RawMemory.getInt(history + DEAD_LETTER_COUNT_OFFSET);
    }

    static long firstDeadLetteredMillis(long history) {
        return RawMemory.getLong(history + FIRST_DEAD_LETTERED_OFFSET);
    }

    static long lastDeadLetteredMillis(long history) {
        return RawMemory.getLong(history + LAST_DEAD_LETTERED_OFFSET);
    }

    /** Returns the redrive job that last republished the message, or 0. */
    static int job(long history) {
        return RawMemory.getInt(history + REDRIVE_JOB_OFFSET);
    }

    static void setJob(long history, int job) {
        RawMemory.putInt(history + REDRIVE_JOB_OFFSET, job);
    }

    static int eventCount(long history) {
        return RawMemory.getUnsignedByte(history + EVENT_COUNT_OFFSET);
    }

    /** The time of the last event; there must be one. */
    static long lastEventMillis(long history) {
        return RawMemory.getLong(error(history) - EVENT_BYTES);
    }

    /** Returns the address of the last error text, which follows the events. */
    static long error(long history) {
        return history + HEADER_BYTES + (long) eventCount(history) * EVENT_BYTES;
    }

    static int errorLength(long history) {
        return RawMemory.getUnsignedShort(history + ERROR_LENGTH_OFFSET);
    }

    static int bytes(long history) {
        return HEADER_BYTES + eventCount(history) * EVENT_BYTES + errorLength(history);
    }

    static void visit(long history, QueueMessageBlock.HistoryVisitor visitor) {
        for (int i = 0; i < eventCount(history); i++) {
            long event = history + HEADER_BYTES + (long) i * EVENT_BYTES;
            visitor.event(
                    DeliveryHistoryEventType.ofCode(RawMemory.getUnsignedByte(event + EVENT_TYPE_OFFSET)),
                    RawMemory.getLong(event),
                    RawMemory.getInt(event + EVENT_DELIVERY_OFFSET));
        }
    }

    /** The number of consecutive events of this kind at the end. */
    static int countTrailing(long history, DeliveryHistoryEventType event) {
        int count = 0;
        long lastEventAddress = history + HEADER_BYTES + (long) (eventCount(history) - 1) * EVENT_BYTES;
        while (count < eventCount(history)
                && RawMemory.getUnsignedByte(lastEventAddress - (long) count * EVENT_BYTES + EVENT_TYPE_OFFSET)
                        == event.code()) {
            count++;
        }
        return count;
    }

    /** Initialises an empty history. */
    static void clear(long history) {
        RawMemory.fill(history, HEADER_BYTES, (byte) 0);
    }

    /** Adds an event; if there are eight already, the oldest is removed. The section must have capacity for it. */
    static void add(long history, DeliveryHistoryEventType event, long now, int deliveryNumber) {
        int eventCount = eventCount(history);
        long firstEventAddress = history + HEADER_BYTES;
        if (eventCount == EVENTS_MAX) {
            RawMemory.copy(firstEventAddress + EVENT_BYTES, firstEventAddress, (long) (EVENTS_MAX - 1) * EVENT_BYTES);
            eventCount--;
        } else {
            long error = error(history);
            // Shifts the error text to make space for the event.
            RawMemory.copy(error, error + EVENT_BYTES, errorLength(history));
        }
        long eventAddress = firstEventAddress + (long) eventCount * EVENT_BYTES;
        RawMemory.putLong(eventAddress, now);
        RawMemory.putInt(eventAddress + EVENT_DELIVERY_OFFSET, deliveryNumber);
        RawMemory.putByte(eventAddress + EVENT_TYPE_OFFSET, (byte) event.code());
        RawMemory.putByte(history + EVENT_COUNT_OFFSET, (byte) (eventCount + 1));
    }

    static void clearError(long history) {
        RawMemory.putShort(history + ERROR_LENGTH_OFFSET, (short) 0);
    }

    /** Replaces the error. The section must have capacity for it. */
    static void putError(long history, long error, int length) {
        RawMemory.putShort(history + ERROR_LENGTH_OFFSET, (short) length);
        RawMemory.copy(error, error(history), length);
    }

    static void recordDeadLettering(long history, int reason, long now) {
        int deadLetterCount = deadLetterCount(history) + 1;
        long firstMillis = deadLetterCount == 1 ? now : firstDeadLetteredMillis(history);
        setDeadLettering(history, reason, deadLetterCount, firstMillis, now);
    }

    static void setDeadLettering(long history, int reason, int count, long firstMillis, long lastMillis) {
        RawMemory.putByte(history, (byte) reason);
        RawMemory.putInt(history + DEAD_LETTER_COUNT_OFFSET, count);
        RawMemory.putLong(history + FIRST_DEAD_LETTERED_OFFSET, firstMillis);
        RawMemory.putLong(history + LAST_DEAD_LETTERED_OFFSET, lastMillis);
    }
}
