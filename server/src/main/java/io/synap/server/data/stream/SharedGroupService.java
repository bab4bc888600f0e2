package io.synap.server.data.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperationCodec;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DeadLetterLimitUpgrade;
import io.synap.server.core.node.RestrictionException;
import io.synap.server.core.node.ShardAccessor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates, changes, deletes and inspects shared consumer groups and their consumers. A shared group distributes the
 * events of a room (a stream) among its consumers, as in Redis Streams. Confined to its accessor's thread. Outcomes are
 * valid until the next call.
 *
 * <p>Every command may be rejected with ROOM_NOT_FOUND and GROUP_NOT_FOUND. A command that throws
 * {@link SynapException} has changed nothing.
 */
public final class SharedGroupService {
    /** Maximum length of a group's or a consumer's name. */
    public static final int NAME_BYTES_MAX = 1024;

    /** Maximum number of pending events that one operation removes, which bounds how long it holds the lock. */
    private static final int ITEMS_PER_OPERATION = 1_000;

    private final ShardAccessor access;
    private final SharedGroupLimits limits;
    private final SharedGroupDeliveryService deliveries;
    private final StreamDeadLetterService deadLetters;
    private final OperationWriter writer = new OperationWriter();

    public SharedGroupService(ShardAccessor access, SharedGroupLimits limits) {
        this.access = access;
        this.limits = limits;
        this.deliveries = new SharedGroupDeliveryService(access, limits);
        this.deadLetters = new StreamDeadLetterService(access);
    }

    public ShardAccessor access() {
        return access;
    }

    public SharedGroupLimits limits() {
        return limits;
    }

    public SharedGroupDeliveryService deliveries() {
        return deliveries;
    }

    public StreamDeadLetterService deadLetters() {
        return deadLetters;
    }

    /** The configuration of a group that Redis commands create: no leases, retries or dead letters. */
    public Config redisGroupConfig() {
        return Config.withoutLeases(limits.pendingMax());
    }

    /**
     * Creates a group; rejected with GROUP_EXISTS, OFFSET_OUT_OF_RANGE.
     *
     * @param entriesRead how many of the room's events count as read; -1 for unknown
     * @param createRoom whether to create a missing room
     * @throws SynapException LIMIT_REACHED when the maximum number of groups exists
     */
    public OperationOutcome create(
            NativeRange room, NativeRange group, Config config, Start start, long entriesRead, boolean createRoom) {
        validate(config);
        DeadLetterLimitUpgrade.onLimitRequested(access, config.deadLettersMax());
        if (createRoom) {
            StreamLimits.checkName(room.length());
        }
        if (RetainedHeapLimit.isReached() && !exists(room, group)) {
            throw RetainedHeapLimit.refusal();
        }
        if (access.sharedGroupCount() >= limits.groupsMax() && !exists(room, group)) {
            throw StreamLimits.tooManyGroups(limits.groupsMax());
        }
        // A recreated group continues the delivery numbers of the deleted one, so that old receipts stay invalid.
        // Groups of Redis clients skip it, because those acknowledge by id and not by receipt.
        boolean continuesDeliveryNumbers = !config.equals(redisGroupConfig());
        return execute(new SharedGroupOperation.Create(
                Bytes.of(room),
                validatedName(group),
                config,
                start,
                entriesRead,
                createRoom,
                limits.groupsMax(),
                continuesDeliveryNumbers ? lastDeliveryNumberOfDeletedGroup(room, group) : 0));
    }

    /**
     * Returns the last delivery number of a deleted group with this name. A receipt consists of an offset and such a
     * number.
     */
    private long lastDeliveryNumberOfDeletedGroup(NativeRange room, NativeRange group) {
        try {
            return access.open(room.address(), room.length())
                    .streams()
                    .lastDeliveryOfDeleted(room.toArray(), group.toArray());
        } finally {
            access.close();
        }
    }

    private boolean exists(NativeRange room, NativeRange group) {
        try {
            StreamRoom streamRoom = access.openRoom(room.address(), room.length());
            return find(streamRoom == null ? null : streamRoom.groups(), group) != null;
        } finally {
            access.close();
        }
    }

    static @Nullable SharedConsumerGroup find(@Nullable RoomConsumerGroups groups, NativeRange group) {
        return groups == null ? null : groups.find(group.address(), group.length());
    }

