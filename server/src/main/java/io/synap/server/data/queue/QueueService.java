package io.synap.server.data.queue;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.OperationWriter;
import io.synap.protocol.operation.QueueOperation.Mode;
import io.synap.protocol.operation.QueueOperation.Scope;
import io.synap.protocol.operation.QueueOperationCodec;
import io.synap.protocol.operation.QueueSetting;
import io.synap.server.core.command.InternalQueues;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.InternalRoomRegistry;
import io.synap.server.core.node.ShardAccessor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The queue service for all transports. Confined to the thread of its accessor. Arguments must stay valid during the
 * call; an outcome is valid until the next call.
 *
 * <p>A SynapException such as INVALID_ARGUMENT, MESSAGE_TOO_LARGE or OUT_OF_MEMORY means that nothing was changed. An outcome
 * has a rejection if the queue refused the command, and an error for each message that the queue refused.
 */
public final class QueueService {
    private final ShardAccessor access;
    private final QueueLimits limits;
    private final OperationWriter writer = new OperationWriter();
    /** Messages in the operation that is being written. */
    private int messages;
    /** Flags of each message ID in that operation. */
    private long idFlags;

    private int shard;

    public QueueService(ShardAccessor access, QueueLimits limits) {
        this.access = access;
        this.limits = limits;
    }

    public ShardAccessor access() {
        return access;
    }

    /**
     * Creates a queue or changes its settings; the outcome's number is 1 if the queue was created. Rejections: QUEUE_EXISTS
     * with CREATE, QUEUE_NOT_FOUND with UPDATE, LIMIT_REACHED if the shard has 65,535 queues.
     *
     * @throws SynapException LIMIT_REACHED if the node has the maximum number of queues
     */
    public OperationOutcome configure(NativeRange queue, Mode mode, Map<QueueSetting, Long> changes) {
        QueueArgumentValidator.check(
                queue.length() > 0 && queue.length() <= QueueLimits.QUEUE_NAME_BYTES_MAX,
                "a queue's name has 1 to 512 bytes");
        begin(OperationType.QUEUE_CONFIGURE, queue);
        writer.putByte(mode.code() | QueueOperationCodec.CONTINUES_IDS);
        changes.forEach((setting, value) -> {
            QueueArgumentValidator.check(setting.allows(value), "a setting is out of range");
            writer.putByte(setting.code()).putLong(value);
        });
        if (mode != Mode.UPDATE && !exists(queue)) {
            RetainedHeapLimit.check();
            if (access.queueCount() >= limits.queuesMax()) {
                throw LimitHitCounter.QUEUES.refuses(new SynapException(ErrorCode.LIMIT_REACHED));
            }
        }
        return write(ShardAccessor.noSink());
    }

    /** Stops deliveries, or starts them again. */
    public OperationOutcome pause(NativeRange queue, boolean paused) {
        return configure(queue, Mode.UPDATE, Map.of(QueueSetting.PAUSED, paused ? 1L : 0L));
    }

    /** As {@link #delete(NativeRange)}, for a client: an internal queue needs {@code force}. */
    public OperationOutcome delete(NativeRange queue, boolean force) {
        if (!force && InternalQueues.isInternal(queue.toArray())) {
            throw InternalRoomRegistry.needsForce("queue");
        }
        return delete(queue);
    }

    /** Deletes a queue; the outcome's number is the number of its messages, including dead letters. */
    public OperationOutcome delete(NativeRange queue) {
        begin(OperationType.QUEUE_DELETE, queue);
        OperationOutcome outcome = write(ShardAccessor.noSink());
        access.deliveries().emptied(queue.address(), queue.length());
        return outcome;
    }

    /** Removes messages; the outcome's number is how many. */
    public OperationOutcome purge(NativeRange queue, Scope scope) {
        begin(OperationType.QUEUE_PURGE, queue);
        writer.putByte(scope.code() | QueueOperationCodec.FORGETS_DEDUP);
        OperationOutcome outcome = write(ShardAccessor.noSink());
        if (scope == Scope.ALL) {
            access.deliveries().emptied(queue.address(), queue.length());
        }
        return outcome;
    }

    /** Starts a batch; {@link #add} adds messages and {@link #publish} publishes them. */
    public void beginPublish(NativeRange queue) {
        begin(OperationType.QUEUE_PUBLISH, queue);
    }

    /** Adds a message without options. */
    public void add(NativeRange payload) {
        checkPayload(payload);
        writer.putByte(QueueOperationCodec.DROPS_BY_ID).putBytes(payload.address(), payload.length());
    }

    public void add(NativeRange payload, QueueMessageOptions options) {
        checkPayload(payload);
        options.writeTo(writer);
        writer.putBytes(payload.address(), payload.length());
    }

