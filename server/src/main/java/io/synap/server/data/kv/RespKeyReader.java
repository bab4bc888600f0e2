package io.synap.server.data.kv;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.Permission;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Reads one key; shared by several commands. Stateless. */
final class RespKeyReader {
    private RespKeyReader() {}

    /** Writes the value of a key. Returns false, and writes nothing, if the key does not exist. */
    static boolean value(RespCommandContext call, int argument, RespReplyEncoder reply) {
        ShardAccessor access = call.access();
        long entry = access.openEntry(call.key(argument), call.length(argument), ValueType.STRING);
        try {
            if (entry == 0) {
                access.missed(call.key(argument), call.length(argument));
            } else {
                reply.value(entry, access.openShard());
            }
        } finally {
            access.close();
        }
        return entry != 0;
    }

    /** Whether a key or a room with this name exists. */
    static boolean exists(RespCommandContext call, int argument, boolean use) {
        ShardAccessor access = call.access();
        long key = call.key(argument);
        int length = call.length(argument);
        long entry = use ? access.openEntry(key, length) : access.peekEntry(key, length);
        try {
            boolean found = entry != 0 || room(call, key, length) != null;
            if (!found) {
                access.missed(key, length);
            }
            return found;
        } finally {
            access.close();
        }
    }

    /** The room of this name in the open shard, if the client may read it. It can be one of the server's. */
    private static @Nullable StreamRoom room(RespCommandContext call, long name, int length) {
        ShardAccessor access = call.access();
        StreamRoom room = access.openShard().streams().find(name, length, access.now());
        return room != null && access.rooms().may(Permission.READ, room) ? room : null;
    }

    /** The type for TYPE. If a key and a room have the same name, it is that of the key. */
    static String type(RespCommandContext call, int argument) {
        ShardAccessor access = call.access();
        long key = call.key(argument);
        int length = call.length(argument);
        long entry = access.peekEntry(key, length);
        try {
            if (entry != 0) {
                return KeyValueEntry.type(entry).text();
            }
            if (room(call, key, length) != null) {
                return "stream";
            }
            access.missed(key, length);
            return "none";
        } finally {
            access.close();
        }
    }

    /** The length of a key's value; -1 if the key does not exist. */
    static int valueLength(RespCommandContext call, int argument) {
        ShardAccessor access = call.access();
        long entry = access.openEntry(call.key(argument), call.length(argument), ValueType.STRING);
        try {
            if (entry == 0) {
                access.missed(call.key(argument), call.length(argument));
            }
            return entry == 0 ? -1 : KeyValueEntry.valueLength(entry);
        } finally {
            access.close();
        }
    }

    /** A key's deadline in the node's time; 0 if it has none, -1 if the key does not exist. */
    static long deadline(RespCommandContext call, int argument) {
        ShardAccessor access = call.access();
        long entry = access.peekEntry(call.key(argument), call.length(argument));
        try {
            if (entry != 0) {
                return KeyValueEntry.deadline(entry);
            }
            StreamRoom room = room(call, call.key(argument), call.length(argument));
            if (room == null) {
                access.missed(call.key(argument), call.length(argument));
            }
            return room == null ? -1 : room.expiresAt();
        } finally {
            access.close();
        }
    }

    /** Lets one of two readers reply for a key or for a room, without counting as a use. The reply is null if neither exists. */
    static void inspect(RespCommandContext call, int argument, LongConsumer ofEntry, Consumer<StreamRoom> ofRoom) {
        long entry = call.access().peekEntry(call.key(argument), call.length(argument));
        try {
            StreamRoom room = room(call, call.key(argument), call.length(argument));
            if (entry != 0) {
                ofEntry.accept(entry);
            } else if (room != null) {
                ofRoom.accept(room);
            } else {
                call.reply().nullBulk();
            }
        } finally {
            call.access().close();
        }
    }
}
