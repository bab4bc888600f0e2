package io.synap.engine.queue;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.protocol.memory.RawMemory;

/**
 * Allocates and fills the off-heap blocks of queue messages. Stateless.
 *
 * <p>A block has a header, the optional sections (i64 TTL deadline, ordering key with a u16 length, headers with a u32
 * length, delivery history), and the payload or its address; see {@link QueueMessageBlock}.
 */
final class QueueMessageBlockFactory {
    private QueueMessageBlockFactory() {}

    /** A block for a message that is about to be published. */
    static long create(QueueMemory memory, IncomingQueueMessage newMessage, Queue queue, long id, long now) {
        long message = memory.allocateMessage(newMessage.blockBytes(queue));
        write(memory, newMessage, queue, id, now, message);
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> memory.free(message));
        }
        return message;
    }

    /** Like {@link #create}, but writes the block to this address. */
    static void write(
            QueueMemory memory, IncomingQueueMessage newMessage, Queue queue, long id, long now, long message) {
        boolean large = newMessage.isLarge();
        long ttl = newMessage.ttlMillis(queue);
        int flags = (ttl > 0 ? QueueMessageBlock.HAS_TTL : 0)
                | (newMessage.orderingKeyLength > 0 ? QueueMessageBlock.HAS_ORDERING_KEY : 0)
                | (newMessage.headersLength > 0 ? QueueMessageBlock.HAS_HEADERS : 0)
                | (large ? QueueMessageBlock.LARGE : 0);
        QueueMessageBlock.putHeader(
                message,
                id,
                queue.number,
                now,
                newMessage.maxDeliveries,
                newMessage.payloadLength,
                QueueMessageBlock.priorityAndFlags(newMessage.priority(queue), flags));
        long writeAddress = message + QueueMessageBlock.HEADER_BYTES;
        if (ttl > 0) {
            RawMemory.putLong(writeAddress, now + ttl);
            writeAddress += 8;
        }
        if (newMessage.orderingKeyLength > 0) {
            RawMemory.putShort(writeAddress, (short) newMessage.orderingKeyLength);
            RawMemory.copy(newMessage.orderingKey, writeAddress + 2, newMessage.orderingKeyLength);
            writeAddress += 2 + newMessage.orderingKeyLength;
        }
        if (newMessage.headersLength > 0) {
            RawMemory.putInt(writeAddress, newMessage.headersLength);
            RawMemory.copy(newMessage.headers, writeAddress + 4, newMessage.headersLength);
            writeAddress += 4 + newMessage.headersLength;
        }
        if (large) {
            RawMemory.putLong(writeAddress, allocateLargePayload(memory, newMessage.payload, newMessage.payloadLength));
        } else {
            RawMemory.copy(newMessage.payload, writeAddress, newMessage.payloadLength);
        }
    }

    static long allocateLargePayload(QueueMemory memory, long payload, int length) {
        long largeValue = memory.largePayloads.create(length);
        LargeValueAllocator.write(largeValue, 0, length, payload);
        return largeValue;
    }

    static long copyOf(QueueMemory memory, long message) {
        int length = QueueMessageBlock.length(message);
        long copy = memory.messages.allocate(length);
        RawMemory.copy(message, copy, length);
        return copy;
    }

    /** Gives a copied message its own copy of a large payload. */
    static void copyLargePayload(QueueMemory memory, long message) {
        int length = QueueMessageBlock.payloadLength(message);
        long largeValue = memory.largePayloads.create(length);
        LargeValueAllocator.copyPrefix(QueueMessageBlock.largePayload(message), largeValue, length);
        RawMemory.putLong(QueueMessageBlock.payload(message), largeValue);
    }

    /**
     * Returns a copy of a message with one more history event. The old block is not freed.
     *
     * @param errorLength the length of the error, or 0 to keep the previous error
     * @param reason the dead-letter reason code, or 0 if the message is not being dead-lettered
     */
    static long withEvent(
            QueueMemory memory,
            long message,
            DeliveryHistoryEventType event,
            long error,
            int errorLength,
            int reason,
            long now) {
        boolean hasHistory = QueueMessageBlock.hasFlag(message, QueueMessageBlock.HAS_HISTORY);
        long oldHistory = QueueMessageBlock.historyAddress(message);
        int oldHistoryBytes = hasHistory ? DeliveryHistory.bytes(oldHistory) : 0;
        int events =
                Math.min(DeliveryHistory.EVENTS_MAX, (hasHistory ? DeliveryHistory.eventCount(oldHistory) : 0) + 1);
        int oldErrorLength = hasHistory ? DeliveryHistory.errorLength(oldHistory) : 0;
        int newErrorLength = errorLength > 0 ? ErrorTextTruncator.truncatedLength(error, errorLength) : oldErrorLength;
        int newHistoryBytes = DeliveryHistory.HEADER_BYTES + events * DeliveryHistory.EVENT_BYTES + newErrorLength;
        int bytesBeforeHistory = (int) (oldHistory - message);
        int bytesAfterHistory = QueueMessageBlock.length(message) - bytesBeforeHistory - oldHistoryBytes;
        long copy = memory.messages.allocate(bytesBeforeHistory + newHistoryBytes + bytesAfterHistory);
        if (memory.journal.isOpen()) {
            // The journal keeps the old block, so a message that fails repeatedly takes more and more memory.
            memory.journal.add(() -> memory.messages.free(copy), QueueMessageBlock.length(message));
        }
        RawMemory.copy(message, copy, bytesBeforeHistory);
        QueueMessageBlock.setFlag(copy, QueueMessageBlock.HAS_HISTORY, /* on= */ true);
        long history = copy + bytesBeforeHistory;
        if (hasHistory) {
            // The error text ends the history. It is not copied if another error replaces it.
            RawMemory.copy(oldHistory, history, oldHistoryBytes - (errorLength > 0 ? oldErrorLength : 0));
        } else {
            DeliveryHistory.clear(history);
        }
        if (errorLength > 0) {
            DeliveryHistory.clearError(history);
        }
        DeliveryHistory.add(history, event, now, QueueMessageBlock.deliveriesTotal(message));
        if (errorLength > 0) {
            DeliveryHistory.putError(history, error, newErrorLength);
        }
        if (reason != 0) {
            DeliveryHistory.recordDeadLettering(history, reason, now);
        }
        RawMemory.copy(oldHistory + oldHistoryBytes, history + newHistoryBytes, bytesAfterHistory);
        return copy;
    }
}