    private void checkPayload(NativeRange payload) {
        countMessage();
        if (payload.length() > access.messageLimit(limits.messageBytesMax())) {
            throw new SynapException(ErrorCode.MESSAGE_TOO_LARGE);
        }
    }

    /** The length of the operation that is being written, for {@link ShardAccessor#hasLogSpace}. */
    public long operationBytes() {
        return writer.bodyBytes();
    }

    /**
     * Publishes the whole batch or nothing. The outcome has an item for each message, see {@link #messageId} and {@link
     * #isDuplicate}. Rejections: QUEUE_NOT_FOUND, QUEUE_FULL, LIMIT_REACHED if the queue has no message ID left.
     *
     * @throws SynapException MESSAGE_TOO_LARGE if the batch would not fit into the empty queue
     */
    public OperationOutcome publish() {
        long operation = writer.end();
        OperationOutcome outcome = access.write(operation, ShardAccessor.noSink());
        boolean lacksCapacity =
                outcome.rejection() == ErrorCode.QUEUE_FULL || outcome.rejection() == ErrorCode.MESSAGE_TOO_LARGE;
        if (lacksCapacity && mayOvershoot(operation)) {
            // The flag raises the feature level of a standalone server, so it is only set where it is needed.
            EncodedOperation.allowOvershoot(operation);
            outcome = access.write(operation, ShardAccessor.noSink());
            access.transaction().noteQueueOvershoot();
        }
        if (outcome.rejection() == ErrorCode.MESSAGE_TOO_LARGE) {
            throw new SynapException(
                    ErrorCode.MESSAGE_TOO_LARGE,
                    (messages == 1 ? "the message is" : "the " + messages + " messages are")
                            + " larger than all that the queue may hold (max_depth, max_bytes)");
        }
        return outcome;
    }

    /** Jobs record a refused message as a failed run, so internal queues keep their limits. */
    private boolean mayOvershoot(long operation) {
        return access.transaction().followsWrite()
                && access.mayUseLevel(OperationType.QUEUE_OVERSHOOT_LEVEL)
                && !InternalQueues.isInternal(
                        RawMemory.toArray(EncodedOperation.key(operation), EncodedOperation.keyLength(operation)));
    }

    /** The ID of a published message; for a duplicate, the ID of the earlier message. */
    public static long messageId(OperationOutcome outcome, int item) {
        return Math.abs(outcome.itemNumber(item));
    }

    /** Whether a message was not published because its deduplication ID was known. */
    public static boolean isDuplicate(OperationOutcome outcome, int item) {
        return outcome.itemNumber(item) < 0;
    }

    /**
     * Delivers messages to the sink, as {@link io.synap.engine.queue.QueueMessageBlock}, under the shard's lock. The outcome's number is
     * how many; 0 if the queue is empty or paused, or the consumer has the maximum number of messages. Rejections:
     * QUEUE_NOT_FOUND, LIMIT_REACHED if too many consumers have messages in flight.
     *
     * @param leaseMillis 0 for the queue's setting
     * @param noAck whether delivery removes the messages
     */
    public OperationOutcome receive(
            NativeRange queue,
            NativeRange consumer,
            int messagesMax,
            long leaseMillis,
            boolean noAck,
            OperationResultSink sink) {
        QueueArgumentValidator.check(
                consumer.length() > 0 && consumer.length() <= QueueLimits.CONSUMER_NAME_BYTES_MAX,
                "a consumer's name has 1 to 256 bytes");
        checkCount(messagesMax);
        QueueArgumentValidator.check(
                leaseMillis >= 0 && leaseMillis <= QueueSetting.MILLIS_MAX, "the lease is out of range");
        begin(OperationType.QUEUE_RECEIVE, queue);
        writer.putByte(noAck ? 1 : 0)
                .putInt(messagesMax)
                .putLong(leaseMillis)
                .putBytes(consumer.address(), consumer.length());
        return write(sink);
    }

    /**
     * Admits the consumer of a request that leases messages. Subscriptions are admitted when they start.
     *
     * @throws SynapException LIMIT_REACHED if the consumer is unknown and the heap has no capacity for it
     */
    public void admit(NativeRange queue, NativeRange consumer, boolean noAck) {
        if (!noAck && RetainedHeapLimit.isReached()) {
            read(queue, found -> {
                if (found.consumersInFlight() >= RetainedHeapLimit.CONSUMERS_MIN
                        && !found.knowsConsumer(consumer.address(), consumer.length())) {
                    throw RetainedHeapLimit.refusal();
                }
            });
        }
    }

    /** Retains a large payload after the lock is released; call it only from the sink of a receive or a read. */
    public LargeValueHandle retainLarge(long message) {
        return access.shard(shard).queues().retainLarge(message);
    }

    /** Starts to acknowledge deliveries; {@link #addDelivery} and {@link #settle} follow. */
    public void beginAck(NativeRange queue) {
        begin(OperationType.QUEUE_ACK, queue);
    }

