package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.queue.PlannedMessages;
import io.synap.engine.queue.Queue;
import io.synap.engine.stream.GroupDeliveryForecast;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.server.core.security.EffectivePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the limit errors of EXEC or {@code transaction.run} before the first change, because transactions have no
 * rollback. Confined to the thread of its accessor, whose shard transaction holds the locks and has changed nothing
 * yet.
 *
 * <p>The usual handler of a command runs until it would apply its first operation. A handler checks its limits and
 * reads stream events from disk before that point, so the dry run meets the same refusals and cache misses as the
 * execution. Errors that Redis also has, such as a wrong type, are left to the execution.
 *
 * <p>Each command sees the state before the transaction. A command is <em>dependent</em> if an earlier one may have
 * changed one of its names (keys, queues or rooms). Refusals that follow from the state are then ignored, so that a
 * transaction can acknowledge a message of a full queue and publish another one.
 */
public final class TransactionDryRun implements AutoCloseable {
    /** The prime multiplier of the polynomial name hash. */
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** The commands that can hit a limit even with small arguments, and that no command flag identifies. */
    private static final Set<String> LIMIT_PRONE_COMMANDS = Set.of(
            "APPEND",
            "SETRANGE",
            "SETBIT",
            "BITFIELD",
            "COPY",
            "RENAME",
            "RENAMENX",
            "MOVE",
            "DUMP",
            "RESTORE",
            "XGROUP",
            "XREADGROUP",
            "QREDRIVE",
            "PUBLISH",
            "SPUBLISH");

    private static final Set<String> QUEUE_PUBLISHES = Set.of("QPUBLISH", "QMPUBLISH");

    /** Once this many names have been changed, every command counts as dependent. */
    private static final int CHANGED_NAMES_MAX = 65_536;

    /** The number of commands whose cache misses one load serves. */
    private static final int BATCHED_MISSES_MAX = 64;

    final GroupDeliveryForecast deliveryForecast = new GroupDeliveryForecast();

    private final ShardAccessor access;

    /** The cache misses so far. They are loaded together, because each load repeats the whole transaction. */
    private @Nullable HistoryMissException batchedMiss;

    private int batchedMissCount;

    /**
     * The index of the first command that changes a name, keyed by the name's hash. A collision only makes a command
     * dependent.
     */
    private final Map<Long, Integer> firstWriterByNameHash = new HashMap<>();

    /** The messages that the transaction would add to each queue, accumulated to check the queue's capacity. */
    private final IdentityHashMap<Queue, PlannedMessages> plannedMessagesByQueue = new IdentityHashMap<>();

    private final Set<Long> createdRoomHashes = new HashSet<>();

    private int commandIndex;

    /** Whether an earlier command of the transaction may write or publish. */
    private boolean followsWriteOrPublish;

    /**
     * Whether any name may have been changed: by a script, by a write without names such as FLUSHDB, or because too
     * many names were recorded.
     */
    private boolean mayHaveChangedAll;

    private boolean isDependent;
    private boolean isRoomDenied;

    /**
     * Begins the dry run. For each command in order, call {@link #recordName}, optionally {@link #dryRunCommand}, and
     * {@link #endCommand}. Finally call {@link #throwIfEventsMissing}.
     */
    public TransactionDryRun(ShardAccessor access) {
        this.access = access;
        access.transaction.dryRun = this;
    }

    /** Whether the command may write or publish, so that a refusal after it would come too late. */
    public static boolean mayWriteOrPublish(CommandSpec command) {
        return command.mayWrite() || command.family() == CommandFamily.PUBSUB;
    }

    /**
     * Whether the command's handler has no side effect before its first operation. A topic handler, for example,
     * advances its partitioner.
     */
    public static boolean supportsDryRun(CommandSpec command) {
        return switch (command.family()) {
            case SCRIPT, TOPIC, PRESENCE, LOGS, CONNECTION, SERVER -> false;
            case PUBSUB -> LIMIT_PRONE_COMMANDS.contains(command.redisName());
            default -> hasNames(command);
        };
    }

    private static boolean hasNames(CommandSpec command) {
        return command.keys().hasKeys() || !command.resourceArguments().isEmpty();
    }

