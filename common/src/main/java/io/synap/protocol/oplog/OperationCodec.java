package io.synap.protocol.oplog;

import static io.synap.protocol.oplog.OperationFlags.EVICTED;
import static io.synap.protocol.oplog.OperationFlags.HAS_ARGUMENT;
import static io.synap.protocol.oplog.OperationFlags.HAS_DEADLINE;
import static io.synap.protocol.oplog.OperationFlags.IF_ABSENT;
import static io.synap.protocol.oplog.OperationFlags.IF_EARLIER;
import static io.synap.protocol.oplog.OperationFlags.IF_LATER;
import static io.synap.protocol.oplog.OperationFlags.IF_PRESENT;
import static io.synap.protocol.oplog.OperationFlags.IF_VERSION;
import static io.synap.protocol.oplog.OperationFlags.KEEP_DEADLINE;
import static io.synap.protocol.oplog.OperationFlags.RETURN_OLD;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.ExpireRule;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.tiering.HistoryFileId;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Converts between an operation's binary form in the write-ahead log ({@link EncodedOperation}) and the decoded
 * {@link Operation} records. The {@code long} parameters {@code operation} and {@code target} are native memory
 * addresses. Thread-safe.
 */
public final class OperationCodec {
    private OperationCodec() {}

    /** An upper bound of what {@link #encode} writes for this operation, in bytes. */
    public static int encodedLengthMax(Operation operation) {
        int body = switch (operation) {
            case IdempotentOperation idempotent -> encodedLengthMax(idempotent.operation());
            case StreamOperation stream -> StreamOperationCodec.encodedLength(stream);
            case SharedGroupOperation group -> SharedGroupOperationCodec.encodedLength(group);
            case KvOperation.Set set -> set.key().length() + set.value().length();
            case KvOperation.Delete delete -> delete.key().length();
            case KvOperation.Expire expire -> expire.key().length();
            case KvOperation.Persist persist -> persist.key().length();
            case KvOperation.Increment increment -> increment.key().length();
            case KvOperation.IncrementFloat increment ->
                increment.key().length() + increment.delta().length();
            case KvOperation.Append append ->
                append.key().length() + append.value().length();
            case KvOperation.SetRange range ->
                range.key().length() + range.value().length();
            case KvOperation.AcquireTokens acquire -> acquire.key().length() + Long.BYTES;
            case KvOperation.Flush ignored -> 0;
            case CollectionOperation change -> change.encodeToNewWriter().length();
            case QueueOperation queue -> QueueOperationCodec.encodedLengthMax(queue);
            case TopicOperation topic -> encodeToNewWriter(topic).length();
            case SystemRecordOperation.Put put ->
                put.name().length() + put.value().length();
            case SystemRecordOperation.Remove remove -> remove.name().length();
            case ShardControlOperation.ExpireDueItems expiration ->
                expiration.expired().stream().mapToInt(key -> 2 + key.length()).sum();
            case ShardControlOperation.SkipSequences _, ShardControlOperation.StartIncarnation _ -> 0;
            case ShardControlOperation.CacheReply cacheReply ->
                cacheReply.reply().length();
            case ShardControlOperation.ForgetCachedValues _ -> 0;
            case ShardControlOperation.SetPlacement ignored -> 1 + Integer.BYTES + Long.BYTES;
            case ShardControlOperation.MigrationChunk chunk -> chunk.bytes().length();
            case ShardControlOperation.RetainHistoryFiles retain ->
                retain.fileIds().size() * ShardControlOperation.RetainHistoryFiles.FILE_ID_BYTES;
            case ShardControlOperation.LoadMigrationChunks ignored -> 0;
        };
        return EncodedOperation.PREFIX_BYTES_MAX + body;
    }