    /**
     * Starts to return deliveries to the queue; {@link #addDelivery} and {@link #settle} follow.
     *
     * @param delayMillis or {@link QueueOperationCodec#BACKOFF}, {@link QueueOperationCodec#RELEASE}, {@link QueueOperationCodec#BEHIND}, {@link
     *     QueueOperationCodec#LOST}
     * @param error null if the consumer reported no error
     */
    public void beginNack(NativeRange queue, long delayMillis, @Nullable NativeRange error) {
        QueueArgumentValidator.check(
                delayMillis == QueueOperationCodec.RELEASE
                        || delayMillis == QueueOperationCodec.BEHIND
                        || delayMillis == QueueOperationCodec.LOST
                        || (delayMillis >= QueueOperationCodec.BACKOFF && delayMillis <= QueueSetting.MILLIS_MAX),
                "the delay is out of range");
        begin(OperationType.QUEUE_NACK, queue);
        writer.putLong(delayMillis);
        putError(error);
    }

    /** Starts to turn deliveries into dead letters; {@link #addDelivery} and {@link #settle} follow. */
    public void beginReject(NativeRange queue, @Nullable NativeRange error) {
        begin(OperationType.QUEUE_REJECT, queue);
        putError(error);
    }

    private void putError(@Nullable NativeRange error) {
        if (error == null) {
            writer.putBytes(0, 0);
        } else {
            writer.putBytes(error.address(), access.keptErrorBytes(error));
        }
    }

    /** Starts to set new leases, counted from now; {@link #addDelivery} and {@link #settle} follow. */
    public void beginExtend(NativeRange queue, long leaseMillis) {
        QueueArgumentValidator.check(
                leaseMillis > 0 && leaseMillis <= QueueSetting.MILLIS_MAX, "the lease is out of range");
        begin(OperationType.QUEUE_EXTEND, queue);
        writer.putLong(leaseMillis);
    }

    /** Adds a delivery; delivery number 0 stands for the current delivery of the message. */
    public void addDelivery(long id, int deliveryNumber) {
        countMessage();
        writer.putLong(id).putInt(deliveryNumber);
    }

