package io.synap.server.data.feed;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.QueueOperationCodec;
import io.synap.protocol.operation.RoomAppendCursor;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.log.WalTailer;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.feed.ChangeFeedEntry.Detail;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The changes made by one logged operation: as a rule one, but one for each expired key. Confined to the feed's thread and
 * reused. An object is created only for changes that a reader wants.
 */
final class OperationChangeDecoder {
    /** Maximum length of a value in a change. */
    static final int VALUE_BYTES_MAX = 64 * 1024;

    private static final int RECEIPT_BYTES = Long.BYTES + Integer.BYTES;

    private final ShardAccessor access;
    private final Supplier<ReplicationHistoryId> history;
    private final OperationBodyReader body = new OperationBodyReader();
    private final RoomAppendCursor events = new RoomAppendCursor();

    // The operation.
    private WalTailer at;
    private boolean withCursors;
    private long operation;
    private byte type;
    private @Nullable KeyspaceEventType event;
    private boolean expiring;
    private boolean over;

    // What happened.
    private ChangedObjectType family = ChangedObjectType.SYSTEM;
    private long name;
    private int nameLength;
    private boolean last;
    private @Nullable ChangeFeedEntry made;

    OperationChangeDecoder(ShardAccessor access, Supplier<ReplicationHistoryId> history, WalTailer first) {
        this.access = access;
        this.history = history;
        this.at = first;
    }

    /** Starts with the follower's operation; {@link #next} moves to its first change. */
    void of(WalTailer follower, boolean cursors) {
        at = follower;
        withCursors = cursors;
        operation = follower.operation();
        type = EncodedOperation.type(operation);
        event = KeyspaceEventType.of(operation);
        expiring = type == OperationType.ADVANCE && EncodedOperation.valueLength(operation) > 0;
        if (expiring) {
            body.of(operation);
        }
        // A flush of all shards is one change. Skipped numbers, seals and moves are none, and records are not for
        // clients.
        over = type == OperationType.SKIP
                || type == OperationType.REMEMBER
                || type == OperationType.ROOM_SEAL
                || type == OperationType.ROOM_RESEAL
                || OperationType.isOfMoves(type)
                || OperationType.isOfRecords(type)
                || (event == KeyspaceEventType.NONE && type != OperationType.ROOM_DELETE)
                || (isOfWholeDatabase() && isRepeatedNext());
    }

    private boolean isOfWholeDatabase() {
        return type == OperationType.FLUSH || type == OperationType.SWAP_DATABASES;
    }

    /** Whether the next part of the record does the same in a later shard. */
    private boolean isRepeatedNext() {
        long next = at.part() + 1 < at.parts() ? at.operation(at.part() + 1) : 0;
        return next != 0 && EncodedOperation.type(next) == type && EncodedOperation.database(next) == database();
    }

    int database() {
        return EncodedOperation.database(operation);
    }

    boolean affectsDatabaseZero() {
        return database() == 0 || (type == OperationType.SWAP_DATABASES && EncodedOperation.argument(operation) == 0);
    }

    /** Moves to the next change; false if there is none. */
    boolean next() {
        made = null;
        if (over) {
            return false;
        }
        if (expiring) {
            family = ChangedObjectType.KV;
            name = body.shortBytes();
            nameLength = body.bytesLength();
            over = !body.hasMore();
        } else {
            family = ChangeOperationNames.family(type);
            name = EncodedOperation.key(operation);
            nameLength = EncodedOperation.keyLength(operation);
            over = true;
        }
        last = over;
        return true;
    }

    ChangedObjectType family() {
        return family;
    }

    /** Whether the change has a name. */
    boolean named() {
        return expiring || (!isOfWholeDatabase() && family != ChangedObjectType.SYSTEM);
    }

    long name() {
        return name;
    }

    int nameLength() {
        return nameLength;
    }

    /** The change as an object, which all readers share. */
    ChangeFeedEntry change() {
        ChangeFeedEntry present = made;
        if (present == null) {
            present = new ChangeFeedEntry(
                    family,
                    word(),
                    database(),
                    Bytes.of(RawMemory.toArray(name, nameLength)),
                    at.shard(),
                    at.sequence(),
                    access.toWall(at.time()),
                    detail(),
                    withCursors && last ? new ChangeFeedPosition(history.get(), at.position()).cursor() : "");
            made = present;
        }
        return present;
    }