    /** Writes the canonical form at an address and returns its length in bytes. */
    public static int encode(Operation operation, long target) {
        return switch (operation) {
            case IdempotentOperation idempotent -> encodeIdempotent(idempotent, target);
            case StreamOperation stream -> StreamOperationCodec.encode(stream, target);
            case SharedGroupOperation group -> SharedGroupOperationCodec.encode(group, target);
            case KvOperation.Set set -> encodeSet(set, target);
            case KvOperation.Delete delete -> encodeDelete(delete, target);
            case KvOperation.Expire expire ->
                encodePlain(
                        target,
                        OperationType.EXPIRE,
                        HAS_DEADLINE | flagsOf(expire.rule()),
                        expire.key(),
                        Bytes.EMPTY,
                        expire.deadlineMillis(),
                        0);
            case KvOperation.Persist persist ->
                encodePlain(target, OperationType.EXPIRE, 0, persist.key(), Bytes.EMPTY, 0, 0);
            case KvOperation.Increment add ->
                encodePlain(target, OperationType.INCREMENT, HAS_ARGUMENT, add.key(), Bytes.EMPTY, 0, add.delta());
            case KvOperation.IncrementFloat add ->
                encodePlain(target, OperationType.INCREMENT_FLOAT, 0, add.key(), add.delta(), 0, 0);
            case KvOperation.Append append ->
                encodePlain(target, OperationType.APPEND, 0, append.key(), append.value(), 0, 0);
            case KvOperation.SetRange range ->
                encodePlain(
                        target, OperationType.SET_RANGE, HAS_ARGUMENT, range.key(), range.value(), 0, range.offset());
            case KvOperation.AcquireTokens acquire -> encodeAcquireTokens(acquire, target);
            case KvOperation.Flush ignored ->
                encodePlain(target, OperationType.FLUSH, 0, Bytes.EMPTY, Bytes.EMPTY, 0, 0);
            case CollectionOperation change -> change.encodeToNewWriter().copyTo(target);
            case QueueOperation queue -> QueueOperationCodec.encode(queue, target);
            case TopicOperation topic -> encodeToNewWriter(topic).copyTo(target);
            case SystemRecordOperation.Put put ->
                encodePlain(
                        target,
                        OperationType.RECORD_PUT,
                        HAS_ARGUMENT,
                        put.name(),
                        put.value(),
                        0,
                        put.expectedVersion());
            case SystemRecordOperation.Remove remove ->
                encodePlain(
                        target,
                        OperationType.RECORD_REMOVE,
                        HAS_ARGUMENT,
                        remove.name(),
                        Bytes.EMPTY,
                        0,
                        remove.expectedVersion());
            case ShardControlOperation.ExpireDueItems expiration -> encodeExpireDueItems(expiration, target);
            // This makes the shard's sequence numbers skip ahead after a crash.
            case ShardControlOperation.SkipSequences ignored ->
                encodePlain(target, OperationType.SKIP, 0, Bytes.EMPTY, Bytes.EMPTY, 0, 0);
            case ShardControlOperation.StartIncarnation start ->
                encodePlain(target, OperationType.SKIP, HAS_ARGUMENT, Bytes.EMPTY, Bytes.EMPTY, 0, start.incarnation());
            // This caches the reply to an idempotent request.
            case ShardControlOperation.CacheReply cacheReply ->
                encodePlain(
                        target,
                        OperationType.REMEMBER,
                        HAS_ARGUMENT,
                        Bytes.EMPTY,
                        cacheReply.reply(),
                        0,
                        cacheReply.command());
            case ShardControlOperation.ForgetCachedValues _ ->
                encodePlain(target, OperationType.REMEMBER, OperationFlags.EXTENDED, Bytes.EMPTY, Bytes.EMPTY, 0, 0);
            case ShardControlOperation.SetPlacement setPlacement -> encodePlacement(setPlacement.placement(), target);
            case ShardControlOperation.MigrationChunk chunk ->
                encodePlain(target, OperationType.MOVE_PIECE, 0, Bytes.EMPTY, chunk.bytes(), 0, 0);
            case ShardControlOperation.RetainHistoryFiles retain -> encodeRetainHistoryFiles(retain, target);
            case ShardControlOperation.LoadMigrationChunks load ->
                encodePlain(
                        target, OperationType.MOVE_LOAD, HAS_ARGUMENT, Bytes.EMPTY, Bytes.EMPTY, 0, load.sequence());
        };
    }

