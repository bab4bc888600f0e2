package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.ImportedQueueMessage.Event;
import io.synap.protocol.oplog.ImportedQueueMessage.History;
import io.synap.protocol.oplog.ImportedQueueMessage.State;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;

/**
 * Executes an import, which adds the messages and dead letters of another state of a queue. Confined to its shard's
 * lock.
 *
 * <p>A message keeps its id, and so its place ahead of newer messages. Ids alone do not identify messages, because the
 * queue may have been created again, or on another server. A stored message is therefore the same only if its publish
 * time and its size match too. If another message has the id, the imported one gets the next free id.
 *
 * <p>The outcome has an item for each message: its id if it was added, 0 if the queue has it, -1 if an earlier import
 * has handled it, or KEY_EXISTS. An import evicts nothing, so it ends at the first message that gets QUEUE_FULL.
 */
final class QueueImportExecutor {
    private static final int INDEXES_BYTES_MAX = 4 * QueueMemory.INDEX_ITEM_BYTES + FairnessRotation.INDEXES_BYTES_MAX;

    private final OperationBodyReader body = new OperationBodyReader();
    private final IncomingQueueMessage incoming = new IncomingQueueMessage();
    private final QueueMessageExtensionFields fields = new QueueMessageExtensionFields();

    // The texts of the current message, in the operation.
    private long annotation;
    private int annotationLength;
    private long error;
    private int errorLength;

    void execute(Queue queue, long operation, long now, OperationOutcome outcome) {
        if (!queue.hasIdsLeft()) {
            outcome.markRejected(ErrorCode.LIMIT_REACHED, 0);
            return;
        }
        QueueImportProgress progressBefore = queue.importProgress;
        long nextIdBefore = queue.nextId;
        int count = body.wrap(operation).getInt();
        queue.importProgress = progressBefore.of(body.getLong());
        // No later publish and no renumbered message may take an id that a further batch brings.
        queue.nextId = Math.max(queue.nextId, body.getLong() + 1);
        boolean hasCapacity = true;
        for (int i = 0; i < count && hasCapacity; i++) {
            hasCapacity = importMessage(queue, readMessage(), now, outcome);
        }
        if (queue.nextId != nextIdBefore || !queue.importProgress.equals(progressBefore)) {
            // An import often follows a purge, whose messages are freed lazily.
            var _ = queue.memory.freeRetired(2 * outcome.count());
            outcome.markApplied(0);
        }
    }

    /** The memory that the messages of an import can take beyond their encoded size; 0 for another operation. */
    static long indexBytesMax(long operation) {
        return QueueOperationCodec.isImport(operation)
                ? (long) QueueOperationCodec.importedCount(operation) * INDEXES_BYTES_MAX
                : 0;
    }

    private State readMessage() {
        State state = State.read(body);
        annotation = body.nextShortBytesAddress();
        annotationLength = body.lastBytesLength();
        error = body.nextShortBytesAddress();
        errorLength = body.lastBytesLength();
        incoming.read(body);
        return state;
    }

    /** Adds or skips the current message, and returns false if the queue has no capacity for it. */
    private boolean importMessage(Queue queue, State state, long now, OperationOutcome outcome) {
        if (queue.importProgress.covers(state)) {
            outcome.addItem(null, -1);
            return true;
        }
        long stored = queue.findIncludingCancelled(state.id());
        long holder = stored != 0 ? stored : queue.findOutcome(state.id());
        boolean wasAppended = false;
        if (stored != 0 && isSameMessage(stored, state)) {
            outcome.addItem(null, 0);
        } else if (hasEnded(holder, state) || isKeyKnown(queue, state)) {
            outcome.addItem(ErrorCode.KEY_EXISTS, 0);
        } else if (isFull(queue, state)) {
            outcome.addItem(ErrorCode.QUEUE_FULL, 0);
            return false;
        } else {
            boolean keepsId = holder == 0
                    && (state.isDead() || !queue.importProgress.messages().appends());
            long id = keepsId ? state.id() : queue.nextId++;
            wasAppended = add(queue, state, id, now);
            outcome.addItem(null, id);
            outcome.setNumber(outcome.number() + 1);
        }
        queue.importProgress = queue.importProgress.after(state, wasAppended);
        return true;
    }

