package io.synap.server.notify;

import io.synap.protocol.operation.CollectionVerb;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The events of keys and rooms by Redis' names. The order is part of the on-disk format. */
public enum KeyEvent {
    SET(EventClasses.STRING),
    APPEND(EventClasses.STRING),
    SETRANGE(EventClasses.STRING),
    /** Also for INCR, DECR and DECRBY. */
    INCRBY(EventClasses.STRING),
    INCRBYFLOAT(EventClasses.STRING),
    DEL(EventClasses.GENERIC),
    EXPIRE(EventClasses.GENERIC),
    PERSIST(EventClasses.GENERIC),
    RENAME_FROM(EventClasses.GENERIC),
    RENAME_TO(EventClasses.GENERIC),
    COPY_TO(EventClasses.GENERIC),
    EXPIRED(EventClasses.EXPIRED),
    EVICTED(EventClasses.EVICTED),
    /** Before the event that created the key. */
    NEW(EventClasses.NEW),
    KEYMISS(EventClasses.KEY_MISS),
    XADD(EventClasses.STREAM),
    XDEL(EventClasses.STREAM),
    XTRIM(EventClasses.STREAM),
    XSETID(EventClasses.STREAM),
    XGROUP_CREATE("xgroup-create"),
    XGROUP_SETID("xgroup-setid"),
    XGROUP_DESTROY("xgroup-destroy"),
    XGROUP_CREATECONSUMER("xgroup-createconsumer"),
    XGROUP_DELCONSUMER("xgroup-delconsumer"),
    MOVE_FROM(EventClasses.GENERIC),
    MOVE_TO(EventClasses.GENERIC),
    RESTORE(EventClasses.GENERIC),
    SETBIT(EventClasses.STRING),
    PFADD(EventClasses.STRING),
    HSET(EventClasses.HASH),
    HDEL(EventClasses.HASH),
    HINCRBY(EventClasses.HASH),
    HINCRBYFLOAT(EventClasses.HASH),
    HEXPIRE(EventClasses.HASH),
    HPERSIST(EventClasses.HASH),
    HEXPIRED(EventClasses.HASH),
    LPUSH(EventClasses.LIST),
    RPUSH(EventClasses.LIST),
    LPOP(EventClasses.LIST),
    RPOP(EventClasses.LIST),
    LINSERT(EventClasses.LIST),
    LSET(EventClasses.LIST),
    LREM(EventClasses.LIST),
    LTRIM(EventClasses.LIST),
    SORTSTORE(EventClasses.LIST),
    SADD(EventClasses.SET),
    SREM(EventClasses.SET),
    SPOP(EventClasses.SET),
    SINTERSTORE(EventClasses.SET),
    SUNIONSTORE(EventClasses.SET),
    SDIFFSTORE(EventClasses.SET),
    ZADD(EventClasses.SORTED_SET),
    ZINCR(EventClasses.SORTED_SET),
    ZREM(EventClasses.SORTED_SET),
    ZPOPMIN(EventClasses.SORTED_SET),
    ZPOPMAX(EventClasses.SORTED_SET),
    ZREMRANGEBYRANK(EventClasses.SORTED_SET),
    ZREMRANGEBYSCORE(EventClasses.SORTED_SET),
    ZREMRANGEBYLEX(EventClasses.SORTED_SET),
    ZINTERSTORE(EventClasses.SORTED_SET),
    ZUNIONSTORE(EventClasses.SORTED_SET),
    ZDIFFSTORE(EventClasses.SORTED_SET),
    ZRANGESTORE(EventClasses.SORTED_SET),
    GEORADIUSSTORE(EventClasses.SORTED_SET),
    GEOSEARCHSTORE(EventClasses.SORTED_SET),
    /** For the further operations of a change that takes several. */
    NONE(0);

    private static final KeyEvent[] ALL = values();

    private final int bit;
    private final String text;

    KeyEvent(int bit) {
        this.bit = bit;
        this.text = name().toLowerCase(Locale.ROOT);
    }

    KeyEvent(String streamEvent) {
        this.bit = EventClasses.STREAM;
        this.text = streamEvent;
    }

    /** The event that an operation names, or the usual one of a change of a collection. Null for other operations. */
    public static @Nullable KeyEvent of(long operation) {
        int code = EncodedOperation.event(operation);
        if (code != 0) {
            return ALL[code - 1];
        }
        return EncodedOperation.type(operation) == OperationType.COLLECTION ? ofCollection(operation) : null;
    }

    private static KeyEvent ofCollection(long operation) {
        CollectionVerb verb = CollectionVerb.of(operation);
        return switch (verb) {
            case PUSH_FIRST -> LPUSH;
            case INSERT -> LINSERT;
            case SET -> LSET;
            case EXPIRE -> HEXPIRE;
            case COPY -> COPY_TO;
            case PUT, REMOVE, REMOVE_RANGES ->
                switch (CollectionWriter.type(operation)) {
                    case HASH -> verb.removes() ? HDEL : HSET;
                    case LIST -> verb.removes() ? LREM : RPUSH;
                    case SET -> verb.removes() ? SREM : SADD;
                    case SORTED_SET -> verb.removes() ? ZREM : ZADD;
                    case STRING -> throw new IllegalStateException("a string is no collection");
                };
        };
    }

    /** Makes this the event of an operation. */
    public void writeTo(long operation) {
        EncodedOperation.setEvent(operation, code() + 1);
    }

    @SuppressWarnings("EnumOrdinal") // The order is fixed.
    int code() {
        return ordinal();
    }

    /** Its class, as a bit of {@link EventClasses}. */
    int bit() {
        return bit;
    }

    /** The message in channels of keys, and the last part of the event's channel. */
    public String text() {
        return text;
    }
}