    /** Reads a well-formed operation ({@link EncodedOperation#isWellFormed}). */
    public static Operation decode(long operation) {
        Operation decoded = decodeWithoutSession(operation);
        return EncodedOperation.hasFlag(operation, OperationFlags.IN_SESSION)
                ? new IdempotentOperation(decoded, IdempotencyHeader.requestId(operation))
                : decoded;
    }

    private static Operation decodeWithoutSession(long operation) {
        byte type = EncodedOperation.type(operation);
        if (OperationType.isQueueType(type)) {
            return QueueOperationCodec.decode(operation);
        }
        if (type == OperationType.COLLECTION) {
            return CollectionOperation.decode(operation);
        }
        if (SharedGroupOperationCodec.isGroupOperation(type)) {
            return SharedGroupOperationCodec.decode(operation);
        }
        if (OperationType.isStreamType(type)) {
            return StreamOperationCodec.decode(operation);
        }
        return OperationType.isTopicType(type) ? TopicOperationCodec.decode(operation) : decodePlain(operation);
    }

    /** Decodes the operations that have no codec of their own. */
    private static Operation decodePlain(long operation) {
        int flags = EncodedOperation.flags(operation);
        Bytes key = copyBytes(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        Bytes value = copyBytes(EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation));
        long argument = EncodedOperation.argument(operation);
        return switch (EncodedOperation.type(operation)) {
            case OperationType.SET ->
                new KvOperation.Set(
                        key,
                        value,
                        expiryOf(flags, EncodedOperation.deadline(operation)),
                        conditionOf(flags, argument),
                        (flags & RETURN_OLD) != 0);
            case OperationType.DELETE ->
                new KvOperation.Delete(
                        key, conditionOf(flags, argument), (flags & EVICTED) != 0, (flags & RETURN_OLD) != 0);
            case OperationType.EXPIRE ->
                (flags & HAS_DEADLINE) == 0
                        ? new KvOperation.Persist(key)
                        : new KvOperation.Expire(key, EncodedOperation.deadline(operation), ruleOf(flags));
            case OperationType.INCREMENT -> new KvOperation.Increment(key, argument);
            case OperationType.INCREMENT_FLOAT -> new KvOperation.IncrementFloat(key, value);
            case OperationType.APPEND -> new KvOperation.Append(key, value);
            case OperationType.SET_RANGE -> new KvOperation.SetRange(key, argument, value);
            case OperationType.TAKE ->
                new KvOperation.AcquireTokens(
                        key, argument, RawMemory.getLong(EncodedOperation.valueAddress(operation)));
            case OperationType.FLUSH -> new KvOperation.Flush();
            case OperationType.ADVANCE ->
                new ShardControlOperation.ExpireDueItems(argument, readExpiredKeys(operation));
            case OperationType.SKIP ->
                EncodedOperation.startsIncarnation(operation)
                        ? new ShardControlOperation.StartIncarnation(EncodedOperation.argument(operation))
                        : new ShardControlOperation.SkipSequences();
            case OperationType.REMEMBER ->
                (flags & OperationFlags.EXTENDED) == 0
                        ? new ShardControlOperation.CacheReply(argument, value)
                        : new ShardControlOperation.ForgetCachedValues();
            case OperationType.MOVE_PLACE ->
                new ShardControlOperation.SetPlacement(readPlacement(new OperationBodyReader().wrap(operation)));
            case OperationType.MOVE_PIECE -> new ShardControlOperation.MigrationChunk(value);
            case OperationType.MOVE_HOLD ->
                new ShardControlOperation.RetainHistoryFiles(readRetainedFileIds(operation));
            case OperationType.MOVE_LOAD -> new ShardControlOperation.LoadMigrationChunks(argument);
            case OperationType.RECORD_PUT -> new SystemRecordOperation.Put(key, value, argument);
            case OperationType.RECORD_REMOVE -> new SystemRecordOperation.Remove(key, argument);
            default -> throw new IllegalArgumentException("unknown operation type " + EncodedOperation.type(operation));
        };
    }

