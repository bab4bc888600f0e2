package io.synap.server.data.stream;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.SharedGroupOperationCodec;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the events of a room (a stream) to the consumers of a shared group (a consumer group as in Redis Streams),
 * and acks, nacks, extends or claims deliveries. Confined to its accessor's thread. Outcomes are valid until the next
 * call. Commands fail like those of {@link SharedGroupService}.
 *
 * <p>Sinks receive each delivery as a {@link io.synap.engine.stream.GroupEventDelivery}. A missing consumer is created.
 * Sealed events are those that were moved from memory to history files; reading or claiming them can also fail as
 * described in {@link io.synap.server.core.node.HistoryReader}.
 */
public final class SharedGroupDeliveryService {
    /**
     * Options for claiming pending events, as in XCLAIM.
     *
     * @param idleMillis claims only events whose last delivery is at least this old
     * @param deliveredAt the delivery time to record, in node time; -1 for the current time
     * @param deliveries the delivery count to record; -1 to increment it
     * @param force whether to claim events even if they are not pending
     * @param justIds whether to return only ids, which does not count as a delivery
     * @param lastMillis with {@code lastNumber}, the id up to which the group counts as having read (LASTID); 0-0 for
     *     none
     */
    public record Claim(
            long idleMillis,
            long deliveredAt,
            long deliveries,
            boolean force,
            boolean justIds,
            long lastMillis,
            long lastNumber) {}

    private final ShardAccessor access;
    private final SharedGroupLimits limits;
    private final OperationWriter writer = new OperationWriter();
    private final NativeByteString roomName = new NativeByteString();
    private OperationResultSink ackLatencySink = ShardAccessor.noSink();

    /**
     * Whether this is the planning pass, in which reads and claims only record the sealed events that they will need.
     */
    private boolean isPlanning;

    SharedGroupDeliveryService(ShardAccessor access, SharedGroupLimits limits) {
        this.access = access;
        this.limits = limits;
    }

    /**
     * Executes several reads or claims as one transaction. All sealed events that they need are loaded before the first
     * change.
     *
     * @param plan makes the same calls as {@code work}; in this pass they change nothing and return empty outcomes
     */
    public void executeAtomically(List<byte[]> rooms, Runnable plan, Runnable work) {
        access.begin(
                rooms.stream().mapToLong(room -> 1L << HashSlots.shardOf(room)).reduce(0, (a, b) -> a | b));
        try {
            if (rooms.stream().anyMatch(this::mayNeedSealedEvents)) {
                access.historyReader().runWithPinnedEvents(() -> runPlanningPass(plan), work);
            } else {
                work.run();
            }
        } finally {
            access.commit();
        }
    }

    private boolean mayNeedSealedEvents(byte[] name) {
        try {
            StreamRoom room = access.openRoom(roomName.set(name).address(), name.length);
            RoomConsumerGroups groups = room == null ? null : room.groups();
            // Dead letters can also refer to events in history files.
            return room != null && groups != null && (room.sealedLength() > 0 || groups.hasRetainedEvents());
        } finally {
            access.close();
        }
    }

    private void runPlanningPass(Runnable calls) {
        isPlanning = true;
        try {
            calls.run();
        } finally {
            isPlanning = false;
        }
    }

    /** Sets a listener that receives, for each acknowledged event, the milliseconds since its delivery. */
    public void setAckLatencyListener(LongConsumer listener) {
        ackLatencySink = new OperationResultSink() {
            @Override
            public void value(long entry) {}

            @Override
            public void processed(long millis) {
                access.onCommit(listener, millis);
            }
        };
    }

    /**
     * Delivers events to a consumer: redeliveries first, then unread events. The outcome's number is their count.
     * Rejected when the group {@linkplain #isGroupFull is full}, and with LIMIT_REACHED when it has the maximum number
     * of consumers.
     *
     * @param countMax maximum number of events, at least 1
     * @param noAck whether the events count as acknowledged at once
     * @param leaseMillis the lease; 0 for the group's setting
     */
    public OperationOutcome read(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            int countMax,
            boolean noAck,
            long leaseMillis,
            OperationResultSink sink) {
        SharedGroupService.checkDuration("the lease", leaseMillis);
        admitConsumer(room, group, consumer);
        begin(OperationType.SHARED_READ, room, group);
        SharedGroupService.checkName(consumer);
        writer.putBytes(consumer.address(), consumer.length());
        SharedGroupOperationCodec.writeReadOptions(
                writer, clampCount(countMax), limits.readBytesMax(), noAck, leaseMillis, limits.consumersMax());
        OperationOutcome outcome = executeOrPlan(writer.end(), sink);
        ErrorCode rejection = outcome.rejection();
        // Record the refused read, so that a later command of this transaction cannot trim the undelivered events.
        if (rejection != null && rejection.isCapacityRefusal()) {
            access.transaction().noteRefusedRead(room);
        }
        return outcome;
    }