    private void validate(Config config) {
        checkDuration("the lease", config.leaseMillis());
        checkDuration("the minimum backoff", config.backoffMinMillis());
        checkDuration("the maximum backoff", config.backoffMaxMillis());
        StreamLimits.checkNotNegative("the maximum of deliveries", (long) config.deliveriesMax());
        StreamLimits.checkNotNegative("the maximum of dead letters", (long) config.deadLettersMax());
        StreamLimits.checkRange("the maximum of pending events", config.pendingMax(), 1, limits.pendingMax());
    }

    static void checkDuration(String description, long millis) {
        if (millis < 0 || millis > Config.MILLIS_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    description + " must be from 0 to " + Config.MILLIS_MAX + " ms, not " + millis);
        }
    }

    /** Sets the position from which a group continues to read; rejected with OFFSET_OUT_OF_RANGE. */
    public OperationOutcome setPosition(NativeRange room, NativeRange group, Start start, long entriesRead) {
        return execute(new SharedGroupOperation.SetPosition(Bytes.of(room), validatedName(group), start, entriesRead));
    }

    public OperationOutcome delete(NativeRange room, NativeRange group) {
        return execute(new SharedGroupOperation.Delete(Bytes.of(room), validatedName(group)));
    }

    /** @param namesDeadLettersMax false if the request has only kept the group's current limit of dead letters */
    public OperationOutcome configure(NativeRange room, NativeRange group, Config config, boolean namesDeadLettersMax) {
        validate(config);
        if (namesDeadLettersMax) {
            DeadLetterLimitUpgrade.onLimitRequested(access, config.deadLettersMax());
        }
        return execute(new SharedGroupOperation.Configure(Bytes.of(room), validatedName(group), config));
    }

    /** The outcome's number is 1, or 0 when the consumer existed; rejected with LIMIT_REACHED. */
    public OperationOutcome createConsumer(NativeRange room, NativeRange group, NativeRange consumer) {
        deliveries.admitConsumer(room, group, consumer);
        return execute(new SharedGroupOperation.CreateConsumer(
                Bytes.of(room), validatedName(group), validatedName(consumer), limits.consumersMax()));
    }

    /**
     * Executes one step of deleting a consumer. The outcome's number is the count of pending events handled in this
     * step. The deletion is complete when the number of the outcome's only item is 0. Rejected with CONSUMER_NOT_FOUND.
     *
     * @param requeuesPending whether its pending events become available to other consumers; otherwise they count as
     *     acknowledged
     */
    public OperationOutcome deleteConsumerStep(
            NativeRange room, NativeRange group, NativeRange consumer, boolean requeuesPending) {
        return execute(new SharedGroupOperation.DeleteConsumer(
                Bytes.of(room), validatedName(group), validatedName(consumer), requeuesPending, ITEMS_PER_OPERATION));
    }

    /**
     * Reads a group's state while its shard is locked, so the reader must be fast; see {@link SharedConsumerGroup} for reading in slices.
     *
     * @throws SynapException ROOM_NOT_FOUND, GROUP_NOT_FOUND
     */
    public <T extends @Nullable Object> T withLockedGroup(
            NativeRange room, NativeRange group, Function<SharedConsumerGroup, T> reader) {
        return withLockedGroups(room, groups -> {
            SharedConsumerGroup consumerGroup = find(groups, group);
            if (consumerGroup == null) {
                throw new SynapException(ErrorCode.GROUP_NOT_FOUND);
            }
            return reader.apply(consumerGroup);
        });
    }

    /**
     * Reads the state of a room's groups while its shard is locked. The reader gets null when the room never had a group.
     *
     * @throws SynapException ROOM_NOT_FOUND
     */
    public <T extends @Nullable Object> T withLockedGroups(
            NativeRange room, Function<@Nullable RoomConsumerGroups, T> reader) {
        StreamRoom streamRoom = access.openRoom(room.address(), room.length());
        try {
            if (streamRoom == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            return reader.apply(streamRoom.groups());
        } finally {
            access.close();
        }
    }

    /** Validates and copies the name of a group or consumer. */
    static Bytes validatedName(NativeRange name) {
        checkName(name);
        return Bytes.of(name);
    }

    static void checkName(NativeRange name) {
        if (name.length() > NAME_BYTES_MAX) {
            throw new RestrictionException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the name of a group or consumer has at most " + NAME_BYTES_MAX + " bytes");
        }
    }

    private OperationOutcome execute(SharedGroupOperation operation) {
        return access.write(SharedGroupOperationCodec.write(operation, writer), ShardAccessor.noSink());
    }
}