    /** Executes the operation that was started. Errors of items: MESSAGE_NOT_FOUND, LEASE_LOST. */
    public OperationOutcome settle() {
        long operation = writer.end();
        byte type = EncodedOperation.type(operation);
        var earlier =
                access.deliveries().earlier(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        OperationOutcome outcome = access.write(operation, ShardAccessor.noSink());
        if (type == OperationType.QUEUE_EXTEND) {
            long deadline = access.now() + RawMemory.getLong(EncodedOperation.value(operation));
            access.deliveries()
                    .extended(
                            EncodedOperation.key(operation), EncodedOperation.keyLength(operation), outcome, deadline);
        } else if (earlier != null && type != OperationType.QUEUE_REDRIVE && !outcome.deduplicated()) {
            // A recalled outcome is an old one: other consumers may have these messages by now.
            earlier.settled(outcome);
        }
        return outcome;
    }

    /** Starts to publish dead letters again; {@link #addId} and {@link #settle} follow. */
    public void beginRedrive(NativeRange queue) {
        begin(OperationType.QUEUE_REDRIVE, queue);
        idFlags = QueueOperationCodec.WITHOUT_TTL;
    }

    /**
     * Starts to remove messages; {@link #addId} and {@link #settle} follow.
     *
     * @param onlyDead whether only dead letters are found; else messages in any state
     */
    public void beginRemove(NativeRange queue, boolean onlyDead) {
        begin(OperationType.QUEUE_REMOVE, queue);
        idFlags = 0;
        writer.putByte((onlyDead ? 1 : 0) | QueueOperationCodec.FORGETS_DEDUP);
    }

    public void addId(long id) {
        countMessage();
        writer.putLong(id | idFlags);
    }

    /**
     * Starts a redrive, which publishes the present dead letters that match again; the outcome's number is how many were
     * published at once. The redrive halts if half of the messages die again. Other redrives continue. Rejections:
     * QUEUE_NOT_FOUND; LIMIT_REACHED if 16 redrives are active.
     *
     * @param reason null for any
     * @param error what the last error contains; null for any
     * @param diedFrom in the node's time
     * @param diedBefore in the node's time; 0 for no limit
     * @param messagesMax 0 for all
     * @param perSecond 0 for no limit
     */
    public OperationOutcome redriveMatching(
            NativeRange queue,
            @Nullable DeathReason reason,
            @Nullable NativeRange error,
            long diedFrom,
            long diedBefore,
            long messagesMax,
            int perSecond) {
        int errorLength = error == null ? 0 : error.length();
        QueueArgumentValidator.check(errorLength <= ErrorTextTruncator.BYTES_MAX, "the error is too long");
        QueueArgumentValidator.check(diedFrom >= 0 && diedBefore >= 0, "a time is out of range");
        QueueArgumentValidator.check(messagesMax >= 0 && perSecond >= 0, "the count or the rate is negative");
        begin(OperationType.QUEUE_BEGIN_REDRIVE, queue);
        int code = reason == null ? 0 : reason.code();
        writer.putByte(code | QueueOperationCodec.REDRIVES_BESIDE | QueueOperationCodec.REDRIVES_WITHOUT_TTL)
                .putBytes(error == null ? 0 : error.address(), errorLength)
                .putLong(diedFrom)
                .putLong(diedBefore)
                .putLong(messagesMax)
                .putInt(perSecond);
        return write(ShardAccessor.noSink());
    }

    /** Stops all redrives of a queue; the outcome's number is 1 if there was one. */
    public OperationOutcome endRedrive(NativeRange queue) {
        begin(OperationType.QUEUE_END_REDRIVE, queue);
        return write(ShardAccessor.noSink());
    }

    /**
     * Reads a queue under its shard's lock.
     *
     * @throws SynapException QUEUE_NOT_FOUND
     */
    public void read(NativeRange name, QueueReadCallback reader) {
        Shard opened = access.open(name.address(), name.length());
        shard = opened.index();
        try {
            Queue queue = opened.queues().find(name.address(), name.length());
            if (queue == null) {
                throw new SynapException(ErrorCode.QUEUE_NOT_FOUND);
            }
            reader.read(queue);
        } finally {
            access.close();
        }
    }

    public boolean exists(NativeRange queue) {
        Shard opened = access.open(queue.address(), queue.length());
        try {
            return opened.queues().find(queue.address(), queue.length()) != null;
        } finally {
            access.close();
        }
    }

    /**
     * Passes a message in any state to the sink; false if there is none.
     *
     * @throws SynapException QUEUE_NOT_FOUND
     */
    public boolean message(NativeRange name, long id, OperationResultSink sink) {
        boolean[] found = new boolean[1];
        read(name, queue -> {
            long message = queue.find(id);
            found[0] = message != 0;
            if (message != 0) {
                sink.value(message);
            }
        });
        return found[0];
    }

    /** When the lease of a message ends, in the node's time; 0 if it has none. */
    long leaseDeadline(NativeRange name, long id) {
        long[] deadline = new long[1];
        read(name, queue -> {
            long message = queue.find(id);
            deadline[0] = message == 0 ? 0 : QueueMessageBlock.leaseDeadline(message);
        });
        return deadline[0];
    }

    /**
     * Passes dead letters to the sink, the oldest first.
     *
     * @param cursor 0, or the result of the last call
     * @return the cursor of the next page; 0 at the end
     * @throws SynapException QUEUE_NOT_FOUND
     */
    public long deadLetters(NativeRange name, long cursor, int countMax, OperationResultSink sink) {
        checkCount(countMax);
        long[] next = new long[1];
        read(name, queue -> next[0] = queue.deadLetters(cursor, countMax, sink));
        return next[0];
    }

    /** As {@link #deadLetters}, for the messages in all other states. */
    public long messages(NativeRange name, long cursor, int countMax, OperationResultSink sink) {
        checkCount(countMax);
        long[] next = new long[1];
        read(name, queue -> next[0] = queue.messages(cursor, countMax, sink));
        return next[0];
    }

    /** The accepted names of the queues after a name, or of the first queues for null, in unsigned byte order. */
    public List<byte[]> names(byte @Nullable [] after, int countMax, Predicate<byte[]> accepted) {
        List<byte[]> names = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard opened = access.openAt(index);
            try {
                int taken = 0;
                for (Queue queue : opened.queues().after(after)) {
                    if (taken == countMax) {
                        break;
                    }
                    if (accepted.test(queue.name())) {
                        names.add(queue.name());
                        taken++;
                    }
                }
            } finally {
                access.close();
            }
        }
        names.sort(Arrays::compareUnsigned);
        return names.size() > countMax ? List.copyOf(names.subList(0, countMax)) : names;
    }

    private void begin(byte type, NativeRange queue) {
        messages = 0;
        writer.begin(type, queue.address(), queue.length());
        shard = HashSlots.shardOf(queue.address(), queue.length());
    }

    private void countMessage() {
        QueueArgumentValidator.check(++messages <= QueueLimits.BATCH_MAX, "more than 10000 messages at once");
    }

    private static void checkCount(int count) {
        QueueArgumentValidator.check(count > 0 && count <= QueueLimits.BATCH_MAX, "the count is not in 1 to 10000");
    }

    private OperationOutcome write(OperationResultSink sink) {
        return access.write(writer.end(), sink);
    }
}