    /**
     * Whether a command with arguments of this size needs a dry run. Small key commands do not, so they have no extra
     * cost.
     */
    public static boolean needsDryRun(ShardAccessor access, CommandSpec command, long bytes) {
        if (!supportsDryRun(command)) {
            return false;
        }
        boolean isLarge = bytes
                > Math.min(EncodedOperation.KEY_BYTES_MAX, access.node.engine().valueBytesMax());
        // Redis's DENYOOM flag marks the commands that can add data.
        boolean addsMessages = command.domain() != PermissionDomain.KV && command.has(RedisCommandFlag.DENYOOM);
        boolean readsEvents =
                command.domain() == PermissionDomain.STREAM && (!command.writes() || command.returnsData());
        // Stream reads need a check only if tiered storage (history) is in use, because they may have to load events
        // from disk.
        return isLarge
                || addsMessages
                || LIMIT_PRONE_COMMANDS.contains(command.redisName())
                || (readsEvents && access.history().isUsed());
    }

    /** Whether a command also needs a check if one of its keys is a room, because the client may not change every room. */
    public static boolean needsDryRunIfKeyIsRoom(CommandSpec command, EffectivePermissions permissions) {
        return !permissions.allowsAll(PermissionDomain.STREAM, Permission.CONFIGURE)
                && command.domain() == PermissionDomain.KV
                && command.writes()
                && supportsDryRun(command);
    }

    /** Records that the current command lacks a permission on a room. */
    void noteDeniedRoom() {
        isRoomDenied = true;
    }

    boolean isDependent() {
        return isDependent;
    }

    /** Makes a refusal of the current command abort the transaction, even if the command is dependent. */
    public void markIndependent() {
        isDependent = false;
    }

    /** Records a key, queue or room that the current command uses. */
    public void recordName(CommandSpec command, long name, int length) {
        long hash = hash(name, length);
        isDependent |= firstWriterByNameHash.getOrDefault(hash, commandIndex) < commandIndex;
        // A queue publish does not make later commands dependent; its messages are added up in PlannedMessages instead.
        if (command.writes() && !mayHaveChangedAll && !QUEUE_PUBLISHES.contains(command.redisName())) {
            firstWriterByNameHash.putIfAbsent(hash, commandIndex);
            mayHaveChangedAll = firstWriterByNameHash.size() == CHANGED_NAMES_MAX;
        }
    }

    private static long hash(long name, int length) {
        long hash = length;
        for (int i = 0; i < length; i++) {
            hash = hash * HASH_MULTIPLIER + RawMemory.getByte(name + i);
        }
        return hash;
    }

    /**
     * Runs the handler of the current command. The caller discards its reply.
     *
     * @return whether the real execution will write the same reply
     * @throws SynapException if the whole transaction is refused, or must be retried
     */
    public boolean dryRunCommand(CommandSpec command, Runnable handler) {
        long savedOvercommitBytes = access.transaction.overcommitBytes;
        deliveryForecast.setMayFollowAck(isDependent);
        try {
            handler.run();
            return !isDependent;
        } catch (HistoryMissException e) {
            addToBatch(e);
            return false;
        } catch (SynapException e) {
            // A busy shard restarts the whole transaction. A refusal aborts it only if an earlier command may have
            // changed data; otherwise the real execution returns the refusal as this command's reply and blocks later
            // writes.
            if (e instanceof ShardBusyException || (followsWriteOrPublish && abortsTransaction(command, e))) {
                throw e;
            }
            return false;
        } finally {
            // Undo the handler's side effects on the accessor: admitted memory and pending notification state.
            access.transaction.overcommitBytes = savedOvercommitBytes;
            access.transaction.notifications.beginCommand();
            access.setNextEventType(null);
        }
    }

