package io.synap.server.data.stream;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.OperationWriter;
import io.synap.protocol.operation.SharedGroupOperation;
import io.synap.protocol.operation.SharedGroupOperation.Retry;
import io.synap.protocol.operation.SharedGroupOperation.Target;
import io.synap.protocol.operation.SharedGroupOperationCodec;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a room's events to the consumers of a shared group, and acknowledges, returns, extends or claims deliveries.
 * Confined to its accessor's thread. Outcomes are valid until the next call. Commands fail as those of
 * {@link SharedGroupService}.
 *
 * <p>Sinks receive each delivery as {@link io.synap.engine.stream.GroupEventDelivery}. A missing consumer is created.
 * Reads and claims of sealed events can fail as {@link io.synap.server.core.node.HistoryReader}.
 */
public final class SharedGroupDeliveryService {
    /**
     * Options for claiming pending events.
     *
     * @param idleMillis only events whose last delivery is at least this old
     * @param deliveredAt the time of delivery to record, in the node's time; -1 for the present time
     * @param deliveries the number of deliveries to record; -1 to add one
     * @param force whether to make events pending that are not
     * @param justIds whether to return only ids, which does not count as a delivery
     * @param lastMillis with {@code lastNumber} an id up to which the group counts as having read; 0-0 for none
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
    private OperationResultSink settled = ShardAccessor.noSink();

    /** Whether reads and claims only note their sealed events. */
    private boolean isPlanning;

    SharedGroupDeliveryService(ShardAccessor access, SharedGroupLimits limits) {
        this.access = access;
        this.limits = limits;
    }

    /**
     * Executes several reads or claims as one transaction, which waits for all sealed events before its first change.
     *
     * @param plan makes the same calls as the work; they change nothing, and have no outcome
     */
    public void together(List<byte[]> rooms, Runnable plan, Runnable work) {
        access.begin(
                rooms.stream().mapToLong(room -> 1L << HashSlots.shardOf(room)).reduce(0, (a, b) -> a | b));
        try {
            if (rooms.stream().anyMatch(this::hasHistory)) {
                access.historyReader().together(() -> plan(plan), work);
            } else {
                work.run();
            }
        } finally {
            access.commit();
        }
    }

    private boolean hasHistory(byte[] name) {
        try {
            StreamRoom room = access.openRoom(roomName.set(name).address(), name.length);
            RoomConsumerGroups groups = room == null ? null : room.groups();
            // Dead letters can refer to runs.
            return room != null && groups != null && (room.sealedLength() > 0 || groups.keepsEvents());
        } finally {
            access.close();
        }
    }

    private void plan(Runnable calls) {
        isPlanning = true;
        try {
            calls.run();
        } finally {
            isPlanning = false;
        }
    }

    /** Tells a listener for each acknowledged event how long ago it was delivered, in milliseconds. */
    public void onProcessed(LongConsumer listener) {
        settled = new OperationResultSink() {
            @Override
            public void value(long entry) {}

            @Override
            public void processed(long millis) {
                listener.accept(millis);
            }
        };
    }

    /**
     * Delivers events to a consumer: first returned ones, then unread ones. The outcome's number is how many. Rejected when the
     * group {@linkplain #isGroupFull is full}, and with LIMIT_REACHED when it has its maximum of consumers.
     *
     * @param count maximum number of events, at least 1
     * @param noAck whether the events count as acknowledged at once
     * @param leaseMillis overrides the group's lease; 0 for the group's
     */
    public OperationOutcome read(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            int count,
            boolean noAck,
            long leaseMillis,
            OperationResultSink sink) {
        SharedGroupService.checkDuration("the lease", leaseMillis);
        admit(room, group, consumer);
        if (access.transaction().dryRun() != null && !noAck && isAtPendingMax(room, group)) {
            access.transaction().noteUnreadRoom(room);
        }
        begin(OperationType.SHARED_READ, room, group);
        SharedGroupService.checkName(consumer);
        writer.putBytes(consumer.address(), consumer.length());
        SharedGroupOperationCodec.writeRead(
                writer, bounded(count), limits.readBytesMax(), noAck, leaseMillis, limits.consumersMax());
        OperationOutcome outcome = execute(writer.end(), sink);
        ErrorCode rejection = outcome.rejection();
        if (rejection != null && rejection.isCapacityRefusal()) {
            access.transaction().noteUnreadRoom(room);
        }
        return outcome;
    }

