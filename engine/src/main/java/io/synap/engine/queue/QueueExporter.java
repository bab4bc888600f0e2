package io.synap.engine.queue;

import io.synap.engine.memory.KeyHash;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ImportedQueueMessage;
import io.synap.protocol.oplog.ImportedQueueMessage.Event;
import io.synap.protocol.oplog.ImportedQueueMessage.History;
import io.synap.protocol.oplog.ImportedQueueMessage.State;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Header;
import io.synap.protocol.oplog.QueueOperation.Message;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the messages or the dead letters of a queue as the batches of an {@linkplain QueueOperation.Import import}, in
 * their order. The queue must not change meanwhile. Confined to its shard's lock.
 *
 * <p>A leased message is exported as a ready one. If it has a successor, that replaces it, as at the end of any lease.
 */
public final class QueueExporter {
    private final Queue queue;
    private long source = 1;
    private long highestId;
    private long messageCount;

    public QueueExporter(Queue queue) {
        this.queue = queue;
        for (long id = nextMessageId(0); id >= 0; id = nextMessageId(id + 1)) {
            identify(queue.backlog.get(id));
            messageCount++;
        }
        source = KeyHash.mix(source, messageCount);
        queue.deadLetters.letters.forEachBlock(letter -> {
            identify(letter);
            source = KeyHash.mix(source, QueueMessageBlock.deadLetterNumber(letter));
        });
    }

    private void identify(long message) {
        long id = QueueMessageBlock.id(message);
        highestId = Math.max(highestId, id);
        source = KeyHash.mix(KeyHash.mix(source, id), QueueMessageBlock.publishedMillis(message));
        source = KeyHash.mix(source, QueueMessageBlock.payloadLength(message));
    }

    /** The number of messages or dead letters that are exported. */
    public long count(boolean dead) {
        return dead ? queue.deadLetters.size() : messageCount;
    }

    /**
     * Returns the next batch, which is empty at the end. Only a single message can exceed the size.
     *
     * @param after the {@linkplain State#position position} of the last message of the previous batch; 0 at the start
     */
    public QueueOperation.Import batch(boolean dead, long after, int countMax, long bytesMax) {
        List<ImportedQueueMessage> messages = new ArrayList<>();
        long position = after;
        long bytes = 0;
        while (messages.size() < countMax) {
            position = dead ? queue.deadLetters.ceiling(position + 1) : nextMessageId(position + 1);
            if (position < 0) {
                break;
            }
            ImportedQueueMessage message = export(dead ? queue.deadLetters.get(position) : queue.backlog.get(position));
            bytes += message.encodedLengthMax();
            if (bytes > bytesMax && !messages.isEmpty()) {
                break;
            }
            messages.add(message);
        }
        return new QueueOperation.Import(Bytes.of(queue.name()), source, highestId, messages);
    }

    private long nextMessageId(long from) {
        long id = queue.backlog.ceiling(from);
        while (id >= 0 && isNeverDeliveredAgain(queue.backlog.get(id))) {
            id = queue.backlog.ceiling(id + 1);
        }
        return id;
    }

    private boolean isNeverDeliveredAgain(long message) {
        return QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && (QueueMessageBlock.isCancelledLease(message) || queue.backlog.successorOf(message) != 0);
    }

    private static ImportedQueueMessage export(long block) {
        return new ImportedQueueMessage(
                state(block),
                copy(
                        QueueMessageExtensionSection.annotation(block),
                        QueueMessageExtensionSection.annotationLength(block)),
                copy(QueueMessageBlock.lastError(block), QueueMessageBlock.lastErrorLength(block)),
                message(block));
    }

    private static State state(long block) {
        boolean isDead = QueueMessageBlock.state(block) == QueueMessageState.DEAD;
        long ttlDeadline = QueueMessageBlock.ttlDeadline(block);
        int deliveryCount = QueueMessageBlock.deliveryCount(block);
        return new State(
                QueueMessageBlock.id(block),
                isDead ? QueueMessageBlock.deadLetterNumber(block) : 0,
                QueueMessageBlock.hasFlag(block, QueueMessageBlock.AT_TAIL)
                        ? QueueMessageBlock.firstStateWord(block)
                        : 0,
                QueueMessageBlock.publishedMillis(block),
                QueueMessageBlock.dueMillis(block, /* now= */ 0),
                ttlDeadline == Long.MAX_VALUE ? 0 : ttlDeadline,
                QueueMessageExtensionSection.deliveredMillis(block),
                // The total wraps around after a million deliveries.
                Math.max(deliveryCount, QueueMessageBlock.deliveriesTotal(block)),
                deliveryCount,
                isDead && QueueMessageBlock.isOutdated(block),
                history(block));
    }

    private static History history(long block) {
        List<Event> events = new ArrayList<>();
        QueueMessageBlock.visitHistory(
                block,
                (type, atMillis, delivery) ->
                        events.add(new Event(type.code(), atMillis, delivery & ImportedQueueMessage.DELIVERIES_MAX)));
        DeathReason reason = QueueMessageBlock.deadLetterReason(block);
        return new History(
                reason == null ? 0 : reason.code(),
                QueueMessageBlock.deadLetterCount(block),
                QueueMessageBlock.firstDeadLetteredMillis(block),
                QueueMessageBlock.lastDeadLetteredMillis(block),
                events);
    }

    private static Message message(long block) {
        List<Header> headers = new ArrayList<>();
        QueueMessageBlock.visitHeaders(
                block,
                (name, nameLength, value, valueLength) ->
                        headers.add(new Header(copy(name, nameLength), copy(value, valueLength))));
        QueueMessageExtension extension = new QueueMessageExtension(
                copy(QueueMessageExtensionSection.key(block), QueueMessageExtensionSection.keyLength(block)),
                copy(
                        QueueMessageExtensionSection.fairnessKey(block),
                        QueueMessageExtensionSection.fairnessKeyLength(block)),
                QueueMessageExtensionSection.isTrusted(block),
                copy(QueueMessageExtensionSection.origin(block), QueueMessageExtensionSection.originLength(block)),
                /* replace= */ false,
                /* delayMillisMax= */ 0);
        return new Message(
                payload(block),
                QueueMessageBlock.priority(block),
                /* delayMillis= */ 0,
                /* ttlMillis= */ 0,
                QueueMessageBlock.maxDeliveries(block),
                /* dedupId= */ Bytes.EMPTY,
                copy(QueueMessageBlock.orderingKey(block), QueueMessageBlock.orderingKeyLength(block)),
                headers,
                extension);
    }

    private static Bytes payload(long block) {
        int length = QueueMessageBlock.payloadLength(block);
        if (!QueueMessageBlock.isLarge(block)) {
            return copy(QueueMessageBlock.payload(block), length);
        }
        try (Arena arena = Arena.ofConfined()) {
            long contiguous = arena.allocate(length).address();
            QueueMessageBlock.copyPayload(block, 0, length, contiguous);
            return copy(contiguous, length);
        }
    }

    private static Bytes copy(long address, int length) {
        return length == 0 ? Bytes.EMPTY : Bytes.of(RawMemory.toArray(address, length));
    }
}