    private boolean isSameMessage(long stored, State state) {
        return QueueMessageBlock.publishedMillis(stored) == state.publishedMillis()
                && QueueMessageBlock.payloadLength(stored) == incoming.payloadLength;
    }

    private static boolean hasEnded(long holder, State state) {
        return holder != 0
                && QueueMessageBlock.isOutcome(holder)
                && QueueMessageBlock.publishedMillis(holder) == state.publishedMillis();
    }

    /** An outdated dead letter does not hold its key, so it conflicts with no other message. */
    private boolean isKeyKnown(Queue queue, State state) {
        return incoming.extension.keyLength > 0
                && !state.outdated()
                && queue.findByKey(incoming.extension.key, incoming.extension.keyLength) != 0;
    }

    private static boolean isFull(Queue queue, State state) {
        return state.isDead()
                ? queue.deadLetters.size() >= queue.setting(QueueSetting.DEAD_LETTERS_MAX)
                : queue.isFull();
    }

    /** Stores the current message, and returns whether it was appended instead of taking its former place. */
    private boolean add(Queue queue, State state, long id, long now) {
        long message = createBlock(queue, state, id);
        queue.dedup.onMessageImported(id);
        if (state.isDead()) {
            return addDeadLetter(queue, state, message);
        }
        queue.increment(QueueCounter.PUBLISHED, 1);
        queue.backlog.add(message, state.dueMillis(), now);
        boolean keepsId = id == state.id();
        if (keepsId && state.afterId() != 0 && QueueMessageBlock.state(message) == QueueMessageState.READY) {
            queue.backlog.ready().moveToTail(message, state.afterId(), ++queue.tailRequeueCount);
        }
        return !keepsId;
    }

    private static boolean addDeadLetter(Queue queue, State state, long message) {
        long number = state.deadLetterNumber();
        // A running redrive would republish a dead letter with a number from before its start.
        boolean keepsNumber = !queue.importProgress.deadLetters().appends()
                && number < queue.nextDeadLetterNumber
                && queue.deadLetters.get(number) == 0
                && queue.redrives.nextMillis() == Long.MAX_VALUE;
        QueueMessageBlock.setState(message, QueueMessageState.DEAD);
        QueueMessageBlock.setFirstStateWord(message, keepsNumber ? number : queue.nextDeadLetterNumber++);
        QueueMessageBlock.setOutdated(message, state.outdated());
        queue.ownDeadLetters().insert(message);
        return !keepsNumber;
    }

    private long createBlock(Queue queue, State state, long id) {
        // The queue's default TTL must not apply, and a TTL only reserves the field for the deadline.
        incoming.overrideTtl(state.ttlDeadlineMillis() == 0 ? 0 : 1);
        long message = QueueMessageBlockFactory.create(queue.memory, incoming, queue, id, state.publishedMillis());
        if (state.ttlDeadlineMillis() != 0) {
            QueueMessageBlock.setTtlDeadline(message, state.ttlDeadlineMillis());
        }
        message = withHistory(queue.memory, message, state.history());
        QueueMessageBlock.setDeliveries(message, state.deliveries(), state.deliveryCount());
        if (state.deliveredMillis() == 0 && annotationLength == 0) {
            return message;
        }
        fields.copyFrom(message);
        fields.deliveredMillis = state.deliveredMillis();
        fields.annotation = annotation;
        fields.annotationLength = annotationLength;
        long annotated = QueueMessageBlockFactory.withExtension(queue.memory, message, fields);
        queue.memory.freeReplaced(message);
        return annotated;
    }

    private long withHistory(QueueMemory memory, long block, History history) {
        long message = block;
        for (Event event : history.events()) {
            // An event records the delivery that the block has.
            QueueMessageBlock.setDeliveries(message, event.delivery(), /* count= */ 0);
            long copy = QueueMessageBlockFactory.withEvent(
                    memory,
                    message,
                    DeliveryHistoryEventType.ofCode(event.type()),
                    error,
                    errorLength,
                    /* reason= */ 0,
                    event.atMillis());
            memory.freeReplaced(message);
            message = copy;
        }
        if (history.reason() != 0) {
            DeliveryHistory.setDeadLettering(
                    QueueMessageBlock.historyAddress(message),
                    history.reason(),
                    history.deadLetterCount(),
                    history.firstDeadMillis(),
                    history.lastDeadMillis());
        }
        return message;
    }
}