    /**
     * Whether this error aborts the whole transaction. The listed limit errors always do. The others depend on the
     * state, so they count only for an independent command.
     */
    private boolean abortsTransaction(CommandSpec command, SynapException error) {
        return switch (error.code()) {
            case QUEUE_FULL,
                    KEY_TOO_LARGE,
                    VALUE_TOO_LARGE,
                    MESSAGE_TOO_LARGE,
                    CHANNEL_TOO_LONG,
                    FEATURE_NOT_READY,
                    HISTORY_UNAVAILABLE,
                    HISTORY_UNREADABLE -> true;
            case REPLY_TOO_LARGE -> !isDependent;
            default ->
                !isDependent
                        && (isRoomDenied || ShardTransaction.blocksLaterWrites(error, command.isBlockingConsume()));
        };
    }

    private void addToBatch(HistoryMissException miss) {
        HistoryMissException combined = batchedMiss == null ? miss : batchedMiss.including(miss.ranges);
        if (!combined.isWithinLimits()) {
            // The retry reports the limit for the command that exceeds it.
            throwIfEventsMissing();
        }
        batchedMiss = combined;
        if (++batchedMissCount == BATCHED_MISSES_MAX) {
            throw combined;
        }
    }

    /** @throws HistoryMissException if a command needs sealed events that must be loaded first */
    public void throwIfEventsMissing() {
        if (batchedMiss != null) {
            throw batchedMiss;
        }
    }

    /** Ends the current command. */
    public void endCommand(CommandSpec command) {
        commandIndex++;
        isRoomDenied = false;
        followsWriteOrPublish |= mayWriteOrPublish(command);
        mayHaveChangedAll |= command.isScriptThatMayWrite() || (command.writes() && !hasNames(command));
        isDependent = mayHaveChangedAll;
    }

    /**
     * Records a room that the current command would create, and returns how many the transaction would create so far.
     */
    public int recordCreatedRoom(NativeRange name) {
        createdRoomHashes.add(hash(name.address(), name.length()));
        return createdRoomHashes.size();
    }

    /**
     * Returns the exception to throw instead of applying an operation: the limit error that the engine would give,
     * otherwise {@link #abortException()}.
     */
    SynapException abortException(Shard shard, long operation) {
        StorageEngine engine = access.node.engine();
        byte type = EncodedOperation.type(operation);
        if (OperationType.isKeyOperation(type)
                && (engine.exceedsValueLimit(operation) || growsAboveLimit(shard, operation))) {
            return new SynapException(ErrorCode.VALUE_TOO_LARGE);
        }
        Queue queue = type == OperationType.QUEUE_PUBLISH || (type == OperationType.QUEUE_REDRIVE && !isDependent)
                ? shard.queues().find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation))
                : null;
        // A dependent publish may overshoot the queue capacity, unless the queue is already over capacity.
        ErrorCode rejection = queue == null || (isDependent && !queue.exceedsBounds())
                ? null
                : plannedMessagesByQueue
                        .computeIfAbsent(queue, PlannedMessages::new)
                        .add(operation, access.now());
        if (rejection == ErrorCode.MESSAGE_TOO_LARGE) {
            return new SynapException(
                    rejection, "the messages are larger than all that the queue may hold (max_depth, max_bytes)");
        }
        return rejection == null ? abortException() : new SynapException(rejection);
    }

    /** Returns the exception that aborts a handler that has passed all its checks. {@link #dryRunCommand} ignores it. */
    SynapException abortException() {
        return new SynapException(ErrorCode.INTERNAL, "a dry run applies no operation");
    }

    /**
     * Whether an APPEND or SETRANGE would grow a string beyond the value size limit. The argument of SETRANGE is its
     * offset.
     */
    private boolean growsAboveLimit(Shard shard, long operation) {
        byte type = EncodedOperation.type(operation);
        int length = EncodedOperation.valueLength(operation);
        if ((type != OperationType.APPEND && type != OperationType.SET_RANGE) || length == 0) {
            return false;
        }
        long entry =
                shard.peek(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation), access.now());
        long currentLength = entry != 0 && KeyValueEntry.isString(entry) ? KeyValueEntry.valueLength(entry) : 0;
        int limit = access.node.engine().valueBytesMax();
        return type == OperationType.APPEND
                ? !isDependent && currentLength + length > limit
                : EncodedOperation.argument(operation) > Math.max(limit, currentLength) - length;
    }

    @Override
    public void close() {
        access.transaction.dryRun = null;
        access.transaction.roomsWithRefusedRead.clear();
    }
}
