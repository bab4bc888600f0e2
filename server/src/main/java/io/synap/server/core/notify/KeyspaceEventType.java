package io.synap.server.core.notify;

import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The keyspace event types of keys and rooms, with their Redis names. The order is part of the on-disk format. */
public enum KeyspaceEventType {
    SET(KeyspaceEventFlags.STRING),
    APPEND(KeyspaceEventFlags.STRING),
    SETRANGE(KeyspaceEventFlags.STRING),
    /** Emitted for INCRBY, INCR, DECR and DECRBY. */
    INCRBY(KeyspaceEventFlags.STRING),
    INCRBYFLOAT(KeyspaceEventFlags.STRING),
    DEL(KeyspaceEventFlags.GENERIC),
    EXPIRE(KeyspaceEventFlags.GENERIC),
    PERSIST(KeyspaceEventFlags.GENERIC),
    RENAME_FROM(KeyspaceEventFlags.GENERIC),
    RENAME_TO(KeyspaceEventFlags.GENERIC),
    COPY_TO(KeyspaceEventFlags.GENERIC),
    EXPIRED(KeyspaceEventFlags.EXPIRED),
    EVICTED(KeyspaceEventFlags.EVICTED),
    /** Emitted before the event of the write that created the key. */
    NEW(KeyspaceEventFlags.NEW),
    KEYMISS(KeyspaceEventFlags.KEY_MISS),
    XADD(KeyspaceEventFlags.STREAM),
    XDEL(KeyspaceEventFlags.STREAM),
    XTRIM(KeyspaceEventFlags.STREAM),
    XSETID(KeyspaceEventFlags.STREAM),
    XGROUP_CREATE("xgroup-create"),
    XGROUP_SETID("xgroup-setid"),
    XGROUP_DESTROY("xgroup-destroy"),
    XGROUP_CREATECONSUMER("xgroup-createconsumer"),
    XGROUP_DELCONSUMER("xgroup-delconsumer"),
    MOVE_FROM(KeyspaceEventFlags.GENERIC),
    MOVE_TO(KeyspaceEventFlags.GENERIC),
    RESTORE(KeyspaceEventFlags.GENERIC),
    SETBIT(KeyspaceEventFlags.STRING),
    PFADD(KeyspaceEventFlags.STRING),
    HSET(KeyspaceEventFlags.HASH),
    HDEL(KeyspaceEventFlags.HASH),
    HINCRBY(KeyspaceEventFlags.HASH),
    HINCRBYFLOAT(KeyspaceEventFlags.HASH),
    HEXPIRE(KeyspaceEventFlags.HASH),
    HPERSIST(KeyspaceEventFlags.HASH),
    HEXPIRED(KeyspaceEventFlags.HASH),
    LPUSH(KeyspaceEventFlags.LIST),
    RPUSH(KeyspaceEventFlags.LIST),
    LPOP(KeyspaceEventFlags.LIST),
    RPOP(KeyspaceEventFlags.LIST),
    LINSERT(KeyspaceEventFlags.LIST),
    LSET(KeyspaceEventFlags.LIST),
    LREM(KeyspaceEventFlags.LIST),
    LTRIM(KeyspaceEventFlags.LIST),
    SORTSTORE(KeyspaceEventFlags.LIST),
    SADD(KeyspaceEventFlags.SET),
    SREM(KeyspaceEventFlags.SET),
    SPOP(KeyspaceEventFlags.SET),
    SINTERSTORE(KeyspaceEventFlags.SET),
    SUNIONSTORE(KeyspaceEventFlags.SET),
    SDIFFSTORE(KeyspaceEventFlags.SET),
    ZADD(KeyspaceEventFlags.SORTED_SET),
    ZINCR(KeyspaceEventFlags.SORTED_SET),
    ZREM(KeyspaceEventFlags.SORTED_SET),
    ZPOPMIN(KeyspaceEventFlags.SORTED_SET),
    ZPOPMAX(KeyspaceEventFlags.SORTED_SET),
    ZREMRANGEBYRANK(KeyspaceEventFlags.SORTED_SET),
    ZREMRANGEBYSCORE(KeyspaceEventFlags.SORTED_SET),
    ZREMRANGEBYLEX(KeyspaceEventFlags.SORTED_SET),
    ZINTERSTORE(KeyspaceEventFlags.SORTED_SET),
    ZUNIONSTORE(KeyspaceEventFlags.SORTED_SET),
    ZDIFFSTORE(KeyspaceEventFlags.SORTED_SET),
    ZRANGESTORE(KeyspaceEventFlags.SORTED_SET),
    GEORADIUSSTORE(KeyspaceEventFlags.SORTED_SET),
    GEOSEARCHSTORE(KeyspaceEventFlags.SORTED_SET),
    /** Suppresses the event, for the additional operations of a change that consists of several. */
    NONE(0);

    private static final KeyspaceEventType[] ALL = values();

    private final int bit;
    private final String text;

    KeyspaceEventType(int bit) {
        this.bit = bit;
        this.text = name().toLowerCase(Locale.ROOT);
    }

    KeyspaceEventType(String streamEvent) {
        this.bit = KeyspaceEventFlags.STREAM;
        this.text = streamEvent;
    }

    /**
     * Returns the event type that is set in an operation, or the default type of a collection change; null for other
     * operations.
     */
    public static @Nullable KeyspaceEventType of(long operation) {
        // An operation stores the ordinal plus 1; the value 0 means that no event type is set.
        int code = EncodedOperation.event(operation);
        if (code != 0) {
            return ALL[code - 1];
        }
        return EncodedOperation.type(operation) == OperationType.COLLECTION ? ofCollection(operation) : null;
    }

    private static KeyspaceEventType ofCollection(long operation) {
        CollectionVerb verb = CollectionVerb.of(operation);
        return switch (verb) {
            case PUSH_FIRST -> LPUSH;
            case INSERT -> LINSERT;
            case SET -> LSET;
            case EXPIRE -> HEXPIRE;
            case COPY -> COPY_TO;
            case PUT, REMOVE, REMOVE_RANGES ->
                switch (CollectionOperationWriter.type(operation)) {
                    case HASH -> verb.removes() ? HDEL : HSET;
                    case LIST -> verb.removes() ? LREM : RPUSH;
                    case SET -> verb.removes() ? SREM : SADD;
                    case SORTED_SET -> verb.removes() ? ZREM : ZADD;
                    case STRING -> throw new IllegalStateException("a string is not a collection");
                };
        };
    }

    /** Stores this event type in an encoded operation. */
    public void writeTo(long operation) {
        EncodedOperation.setEvent(operation, code() + 1);
    }

    @SuppressWarnings("EnumOrdinal") // The order is fixed.
    int code() {
        return ordinal();
    }

    /** The event's class, as a bit of {@link KeyspaceEventFlags}. */
    int bit() {
        return bit;
    }

    /** The event name: the message on a keyspace channel, and the suffix of the keyevent channel. */
    public String text() {
        return text;
    }
}
