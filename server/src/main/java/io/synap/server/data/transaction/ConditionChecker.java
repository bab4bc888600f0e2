package io.synap.server.data.transaction;

import static io.synap.server.data.transaction.TransactionDescriptors.ABSENT;
import static io.synap.server.data.transaction.TransactionDescriptors.AT_LEAST;
import static io.synap.server.data.transaction.TransactionDescriptors.AT_MOST;
import static io.synap.server.data.transaction.TransactionDescriptors.COMMITTED_OFFSET;
import static io.synap.server.data.transaction.TransactionDescriptors.EQUALS;
import static io.synap.server.data.transaction.TransactionDescriptors.WATCH;
import static io.synap.server.data.transaction.TransactionDescriptors.WATCH_RECEIPTS;
import static io.synap.server.data.transaction.TransactionDescriptors.WATCH_ROOMS;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.dispatch.NotFoundMessages;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Compares conditions with the data. Confined to one event loop. */
final class ConditionChecker {
    /** Parsing a decimal takes quadratic time. INCRBYFLOAT stores no longer ones. */
    private static final int NUMBER_CHARS_MAX = 5 * 1024;

    private final ShardAccessor accessor;
    private final CollectionCursor hash = new CollectionCursor();
    private final NativeByteString name = new NativeByteString();
    private final NativeByteString value = new NativeByteString();

    ConditionChecker(ShardAccessor accessor) {
        this.accessor = accessor;
    }

    /**
     * Returns null if the condition holds. The caller's shard transaction must hold the condition's shard.
     *
     * @param jsonMatcher the same one for all conditions of a transaction
     * @throws SynapException WRONG_TYPE, NOT_FLOAT, LIMIT_REACHED, GROUP_NOT_FOUND, PARTITION_NOT_FOUND, or NO_PERMISSION
     *     on the topic or room of a group
     */
    @Nullable
    FailedCondition check(Condition condition, EffectivePermissions permissions, JsonValueMatcher jsonMatcher) {
        try {
            return switch (condition) {
                case Condition.Always _ -> null;
                case Condition.KeyVersion version -> checkVersion(version);
                case Condition.RoomOffset offset -> checkRoom(offset);
                case Condition.Leases leases -> checkLeases(leases);
                case Condition.CommittedOffset offset -> checkOffset(offset, permissions);
                case Condition.OnValue onValue -> checkValue(onValue, jsonMatcher);
            };
        } finally {
            accessor.close();
        }
    }

    /** Returns 0 if the key is absent. It needs no transaction. */
    long versionOf(Bytes key) {
        try {
            long entry = accessor.openEntryWithoutTouch(load(key), key.length());
            return entry == 0 ? 0 : KeyValueEntry.version(entry);
        } finally {
            accessor.close();
        }
    }

    private @Nullable FailedCondition checkVersion(Condition.KeyVersion watch) {
        long version = versionOf(watch.key());
        return version == watch.version()
                ? null
                : new FailedCondition(WATCH, "a watched key has changed")
                        .with("key", watch.key())
                        .with("version", version);
    }

    private @Nullable FailedCondition checkRoom(Condition.RoomOffset watch) {
        StreamRoom room = accessor.openRoom(load(watch.room()), name.length());
        long nextOffset = room == null ? 0 : room.nextOffset();
        return nextOffset == watch.nextOffset()
                ? null
                : new FailedCondition(WATCH_ROOMS, "a watched room has changed")
                        .with("room", watch.room())
                        .with("next_offset", nextOffset);
    }

    private @Nullable FailedCondition checkLeases(Condition.Leases watch) {
        long address = load(watch.queue());
        Queue queue = accessor.open(address, name.length()).queues().find(address, name.length());
        if (queue == null) {
            return new FailedCondition(WATCH_RECEIPTS, "a watched queue does not exist").with("queue", watch.queue());
        }
        for (Condition.Leases.Receipt receipt : watch.receipts()) {
            if (!isLeased(queue, receipt)) {
                return new FailedCondition(WATCH_RECEIPTS, "the lease of a watched receipt has ended")
                        .with("queue", watch.queue())
                        .with("receipt", Bytes.utf8(receipt.text()));
            }
        }
        return null;
    }

    private static boolean isLeased(Queue queue, Condition.Leases.Receipt receipt) {
        long message = queue.find(receipt.messageId());
        return message != 0
                && QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && (receipt.delivery() == 0 || receipt.delivery() == QueueMessageBlock.deliveryNumber(message));
    }