    /**
     * Whether a read was rejected because of pending_max or memory pressure. The room's waiters are signalled when that
     * condition ends.
     */
    public static boolean isGroupFull(OperationOutcome readOutcome) {
        // LIMIT_REACHED has a positive number for pending_max, unlike for the consumer limit.
        return readOutcome.rejection() == ErrorCode.OUT_OF_MEMORY
                || (readOutcome.rejection() == ErrorCode.LIMIT_REACHED && readOutcome.number() > 0);
    }

    /**
     * Returns the error for a read for which {@link #isGroupFull} is true. Both causes share one code, because a
     * consumer handles them alike.
     */
    public static SynapException groupFullError(@Nullable ErrorCode rejection) {
        if (rejection == ErrorCode.OUT_OF_MEMORY) {
            return LimitHitCounter.MEMORY.recordRefusal(new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "memory.max or memory.messages_percent_max is exceeded; acknowledge the group's pending events,"
                            + " purge its dead letters, or free memory"));
        }
        return new SynapException(
                ErrorCode.LIMIT_REACHED, "the group has as many unacknowledged events as its pending_max");
    }

    /** The error for a read that was rejected for another reason than {@link #isGroupFull}. */
    public SynapException rejectedReadError(ErrorCode code) {
        return code == ErrorCode.LIMIT_REACHED
                ? new SynapException(code, "the group has " + limits.consumersMax() + " consumers")
                : new SynapException(code);
    }

    /**
     * Redelivers a consumer's pending events after an id. See {@code GroupEventDelivery} for how events that the room
     * has removed are reported.
     */
    public OperationOutcome redeliverPending(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            long afterIdMillis,
            long afterIdSequence,
            int countMax,
            OperationResultSink sink) {
        admitConsumer(room, group, consumer);
        return executeOrPlan(
                new SharedGroupOperation.Reread(
                        Bytes.of(room),
                        SharedGroupService.validatedName(group),
                        SharedGroupService.validatedName(consumer),
                        afterIdMillis,
                        afterIdSequence,
                        clampCount(countMax),
                        limits.readBytesMax(),
                        limits.consumersMax()),
                sink);
    }

    /**
     * Resets the idle time of a consumer whose read or claim has returned nothing. The caller's transaction must hold
     * the room's shard.
     *
     * @param mayCreate whether to create a missing consumer; it is not created if a limit would refuse that
     */
    public void markSeen(NativeRange room, NativeRange group, NativeRange consumer, boolean mayCreate) {
        boolean creates;
        StreamRoom streamRoom = access.openRoom(room.address(), room.length());
        try {
            SharedConsumerGroup found = SharedGroupService.find(streamRoom == null ? null : streamRoom.groups(), group);
            GroupConsumer known = found == null ? null : found.consumer(consumer.address(), consumer.length());
            if (known != null) {
                known.markSeen(access.now());
            }
            creates = mayCreate
                    && found != null
                    && known == null
                    && found.consumerCount() < limits.consumersMax()
                    && !isRefusedByHeapLimit(found);
        } finally {
            access.close();
        }
        if (creates) {
            // A read of the pending events after the greatest id only creates its consumer. Like every read, and unlike
            // XGROUP CREATECONSUMER, it is admitted when memory is full.
            var _ = redeliverPending(room, group, consumer, -1, -1, 1, ShardAccessor.noSink());
        }
    }

    /**
     * Transfers pending events to a consumer; the outcome's number is their count. A forced claim can be rejected with
     * OUT_OF_MEMORY.
     */
    public OperationOutcome claim(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            Claim claim,
            List<Target.Id> ids,
            OperationResultSink sink) {
        admitConsumer(room, group, consumer);
        return executeOrPlan(
                new SharedGroupOperation.Claim(
                        Bytes.of(room),
                        SharedGroupService.validatedName(group),
                        SharedGroupService.validatedName(consumer),
                        Math.max(0, claim.idleMillis()),
                        claim.deliveredAt(),
                        claim.deliveries(),
                        claim.force(),
                        claim.justIds(),
                        claim.lastMillis(),
                        claim.lastNumber(),
                        limits.consumersMax(),
                        ids),
                sink);
    }

    /**
     * Transfers events that have been pending for at least {@code idleMillis} to a consumer, starting at an id. The
     * sink also receives removed events, and finally a cursor if there are more; see {@code GroupEventDelivery}. The
     * outcome's number is the count of transferred events.
     */
    public OperationOutcome autoClaim(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            long idleMillis,
            StreamIdCodec start,
            int countMax,
            boolean justIds,
            OperationResultSink sink) {
        admitConsumer(room, group, consumer);
        return executeOrPlan(
                new SharedGroupOperation.AutoClaim(
                        Bytes.of(room),
                        SharedGroupService.validatedName(group),
                        SharedGroupService.validatedName(consumer),
                        Math.max(0, idleMillis),
                        start.millis(),
                        start.sequence(),
                        clampCount(countMax),
                        limits.readBytesMax(),
                        justIds,
                        limits.consumersMax()),
                sink);
    }

    /** Begins an ack operation; {@link #addId} or {@link #addDelivery}, and then {@link #executeBatch} follow. */
    public SharedGroupDeliveryService beginAck(NativeRange room, NativeRange group) {
        begin(OperationType.SHARED_ACK, room, group);
        return this;
    }

    /**
     * Begins a nack operation, to be completed like {@link #beginAck}. With {@link Retry.Never} the events are rejected
     * instead of redelivered.
     */
    public SharedGroupDeliveryService beginNack(NativeRange room, NativeRange group, Retry retry, NativeRange error) {
        if (retry instanceof Retry.After after) {
            SharedGroupService.checkDuration("the delay", after.delayMillis());
        }
        begin(OperationType.SHARED_NACK, room, group);
        SharedGroupOperationCodec.writeRetry(writer, retry);
        writer.putBytes(access.storableError(error));
        return this;
    }

    /**
     * Begins a lease extension, to be completed like {@link #beginAck}.
     *
     * @param leaseMillis the lease, counted from the current time; 0 for the group's setting
     */
    public SharedGroupDeliveryService beginExtend(NativeRange room, NativeRange group, long leaseMillis) {
        SharedGroupService.checkDuration("the lease", leaseMillis);
        begin(OperationType.SHARED_EXTEND, room, group);
        writer.putLong(leaseMillis);
        return this;
    }

    /** Adds a pending event to the operation by its stream id, regardless of its consumer. */
    public void addId(long idMillis, long idSequence) {
        SharedGroupOperationCodec.writeTarget(writer, SharedGroupOperationCodec.TARGET_ID, idMillis, idSequence);
    }

    /** Adds a pending event to the operation by its offset and delivery number; number 0 matches any delivery. */
    public void addDelivery(long offset, long deliveryNumber) {
        SharedGroupOperationCodec.writeTarget(
                writer, SharedGroupOperationCodec.TARGET_DELIVERY, offset, deliveryNumber);
    }

    /**
     * Executes the operation that was begun. The outcome's number is the count of events that succeeded. Item errors:
     * EVENT_NOT_FOUND, LEASE_LOST. For an extension, an item's number is the lease deadline.
     */
    public OperationOutcome executeBatch() {
        return access.write(writer.end(), ackLatencySink);
    }

    /**
     * Checks that a consumer may be created. When the heap is full, a group with at least {@code CONSUMERS_MIN}
     * consumers accepts no further ones.
     *
     * @throws SynapException LIMIT_REACHED if the consumer is refused
     */
    void admitConsumer(NativeRange room, NativeRange group, NativeRange consumer) {
        if (!RetainedHeapLimit.isReached()) {
            return;
        }
        Shard shard = access.open(room.address(), room.length());
        try {
            StreamRoom streamRoom = shard.streams().find(room.address(), room.length());
            SharedConsumerGroup consumerGroup =
                    SharedGroupService.find(streamRoom == null ? null : streamRoom.groups(), group);
            if (consumerGroup != null
                    && isRefusedByHeapLimit(consumerGroup)
                    && consumerGroup.consumer(consumer.address(), consumer.length()) == null) {
                access.transaction().noteRefusedRead(room);
                throw RetainedHeapLimit.refusal();
            }
        } finally {
            access.close();
        }
    }

    private static boolean isRefusedByHeapLimit(SharedConsumerGroup group) {
        return RetainedHeapLimit.isReached() && group.consumerCount() >= RetainedHeapLimit.CONSUMERS_MIN;
    }

    private void begin(byte type, NativeRange room, NativeRange group) {
        SharedGroupService.checkName(group);
        writer.begin(type, room.address(), room.length()).putBytes(group.address(), group.length());
    }

    private int clampCount(int countMax) {
        return Math.max(1, Math.min(countMax, limits.countMax()));
    }

    private OperationOutcome executeOrPlan(SharedGroupOperation operation, OperationResultSink sink) {
        return executeOrPlan(SharedGroupOperationCodec.write(operation, writer), sink);
    }

    private OperationOutcome executeOrPlan(long operation, OperationResultSink sink) {
        if (!isPlanning) {
            return access.write(operation, sink);
        }
        access.historyReader().collectDeliveryRanges(operation);
        return new OperationOutcome();
    }
}