    private static int encodeRetainHistoryFiles(ShardControlOperation.RetainHistoryFiles retain, long target) {
        ByteBuffer ids = ByteBuffer.allocate(
                        retain.fileIds().size() * ShardControlOperation.RetainHistoryFiles.FILE_ID_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN);
        retain.fileIds().forEach(fileId -> ids.putLong(fileId.high()).putLong(fileId.low()));
        return encodePlain(target, OperationType.MOVE_HOLD, 0, Bytes.EMPTY, Bytes.of(ids.array()), 0, 0);
    }

    /**
     * Returns the ids of the history files (stream segments on disk) that a MOVE_HOLD or HOLD_ITEM retains for a shard
     * migration.
     */
    public static List<HistoryFileId> readRetainedFileIds(long operation) {
        OperationBodyReader body = new OperationBodyReader().wrap(operation);
        return Stream.generate(() -> new HistoryFileId(body.getLong(), body.getLong()))
                .limit(EncodedOperation.valueLength(operation) / ShardControlOperation.RetainHistoryFiles.FILE_ID_BYTES)
                .toList();
    }

    private static int encodeIdempotent(IdempotentOperation idempotent, long target) {
        // Encodes at an offset of one header, so that inserting the header moves only the part before the key.
        long inner = target + IdempotencyHeader.BYTES;
        var _ = encode(idempotent.operation(), inner);
        IdempotentRequestId requestId = idempotent.stamp();
        IdempotencyHeader.copyWithHeader(
                inner,
                target,
                requestId.session().high(),
                requestId.session().low(),
                requestId.number(),
                requestId.answeredBelow(),
                requestId.part());
        return EncodedOperation.length(target);
    }

    private static int encodePlacement(ShardPlacement placement, long target) {
        OperationWriter writer = OperationWriter.forOneOperation().begin(OperationType.MOVE_PLACE, Bytes.EMPTY);
        var _ = writer.putByte(placement.state().code())
                .putInt(placement.group())
                .putLong(placement.epoch())
                .end();
        return writer.copyTo(target);
    }

    /** Reads a shard's placement (which Raft group serves it) from the body of an operation or a snapshot item. */
    public static ShardPlacement readPlacement(OperationBodyReader body) {
        // The fields are the placement state, the shard group and the placement epoch.
        return new ShardPlacement(ShardPlacement.State.ofCode(body.getByte()), body.getInt(), body.getLong());
    }

    private static OperationWriter encodeToNewWriter(TopicOperation operation) {
        OperationWriter writer = OperationWriter.forOneOperation();
        var _ = TopicOperationCodec.encode(operation, writer);
        return writer;
    }

    private static int encodeSet(KvOperation.Set set, long target) {
        int flags = flagsOf(set.condition()) | (set.returnOld() ? RETURN_OLD : 0);
        long deadline = 0;
        switch (set.expiry()) {
            case Expiry.None ignored -> {}
            case Expiry.Keep ignored -> flags |= KEEP_DEADLINE;
            case Expiry.At at -> {
                flags |= HAS_DEADLINE;
                deadline = at.deadlineMillis();
            }
        }
        return encodePlain(
                target, OperationType.SET, flags, set.key(), set.value(), deadline, argumentOf(set.condition()));
    }

    private static int encodeDelete(KvOperation.Delete delete, long target) {
        int flags =
                flagsOf(delete.condition()) | (delete.evicted() ? EVICTED : 0) | (delete.returnOld() ? RETURN_OLD : 0);
        return encodePlain(
                target, OperationType.DELETE, flags, delete.key(), Bytes.EMPTY, 0, argumentOf(delete.condition()));
    }