    private @Nullable FailedCondition checkOffset(Condition.CommittedOffset guard, EffectivePermissions permissions) {
        long address = load(guard.group());
        ExclusiveGroupState group =
                accessor.open(address, name.length()).topics().group(address, name.length());
        if (group == null) {
            throw NotFoundMessages.error(
                    ErrorCode.GROUP_NOT_FOUND, guard.group().toString());
        }
        permissions.require(
                PermissionDomain.STREAM,
                Permission.READ,
                name.set(group.sourceName().toArray()));
        if (guard.partition() < 0 || guard.partition() >= group.partitions()) {
            throw NotFoundMessages.error(ErrorCode.PARTITION_NOT_FOUND, Long.toString(guard.partition()));
        }
        long stored = group.committed().get((int) guard.partition());
        OptionalLong committed = stored == ExclusiveGroupState.NONE ? OptionalLong.empty() : OptionalLong.of(stored);
        return committed.equals(guard.offset())
                ? null
                : new FailedCondition(COMMITTED_OFFSET, "the group has another committed offset")
                        .with("group_id", guard.group())
                        .with("partition_id", guard.partition())
                        .with("committed_offset", committed.isPresent() ? stored : null);
    }

    private @Nullable FailedCondition checkValue(Condition.OnValue condition, JsonValueMatcher jsonMatcher) {
        return switch (condition.comparison()) {
            case Condition.Absent(boolean isAbsent) ->
                exists(condition) != isAbsent
                        ? null
                        : failure(condition, ABSENT, isAbsent ? "exists" : "does not exist");
            case Condition.Equals equals ->
                isEqual(condition, equals, jsonMatcher)
                        ? null
                        : failure(condition, EQUALS, "does not have the required value");
            case Condition.Range range -> checkRange(condition, range);
        };
    }

    private boolean exists(Condition.OnValue condition) {
        return condition.field().isPresent()
                ? findField(condition.key(), condition.field().get())
                : accessor.existsLocked(load(condition.key()), name.length());
    }

    private boolean isEqual(Condition.OnValue condition, Condition.Equals equals, JsonValueMatcher jsonMatcher) {
        Bytes expected = equals.value();
        if (!equals.isJson()) {
            return Arrays.equals(read(condition, expected.length()), expected.toArray());
        }
        var stored = new JsonValueMatcher.StoredValue(condition.key(), condition.field(), versionOf(condition.key()));
        return jsonMatcher.matches(stored, bytesMax -> read(condition, bytesMax), expected);
    }

    private @Nullable FailedCondition checkRange(Condition.OnValue condition, Condition.Range range) {
        byte[] stored = read(condition, NUMBER_CHARS_MAX);
        BigDecimal number = stored == null
                ? BigDecimal.ZERO
                : parseNumber(new String(stored, StandardCharsets.US_ASCII))
                        .orElseThrow(() -> new SynapException(ErrorCode.NOT_FLOAT));
        if (range.atLeast().filter(bound -> number.compareTo(bound) < 0).isPresent()) {
            return failure(condition, AT_LEAST, "is below the required minimum");
        }
        if (range.atMost().filter(bound -> number.compareTo(bound) > 0).isPresent()) {
            return failure(condition, AT_MOST, "is above the required maximum");
        }
        return null;
    }

    /** Returns empty if the text is not a decimal number. */
    static Optional<BigDecimal> parseNumber(String text) {
        try {
            return text.length() > NUMBER_CHARS_MAX ? Optional.empty() : Optional.of(new BigDecimal(text));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    /** Returns the stored value, or null if it is absent. A longer one is cut one byte after {@code bytesMax}. */
    private byte @Nullable [] read(Condition.OnValue condition, int bytesMax) {
        if (condition.field().isPresent()) {
            return findField(condition.key(), condition.field().get())
                    ? RawMemory.toArray(hash.value(), Math.min(hash.valueLength(), bytesMax + 1))
                    : null;
        }
        long entry = accessor.findLocked(load(condition.key()), name.length(), ValueType.STRING);
        if (entry == 0) {
            return null;
        }
        int length = Math.min(KeyValueEntry.valueLength(entry), bytesMax + 1);
        KeyValueEntry.copyValue(entry, 0, length, value.reserve(length));
        byte[] stored = value.toArray();
        // Shrink the buffer, to free the copy of a large value.
        var _ = value.reserve(0);
        return stored;
    }

    /** Moves {@link #hash} to a field; false if it or its hash is absent. */
    private boolean findField(Bytes key, Bytes field) {
        int shard = HashSlots.shardOf(load(key), key.length());
        long entry = accessor.findLocked(shard, name.address(), key.length(), ValueType.HASH);
        return hash.open(accessor.shard(shard), entry, accessor.now()).find(load(field), field.length());
    }

    private static FailedCondition failure(Condition.OnValue condition, Field type, String reason) {
        String subject =
                condition.field().map(field -> "field " + quote(field) + " of ").orElse("");
        FailedCondition failed = new FailedCondition(type, subject + "key " + quote(condition.key()) + " " + reason)
                .with("key", condition.key());
        return condition.field().map(field -> failed.with("field", field)).orElse(failed);
    }

    private static String quote(Bytes text) {
        return "'" + JsonObjectReader.shorten(new String(text.toArray(), StandardCharsets.UTF_8)) + "'";
    }

    /** Copies a name into {@link #name}, and returns its address. */
    private long load(Bytes text) {
        return name.set(text.toArray()).address();
    }
}