    /** A dry run applies no operation, so no outcome tells it that the group would refuse a read. */
    private boolean isAtPendingMax(NativeRange room, NativeRange group) {
        try {
            StreamRoom found = access.openRoom(room.address(), room.length());
            RoomConsumerGroups all = found == null ? null : found.groups();
            SharedConsumerGroup its = all == null ? null : all.find(group.address(), group.length());
            return its != null && its.isFull() && its.availableCount() == 0 && its.lag() > 0;
        } finally {
            access.close();
        }
    }

    /** Whether a read was rejected because of pending_max or memory pressure. Its room is signalled when that ends. */
    public static boolean isGroupFull(OperationOutcome read) {
        return read.rejection() == ErrorCode.OUT_OF_MEMORY
                || (read.rejection() == ErrorCode.LIMIT_REACHED && read.number() > 0);
    }

    /** The error for a rejection that {@link #isGroupFull}. It has one code, because a consumer handles both causes alike. */
    public static SynapException groupFull(@Nullable ErrorCode rejection) {
        if (rejection == ErrorCode.OUT_OF_MEMORY) {
            return LimitHitCounter.MEMORY.refuses(new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "memory.max or memory.messages_percent_max is exceeded; acknowledge the group's pending events,"
                            + " purge its dead letters, or free memory"));
        }
        return new SynapException(
                ErrorCode.LIMIT_REACHED, "the group has as many unacknowledged events as its pending_max");
    }

    /** The error for a read that was rejected for another reason than {@link #isGroupFull}. */
    public SynapException readRejection(ErrorCode code) {
        return code == ErrorCode.LIMIT_REACHED
                ? new SynapException(code, "the group has " + limits.consumersMax() + " consumers")
                : new SynapException(code);
    }

    /** Delivers a consumer's pending events after an id again; see Delivery for events that the room has removed. */
    public OperationOutcome reread(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            long afterMillis,
            long afterNumber,
            int count,
            OperationResultSink sink) {
        admit(room, group, consumer);
        return execute(
                new SharedGroupOperation.Reread(
                        Bytes.of(room),
                        SharedGroupService.name(group),
                        SharedGroupService.name(consumer),
                        afterMillis,
                        afterNumber,
                        bounded(count),
                        limits.readBytesMax(),
                        limits.consumersMax()),
                sink);
    }

    /** Moves pending events to a consumer; the outcome's number is how many. A forced claim can be rejected with OUT_OF_MEMORY. */
    public OperationOutcome claim(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            Claim claim,
            List<Target.Id> ids,
            OperationResultSink sink) {
        admit(room, group, consumer);
        return execute(
                new SharedGroupOperation.Claim(
                        Bytes.of(room),
                        SharedGroupService.name(group),
                        SharedGroupService.name(consumer),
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
     * Moves events that are pending for at least {@code idleMillis} to a consumer, from an id on. The sink also receives
     * removed events, and a cursor last when there are more; see Delivery. The outcome's number is how many were moved.
     */
    public OperationOutcome autoClaim(
            NativeRange room,
            NativeRange group,
            NativeRange consumer,
            long idleMillis,
            StreamIdCodec start,
            int count,
            boolean justIds,
            OperationResultSink sink) {
        admit(room, group, consumer);
        return execute(
                new SharedGroupOperation.AutoClaim(
                        Bytes.of(room),
                        SharedGroupService.name(group),
                        SharedGroupService.name(consumer),
                        Math.max(0, idleMillis),
                        start.millis(),
                        start.sequence(),
                        bounded(count),
                        limits.readBytesMax(),
                        justIds,
                        limits.consumersMax()),
                sink);
    }

    /** Starts an acknowledgement: name the events, then call {@link #settle}. */
    public SharedGroupDeliveryService beginAck(NativeRange room, NativeRange group) {
        begin(OperationType.SHARED_ACK, room, group);
        return this;
    }

    /** Starts to return events to the group: name them, then call {@link #settle}. {@link Retry.Never} rejects them. */
    public SharedGroupDeliveryService beginNack(NativeRange room, NativeRange group, Retry retry, NativeRange error) {
        if (retry instanceof Retry.After after) {
            SharedGroupService.checkDuration("the delay", after.delayMillis());
        }
        begin(OperationType.SHARED_NACK, room, group);
        SharedGroupOperationCodec.writeRetry(writer, retry);
        writer.putBytes(error.address(), access.keptErrorBytes(error));
        return this;
    }

    /**
     * Starts to extend leases: name the events, then call {@link #settle}.
     *
     * @param leaseMillis the lease from the present time on; 0 for the group's
     */
    public SharedGroupDeliveryService beginExtend(NativeRange room, NativeRange group, long leaseMillis) {
        SharedGroupService.checkDuration("the lease", leaseMillis);
        begin(OperationType.SHARED_EXTEND, room, group);
        writer.putLong(leaseMillis);
        return this;
    }

    /** Names a pending event by its id, whichever consumer has it. */
    public void id(long millis, long number) {
        SharedGroupOperationCodec.writeTarget(writer, SharedGroupOperationCodec.TARGET_ID, millis, number);
    }

    /** Names a pending event by its offset and the number of its delivery; 0 for any delivery. */
    public void delivery(long offset, long number) {
        SharedGroupOperationCodec.writeTarget(writer, SharedGroupOperationCodec.TARGET_DELIVERY, offset, number);
    }

    /**
     * Applies the command that was started to all events that were named. The outcome's number is how many succeeded. Its
     * items contain the errors, EVENT_NOT_FOUND or LEASE_LOST; for an extension, an item's number is when the lease ends.
     */
    public OperationOutcome settle() {
        return access.write(writer.end(), settled);
    }

    /** @throws SynapException LIMIT_REACHED if the consumer is missing and the heap has no capacity for it */
    void admit(NativeRange room, NativeRange group, NativeRange consumer) {
        if (!RetainedHeapLimit.isReached()) {
            return;
        }
        Shard shard = access.open(room.address(), room.length());
        try {
            StreamRoom found = shard.streams().find(room.address(), room.length());
            SharedConsumerGroup its = SharedGroupService.find(found == null ? null : found.groups(), group);
            if (its != null
                    && its.consumerCount() >= RetainedHeapLimit.CONSUMERS_MIN
                    && its.consumer(consumer.address(), consumer.length()) == null) {
                access.transaction().noteUnreadRoom(room);
                throw RetainedHeapLimit.refusal();
            }
        } finally {
            access.close();
        }
    }

    private void begin(byte type, NativeRange room, NativeRange group) {
        SharedGroupService.checkName(group);
        writer.begin(type, room.address(), room.length()).putBytes(group.address(), group.length());
    }

    private int bounded(int count) {
        return Math.max(1, Math.min(count, limits.countMax()));
    }

    private OperationOutcome execute(SharedGroupOperation operation, OperationResultSink sink) {
        return execute(SharedGroupOperationCodec.write(operation, writer), sink);
    }

    private OperationOutcome execute(long operation, OperationResultSink sink) {
        if (!isPlanning) {
            return access.write(operation, sink);
        }
        access.historyReader().plan(operation);
        return new OperationOutcome();
    }
}