    /** Encodes a rate limiter request: its cost is the argument, and the limiter's capacity is the value. */
    private static int encodeAcquireTokens(KvOperation.AcquireTokens acquire, long target) {
        int length = acquire.key().length();
        long at = EncodedOperation.putPrefix(
                target, OperationType.TAKE, HAS_ARGUMENT, length, Long.BYTES, 0, acquire.costNanos());
        acquire.key().copyTo(at);
        RawMemory.putLong(at + length, acquire.capacityNanos());
        return EncodedOperation.length(target);
    }

    /** Encodes an advance of the shard's clock, with the expired keys, each preceded by a u16 length. */
    private static int encodeExpireDueItems(ShardControlOperation.ExpireDueItems expiration, long target) {
        OperationWriter writer = OperationWriter.forOneOperation();
        writer.begin(
                OperationType.ADVANCE,
                HAS_ARGUMENT,
                /* name= */ 0,
                /* nameLength= */ 0,
                /* deadline= */ 0,
                expiration.itemsMax());
        expiration.expired().forEach(writer::putShortBytes);
        var _ = writer.end();
        return writer.copyTo(target);
    }

    private static List<Bytes> readExpiredKeys(long operation) {
        List<Bytes> keys = new ArrayList<>();
        OperationBodyReader body = new OperationBodyReader().wrap(operation);
        while (body.hasMore()) {
            long key = body.nextShortBytesAddress();
            keys.add(copyBytes(key, body.lastBytesLength()));
        }
        return List.copyOf(keys);
    }

    /**
     * Writes an operation with a plain key and value, and returns its length in bytes. The deadline and the argument
     * are written only if the flags include HAS_DEADLINE and HAS_ARGUMENT; otherwise callers pass 0.
     */
    private static int encodePlain(
            long target, byte type, int flags, Bytes key, Bytes value, long deadline, long argument) {
        long at = EncodedOperation.putPrefix(target, type, flags, key.length(), value.length(), deadline, argument);
        key.copyTo(at);
        value.copyTo(at + key.length());
        return EncodedOperation.length(target);
    }

    private static Bytes copyBytes(long address, int length) {
        return Bytes.of(RawMemory.toArray(address, length));
    }

    private static int flagsOf(Condition condition) {
        return switch (condition) {
            case Condition.Always ignored -> 0;
            case Condition.IfAbsent ignored -> IF_ABSENT;
            case Condition.IfPresent ignored -> IF_PRESENT;
            case Condition.IfVersion ignored -> IF_VERSION | HAS_ARGUMENT;
        };
    }

    private static long argumentOf(Condition condition) {
        return condition instanceof Condition.IfVersion ifVersion ? ifVersion.version() : 0;
    }

    private static Condition conditionOf(int flags, long argument) {
        if ((flags & IF_ABSENT) != 0) {
            return new Condition.IfAbsent();
        }
        if ((flags & IF_PRESENT) != 0) {
            return new Condition.IfPresent();
        }
        return (flags & IF_VERSION) != 0 ? new Condition.IfVersion(argument) : new Condition.Always();
    }

    private static Expiry expiryOf(int flags, long deadline) {
        if ((flags & HAS_DEADLINE) != 0) {
            return new Expiry.At(deadline);
        }
        return (flags & KEEP_DEADLINE) != 0 ? new Expiry.Keep() : new Expiry.None();
    }

    private static int flagsOf(ExpireRule rule) {
        return switch (rule) {
            case ALWAYS -> 0;
            case IF_NONE -> IF_ABSENT;
            case IF_ANY -> IF_PRESENT;
            case IF_LATER -> IF_LATER;
            case IF_EARLIER -> IF_EARLIER;
        };
    }

    private static ExpireRule ruleOf(int flags) {
        if ((flags & IF_ABSENT) != 0) {
            return ExpireRule.IF_NONE;
        }
        if ((flags & IF_PRESENT) != 0) {
            return ExpireRule.IF_ANY;
        }
        if ((flags & IF_LATER) != 0) {
            return ExpireRule.IF_LATER;
        }
        return (flags & IF_EARLIER) != 0 ? ExpireRule.IF_EARLIER : ExpireRule.ALWAYS;
    }
}