    private String word() {
        if (event != null && (type == OperationType.COLLECTION || type == OperationType.SET_RANGE)) {
            return event.text();
        }
        return switch (type) {
            case OperationType.ADVANCE -> expiring ? ChangeOperationNames.EXPIRED : ChangeOperationNames.of(type);
            case OperationType.DELETE -> {
                if (EncodedOperation.has(operation, OperationFlags.EVICTED)) {
                    yield ChangeOperationNames.EVICTED;
                }
                yield event == KeyspaceEventType.RENAME_FROM
                        ? ChangeOperationNames.RENAMED
                        : ChangeOperationNames.of(type);
            }
            case OperationType.ROOM_EXPIRE ->
                event == KeyspaceEventType.PERSIST ? ChangeOperationNames.PERSISTED : ChangeOperationNames.of(type);
            case OperationType.ROOM_DELETE, OperationType.ROOM_LEFT ->
                event == KeyspaceEventType.RENAME_FROM ? ChangeOperationNames.RENAMED : ChangeOperationNames.of(type);
            case OperationType.EXPIRE -> {
                if (!EncodedOperation.has(operation, OperationFlags.HAS_DEADLINE)) {
                    yield ChangeOperationNames.PERSISTED;
                }
                yield removesAtOnce() ? ChangeOperationNames.DELETED : ChangeOperationNames.of(type);
            }
            default -> ChangeOperationNames.of(type);
        };
    }

    /** A deadline in the past deletes the key. */
    private boolean removesAtOnce() {
        return type == OperationType.EXPIRE
                && EncodedOperation.has(operation, OperationFlags.HAS_DEADLINE)
                && EncodedOperation.deadline(operation) <= at.time();
    }

    /** The operation on the other key of a rename; 0 if this is no rename. The new key comes first, maybe in several operations. */
    long otherOfRename() {
        if (event != KeyspaceEventType.RENAME_TO && event != KeyspaceEventType.RENAME_FROM) {
            return 0;
        }
        int step = event == KeyspaceEventType.RENAME_TO ? 1 : -1;
        for (int part = at.part() + step; part >= 0 && part < at.parts(); part += step) {
            if (KeyspaceEventType.of(at.operation(part))
                    == (step > 0 ? KeyspaceEventType.RENAME_FROM : KeyspaceEventType.RENAME_TO)) {
                return at.operation(part);
            }
        }
        return 0;
    }

    private Detail detail() {
        long other = otherOfRename();
        if (other == 0) {
            return content();
        }
        return event == KeyspaceEventType.RENAME_TO
                ? new Detail.RenamedFrom(key(other), content())
                : new Detail.RenamedTo(key(other));
    }

    private Detail content() {
        return switch (type) {
            case OperationType.SET -> ofSet();
            case OperationType.COLLECTION -> new Detail.Collection(CollectionOperationWriter.type(operation));
            case OperationType.EXPIRE -> removesAtOnce() ? new Detail.None() : present();
            case OperationType.INCREMENT,
                    OperationType.INCREMENT_FLOAT,
                    OperationType.APPEND,
                    OperationType.SET_RANGE,
                    OperationType.TAKE -> present();
            case OperationType.QUEUE_PUBLISH -> new Detail.Count(QueueOperationCodec.messageCount(operation));
            case OperationType.QUEUE_ACK -> new Detail.Count(EncodedOperation.valueLength(operation) / RECEIPT_BYTES);
            case OperationType.ROOM_APPEND -> new Detail.Count(eventCount());
            default -> {
                if (type >= OperationType.SHARED_FIRST && type < OperationType.TOPIC_FIRST) {
                    yield new Detail.InGroup(Bytes.of(body.of(operation).array()));
                }
                yield new Detail.None();
            }
        };
    }

    private Detail ofSet() {
        Detail value = EncodedOperation.has(operation, OperationFlags.KEEP_DEADLINE) ? present() : new Detail.None();
        if (!(value instanceof Detail.Value) && !(value instanceof Detail.LongValue)) {
            long deadline = access.toWall(EncodedOperation.deadline(operation));
            int length = EncodedOperation.valueLength(operation);
            value = length > VALUE_BYTES_MAX
                    ? new Detail.LongValue(length, deadline)
                    : new Detail.Value(
                            Bytes.of(RawMemory.toArray(EncodedOperation.value(operation), length)), deadline);
        }
        return value;
    }

    /** The present value of the key, if this operation made it. */
    private Detail present() {
        access.select(database());
        // The shard can be in another group by now.
        long entry = access.openAt(at.shard()).peek(name, nameLength, access.now());
        try {
            if (entry == 0 || KeyValueEntry.version(entry) != at.sequence()) {
                return new Detail.Superseded();
            }
            if (!KeyValueEntry.isString(entry)) {
                return new Detail.Collection(KeyValueEntry.type(entry));
            }
            int length = KeyValueEntry.valueLength(entry);
            long deadline = access.toWall(KeyValueEntry.deadline(entry));
            if (length > VALUE_BYTES_MAX) {
                return new Detail.LongValue(length, deadline);
            }
            long copy = access.scratch(length);
            KeyValueEntry.copyValue(entry, 0, length, copy);
            return new Detail.Value(Bytes.of(RawMemory.toArray(copy, length)), deadline);
        } finally {
            access.close();
        }
    }

    private int eventCount() {
        int count = 0;
        events.of(operation);
        while (events.next()) {
            count++;
        }
        return count;
    }

    private static Bytes key(long of) {
        return Bytes.of(RawMemory.toArray(EncodedOperation.key(of), EncodedOperation.keyLength(of)));
    }
}
