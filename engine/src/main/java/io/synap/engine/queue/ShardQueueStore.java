package io.synap.engine.queue;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.index.NameTable;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for the queues of a shard. Confined to the shard's lock, except {@link #usedBytes} and
 * {@link #count}.
 *
 * <p>{@link #execute} finds the {@link Queue} that an operation names, and dispatches to the publish, receive, ack,
 * adopt or import executor. It then reschedules the queue's next deadline, and notifies waiting consumers if messages can be received.
 * Lease expiry, delays, TTLs, redrives and the reopening of rate windows run in {@link #fireDueTimers}. All changes depend only on the operations and their
 * time, so replay gives the same state.
 *
 * <p>Each message is one off-heap block, unless it waits in a {@link PackedMessageList}. {@link QueueBacklog} holds a
 * queue's live messages and {@link DeadLetterStore} its dead letters. Both keep the messages in numbered pages, and an
 * open shard image (a snapshot) saves a page before it changes. All other indexes (ready lists, timers, leases, ordering
 * key chains) are derived from the messages, and are rebuilt on restore.
 *
 * <p>The undo journal gets a {@link Queue.BeforeImage} once for each transaction, and an entry for each changed
 * message, dead letter, deduplication id and consumer. A rollback does not visit the other messages.
 *
 * <p>Deleting or purging a queue detaches its data, which {@link #reclaimMemory} frees incrementally. An invalid
 * request is rejected through the outcome. An exception means a corrupt operation, image or state.
 */
public final class ShardQueueStore implements DataTypeStore {
    /** The number of dead letters that a redrive scans in the operation that starts it. Timers process the rest. */
    private static final int REDRIVE_FIRST_BATCH = 1_000;

    private final QueueMemory memory;
    private final UndoJournal journal;
    private final SharedQueueParts sharedParts;
    private final ReadinessListener readinessListener;
    private final ShardIncarnation incarnation;
    private final NameTable<Queue> queues;

    /** The next message ids of deleted queues, so that a recreated queue can continue its ids. */
    private final DeletedQueueTombstones tombstones;
    /** The queues by number. The numbers of deleted queues are reused. */
    private final List<@Nullable Queue> byNumber = new ArrayList<>();
    /** The queues with a pending timer, keyed by (deadline, queue number). */
    private final OrderedIndex schedule;

    private final SlabAllocator.BlockOwner relocator = this::relocateMessage;
    private final OperationBodyReader body = new OperationBodyReader();
    private final QueuePublishExecutor publisher = new QueuePublishExecutor();
    private final QueueReceiveExecutor receiver = new QueueReceiveExecutor();
    private final QueueAckExecutor ackExecutor = new QueueAckExecutor();
    private final QueueAdoptExecutor adoptExecutor = new QueueAdoptExecutor();
    private final QueueImportExecutor importExecutor = new QueueImportExecutor();
    private volatile int count;

    public ShardQueueStore(ShardResources resources) {
        memory = new QueueMemory(resources);
        journal = resources.journal();
        sharedParts = new SharedQueueParts(memory);
        readinessListener = resources.readiness();
        incarnation = resources.incarnation();
        queues = new NameTable<>(resources.hashSeed());
        tombstones = new DeletedQueueTombstones(memory.units, journal);
        schedule = new OrderedIndex(memory.nodes);
    }

    /** Sets the only listener, which is given this number of the shard. */
    public void setListener(int shard, QueueListener listener) {
        memory.events.setListener(shard, listener);
    }

    /** The queue with this name, null if there is none. */
    public @Nullable Queue find(long name, int length) {
        return queues.find(name, length);
    }

    /** Whether the queue exists and has a message that can be received within its delivery limits. */
    public boolean hasReady(byte[] name) {
        Queue queue = queues.find(name);
        return queue != null && queue.hasReady();
    }

    /** The queues whose names follow this one, in the unsigned order of names; all queues for null. */
    public Iterable<Queue> queuesAfter(byte @Nullable [] name) {
        return queues.after(name);
    }

    /** The number of queues. From any thread. */
    public int count() {
        return count;
    }

    /** Keeps a large payload readable after the lock is released. */
    public LargeValueHandle retainLarge(long message) {
        if (!QueueMessageBlock.isLarge(message)) {
            throw new IllegalArgumentException("the message's payload is not large");
        }
        return new LargeValueHandle(memory.largePayloads, QueueMessageBlock.largePayload(message));
    }

    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        byte type = EncodedOperation.type(operation);
        long name = EncodedOperation.keyAddress(operation);
        int nameLength = EncodedOperation.keyLength(operation);
        Queue queue = queues.find(name, nameLength);
        if (type == OperationType.QUEUE_CONFIGURE) {
            createOrConfigure(queue, operation, outcome);
            return;
        }
        if (queue == null) {
            outcome.markRejected(ErrorCode.QUEUE_NOT_FOUND, 0);
            return;
        }
        beforeChange(queue);
        if (type == OperationType.QUEUE_DELETE) {
            delete(queue, sequence, outcome);
            return;
        }
        boolean wasAtLimit = queue.isAtDeliveryLimit();
        dispatch(queue, operation, now, outcome, sink);
        // Under a limit, an operation can unblock a consumer even if no message became ready.
        boolean mayReceiveMore = wasAtLimit || (outcome.count() > 0 && queue.setting(QueueSetting.PREFETCH) > 0);
        rescheduleAndNotify(queue, outcome.applied() && mayReceiveMore);
    }

    private void dispatch(Queue queue, long operation, long now, OperationOutcome outcome, OperationResultSink sink) {
        byte type = EncodedOperation.type(operation);
        boolean isExtended = EncodedOperation.hasFlag(operation, OperationFlags.EXTENDED);
        switch (type) {
            case OperationType.QUEUE_PUBLISH -> publisher.publish(queue, operation, now, outcome);
            case OperationType.QUEUE_RECEIVE -> receiver.receive(queue, count, operation, now, outcome, sink);
            case OperationType.QUEUE_ACK -> {
                if (isExtended) {
                    ackExecutor.complete(queue, operation, now, outcome);
                } else {
                    ackExecutor.ack(queue, operation, now, outcome);
                }
            }
            case OperationType.QUEUE_NACK -> ackExecutor.nack(queue, operation, now, outcome);
            case OperationType.QUEUE_REJECT -> ackExecutor.reject(queue, operation, now, outcome);
            case OperationType.QUEUE_EXTEND -> {
                if (isExtended) {
                    ackExecutor.annotate(queue, operation, outcome);
                } else {
                    ackExecutor.extend(queue, operation, now, outcome);
                }
            }
            case OperationType.QUEUE_REDRIVE -> {
                if (QueueOperationCodec.promotes(operation)) {
                    ackExecutor.promote(queue, operation, now, outcome);
                } else {
                    ackExecutor.redrive(queue, operation, now, outcome);
                }
            }
            case OperationType.QUEUE_REMOVE -> ackExecutor.remove(queue, operation, now, outcome);
            case OperationType.QUEUE_PURGE -> purge(queue, operation, now, outcome);
            case OperationType.QUEUE_BEGIN_REDRIVE -> beginRedrive(queue, operation, now, outcome);
            case OperationType.QUEUE_END_REDRIVE -> endRedrive(queue, outcome);
            case OperationType.QUEUE_ADOPT -> {
                if (isExtended) {
                    importExecutor.execute(queue, operation, now, outcome);
                } else {
                    adoptExecutor.adopt(queue, operation, outcome);
                }
            }
            case OperationType.QUEUE_STORE_OUTCOME -> adoptExecutor.storeOutcome(queue, operation, now, outcome);
            default -> throw new IllegalArgumentException("unknown operation type " + type);
        }
    }

    /** Saves the queue's fields to the open images and to the undo journal. */
    private void beforeChange(Queue queue) {
        memory.units.beforeChange(queue);
        if (journal.isOpen() && queue.journalSerial != journal.serial()) {
            saveToJournal(queue);
        }
    }

    /** This entry precedes those of the queue's messages, so it is rolled back when the whole queue is restored. */
    private void saveToJournal(Queue queue) {
        queue.journalSerial = journal.serial();
        Queue.BeforeImage before = queue.new BeforeImage();
        journal.add(() -> {
            before.restore();
            schedule(queue, queue.nextDeadline());
            // The restored messages are not new, so they wake nobody.
            var _ = queue.backlog.getAndClearBecameReady();
        });
    }

    @Override
    public long growth(long operation, long now) {
        Queue queue = queues.find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        return switch (EncodedOperation.type(operation)) {
            case OperationType.QUEUE_PUBLISH -> queue == null ? 0 : publisher.growth(queue, operation, now);
            case OperationType.QUEUE_CONFIGURE -> queue == null ? DataTypeStore.super.growth(operation, now) : 0;
            case OperationType.QUEUE_ADOPT ->
                DataTypeStore.super.growth(operation, now) + QueueImportExecutor.indexBytesMax(operation);
            default -> DataTypeStore.super.growth(operation, now);
        };
    }

    /** Creates a queue or changes its settings. The outcome's number is 1 if the queue was created. */
    private void createOrConfigure(@Nullable Queue existing, long operation, OperationOutcome outcome) {
        body.wrap(operation);
        int modeAndFlags = body.getByte();
        ConfigureMode mode = ConfigureMode.ofCode(modeAndFlags);
        if (existing == null ? mode == ConfigureMode.UPDATE : mode == ConfigureMode.CREATE) {
            outcome.markRejected(existing == null ? ErrorCode.QUEUE_NOT_FOUND : ErrorCode.QUEUE_EXISTS, 0);
            return;
        }
        Queue queue = existing;
        if (queue == null) {
            int number = lowestUnusedNumber();
            if (number > QueueMessageBlock.QUEUE_NUMBER_MAX) {
                outcome.markRejected(ErrorCode.LIMIT_REACHED, 0);
                return;
            }
            byte[] name =
                    RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
            queue = new Queue(sharedParts, name, number);
            add(queue);
            long nextId = tombstones.takeNextId(name);
            queue.nextId =
                    Math.max((modeAndFlags & QueueOperationCodec.CONTINUES_IDS) != 0 ? nextId : 1, incarnation.start());
            outcome.markApplied(0);
            outcome.setNumber(1);
        } else {
            beforeChange(queue);
        }
        long[] settings = queue.copyOfSettings();
        while (body.hasMore()) {
            QueueSetting setting = QueueSetting.ofCode(body.getByte());
            long value = body.getLong();
            if (setting == null || !setting.allows(value)) {
                throw new IllegalStateException("an operation has an unknown setting or one out of range");
            }
            if (settings[setting.index()] != value) {
                settings[setting.index()] = value;
                outcome.markApplied(0);
            }
        }
        queue.replaceSettings(settings);
        rescheduleAndNotify(queue, outcome.applied());
    }

    private void add(Queue queue) {
        addByName(queue);
        indexByNumber(queue);
        count = queues.size();
        if (journal.isOpen()) {
            // The later entries have emptied the queue by then.
            journal.add(() -> remove(queue));
        }
    }

    private void addByName(Queue queue) {
        queues.add(queue);
        memory.units.add(queue);
        memory.used.add(queue.metadataBytes());
    }

    private void indexByNumber(Queue queue) {
        while (byNumber.size() <= queue.number) {
            byNumber.add(null);
        }
        byNumber.set(queue.number, queue);
    }

    /** The lowest free number, from 1 on. */
    private int lowestUnusedNumber() {
        int number = 1;
        while (number < byNumber.size() && byNumber.get(number) != null) {
            number++;
        }
        return number;
    }

    private void delete(Queue queue, long sequence, OperationOutcome outcome) {
        outcome.markApplied(0);
        outcome.setNumber(queue.depth() + queue.count(QueueMessageState.DEAD));
        queue.close();
        tombstones.add(queue, sequence);
        remove(queue);
        memory.events.emptied(queue);
    }

    private void remove(Queue queue) {
        if (journal.isOpen()) {
            journal.add(() -> add(queue));
        }
        schedule(queue, Long.MAX_VALUE);
        memory.used.add(-queue.metadataBytes());
        memory.units.remove(queue);
        queues.remove(queue);
        byNumber.set(queue.number, null);
        count = queues.size();
        // Clients that wait for the queue must learn that it was deleted.
        readinessListener.ready(Kind.QUEUE, queue.name());
    }

    private void purge(Queue queue, long operation, long now, OperationOutcome outcome) {
        int flags = body.wrap(operation).getByte();
        long purged = queue.purge(PurgeScope.ofCode(flags), (flags & QueueOperationCodec.CLEARS_DEDUP_IDS) != 0, now);
        if (purged > 0) {
            memory.events.emptied(queue);
            outcome.markApplied(0);
        }
        outcome.setNumber(purged);
    }

    private void beginRedrive(Queue queue, long operation, long now, OperationOutcome outcome) {
        if (queue.deadLetters.size() == 0) {
            return;
        }
        DeadLetterRedrive redrive = queue.ownRedrives().begin(queue.nextDeadLetterNumber, now, body.wrap(operation));
        if (redrive == null) {
            outcome.markRejected(ErrorCode.LIMIT_REACHED, 0);
            return;
        }
        var _ = DeliveryFailureHandler.redrive(queue, redrive, REDRIVE_FIRST_BATCH, now);
        outcome.markApplied(0);
        outcome.setNumber(redrive.status().redriven());
    }

    private static void endRedrive(Queue queue, OperationOutcome outcome) {
        if (queue.redrives.stop()) {
            outcome.markApplied(0);
            outcome.setNumber(1);
        }
    }

    /** Reschedules the queue and notifies waiting consumers. Must be called after each change of a queue. */
    private void rescheduleAndNotify(Queue queue, boolean mayReceiveMore) {
        schedule(queue, queue.nextDeadline());
        boolean becameReady = queue.backlog.getAndClearBecameReady();
        if ((becameReady || mayReceiveMore) && queue.hasReady()) {
            readinessListener.ready(Kind.QUEUE, queue.name());
        }
    }

    /** Moves the queue to this deadline in the schedule; Long.MAX_VALUE takes it out. */
    private void schedule(Queue queue, long deadline) {
        if (deadline == queue.scheduledDeadline) {
            return;
        }
        if (queue.scheduledDeadline != Long.MAX_VALUE) {
            var _ = schedule.remove(queue.scheduledDeadline, queue.number);
        }
        if (deadline != Long.MAX_VALUE) {
            schedule.insert(deadline, queue.number, 0);
        }
        queue.scheduledDeadline = deadline;
    }

    /** Advances the message ids of all queues, so that ids that a crash may have lost are not reused. */
    @Override
    public void skipPossiblyLostIds() {
        for (Queue queue : queues.all()) {
            beforeChange(queue);
            queue.startNextIdEpoch(incarnation);
        }
    }

    @Override
    public long nextDeadline() {
        return schedule.firstMajor();
    }

    /** Fires at most {@code limit} due timers, and returns how many. */
    @Override
    public long fireDueTimers(long limit, long sequence, long now) {
        long processed = 0;
        while (processed < limit && schedule.firstMajor() <= now) {
            Queue queue = queueByNumber((int) schedule.firstMinor());
            beforeChange(queue);
            long fired = QueueTimerProcessor.advance(queue, limit - processed, now);
            if (fired == 0) {
                throw new IllegalStateException("something is due in a queue but nothing was processed");
            }
            processed += fired;
            // Expired messages may have been in front of messages that can be received.
            rescheduleAndNotify(queue, /* mayReceiveMore= */ true);
        }
        return processed;
    }

    private Queue queueByNumber(int number) {
        Queue queue = number < byNumber.size() ? byNumber.get(number) : null;
        if (queue == null) {
            throw new IllegalStateException("no queue has number " + number);
        }
        return queue;
    }

    @Override
    public void restore(long item, int length) {
        if (EncodedOperation.type(item) == OperationType.QUEUE_IMAGE
                && DeletedQueueTombstones.isTombstone(body.wrap(item))) {
            tombstones.restore(
                    RawMemory.toArray(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item)), body);
            return;
        }
        Queue queue = queues.find(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item));
        if (queue == null) {
            byte[] name = RawMemory.toArray(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item));
            // Messages can precede their queue's metadata in a snapshot. Number 0 marks a queue whose metadata is not
            // restored yet.
            queue = new Queue(sharedParts, name, 0);
            addByName(queue);
        }
        switch (EncodedOperation.type(item)) {
            case OperationType.QUEUE_IMAGE -> {
                check(queue.number == 0, "a queue occurs twice");
                QueueImageCodec.restore(queue, item);
                check(
                        queue.number > 0 && queue.number <= QueueMessageBlock.QUEUE_NUMBER_MAX,
                        "a queue has no valid number");
            }
            case OperationType.QUEUE_MESSAGE_IMAGE -> {
                long source = QueueMessageImageCodec.checkedMessage(item);
                if (QueueMessageBlock.isOutcome(source)) {
                    check(QueueMessageExtensionSection.hasKey(source), "an outcome has no key");
                    queue.ownOutcomes().insert(QueueMessageImageCodec.restore(memory, source));
                } else if (QueueMessageBlock.isStagedResult(source)) {
                    queue.ownStagedResults().add(QueueMessageImageCodec.restore(memory, source));
                } else if (QueueMessageBlock.state(source) == QueueMessageState.DEAD) {
                    queue.ownDeadLetters().restore(QueueMessageImageCodec.restore(memory, source));
                } else {
                    queue.backlog.restore(source);
                }
            }
            case OperationType.QUEUE_TURN_IMAGE -> queue.backlog.ready().restoreTurns(item);
            case OperationType.QUEUE_DEDUP_IMAGE ->
                queue.ownDedup().restore(EncodedOperation.valueAddress(item), EncodedOperation.valueLength(item));
            default -> throw new IllegalStateException("an item has an unknown type");
        }
    }

    @Override
    public void restoreEnd() {
        for (Queue queue : queues.all()) {
            check(queue.number > 0, "a queue has messages but no description");
            check(
                    queue.number >= byNumber.size() || byNumber.get(queue.number) == null,
                    "two queues have the same number");
            indexByNumber(queue);
            queue.finishRestore();
            schedule(queue, queue.nextDeadline());
        }
        count = queues.size();
    }

    private static void check(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException("image of queues: " + message);
        }
    }

    @Override
    public long usedBytes() {
        return memory.used.get();
    }

    /** Sets {@link QueueMemory#packedDepthMin}. */
    void setPackedDepthMin(long depth) {
        memory.packedDepthMin = depth;
    }

    /** The physical bytes of blocks. */
    public long slabBytes() {
        return memory.slabBytes();
    }

    @Override
    public boolean reclaimMemory() {
        return memory.reclaimMemory(relocator);
    }

    /** Moves a message to another block; does nothing if the block is free. */
    private void relocateMessage(long block) {
        int number = QueueMessageBlock.queueNumber(block);
        Queue queue = number < byNumber.size() ? byNumber.get(number) : null;
        if (queue != null && !queue.backlog.tryRelocate(block) && !queue.deadLetters.move(block)) {
            var _ = queue.outcomes.tryRelocate(block) || queue.stagedResults.tryRelocate(block);
        }
    }

    @Override
    public long digest(ShardDigestRange range) {
        long digest = 0;
        for (Queue queue : queues.all()) {
            digest = QueueDigest.of(queue, digest, range);
        }
        return tombstones.digest(digest);
    }

    @Override
    public void reset() {
        memory.reset();
        schedule.clearWithoutFreeing();
        queues.clear();
        tombstones.reset();
        byNumber.clear();
        count = 0;
    }
}
