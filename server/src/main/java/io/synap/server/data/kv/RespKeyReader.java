package io.synap.server.data.kv;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.Permission;
import io.synap.protocol.oplog.ValueType;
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
    static boolean writeValue(RespCommandContext call, int argument, RespReplyEncoder reply) {
        ShardAccessor accessor = call.access();
        long entry = accessor.openEntry(call.checkedKeyAddress(argument), call.length(argument), ValueType.STRING);
        try {
            if (entry == 0) {
                accessor.notifyKeyMiss(call.checkedKeyAddress(argument), call.length(argument));
            } else {
                reply.value(entry, accessor.lockedShard());
            }
        } finally {
            accessor.close();
        }
        return entry != 0;
    }

    /** Whether a key or a room with this name exists. */
    static boolean exists(RespCommandContext call, int argument, boolean touches) {
        ShardAccessor accessor = call.access();
        long key = call.checkedKeyAddress(argument);
        int length = call.length(argument);
        long entry = touches ? accessor.openEntry(key, length) : accessor.openEntryWithoutTouch(key, length);
        try {
            boolean found = entry != 0 || findReadableRoom(call, key, length) != null;
            if (!found) {
                accessor.notifyKeyMiss(key, length);
            }
            return found;
        } finally {
            accessor.close();
        }
    }

    /**
     * Returns the room of this name in the open shard, if the client may read it. It can be an internal room of the
     * server.
     */
    private static @Nullable StreamRoom findReadableRoom(RespCommandContext call, long name, int length) {
        ShardAccessor accessor = call.access();
        StreamRoom room = accessor.lockedShard().streams().find(name, length, accessor.now());
        return room != null && accessor.rooms().hasPermission(Permission.WATCH, room) ? room : null;
    }

    /** Returns the reply of TYPE. A key takes precedence over a room of the same name. */
    static String type(RespCommandContext call, int argument) {
        ShardAccessor accessor = call.access();
        long key = call.checkedKeyAddress(argument);
        int length = call.length(argument);
        long entry = accessor.openEntryWithoutTouch(key, length);
        try {
            if (entry != 0) {
                return KeyValueEntry.type(entry).text();
            }
            if (findReadableRoom(call, key, length) != null) {
                return "stream";
            }
            accessor.notifyKeyMiss(key, length);
            return "none";
        } finally {
            accessor.close();
        }
    }

    /** The length of a key's value; -1 if the key does not exist. */
    static int valueLength(RespCommandContext call, int argument) {
        ShardAccessor accessor = call.access();
        long entry = accessor.openEntry(call.checkedKeyAddress(argument), call.length(argument), ValueType.STRING);
        try {
            if (entry == 0) {
                accessor.notifyKeyMiss(call.checkedKeyAddress(argument), call.length(argument));
            }
            return entry == 0 ? -1 : KeyValueEntry.valueLength(entry);
        } finally {
            accessor.close();
        }
    }

    /** A key's deadline in the node's time; 0 if it has none, -1 if the key does not exist. */
    static long deadline(RespCommandContext call, int argument) {
        ShardAccessor accessor = call.access();
        long entry = accessor.openEntryWithoutTouch(call.checkedKeyAddress(argument), call.length(argument));
        try {
            if (entry != 0) {
                return KeyValueEntry.deadline(entry);
            }
            StreamRoom room = findReadableRoom(call, call.checkedKeyAddress(argument), call.length(argument));
            if (room == null) {
                accessor.notifyKeyMiss(call.checkedKeyAddress(argument), call.length(argument));
            }
            return room == null ? -1 : room.expiresAt();
        } finally {
            accessor.close();
        }
    }

    /**
     * Passes a key's entry or a room to its handler, without counting as an access. Replies with null if neither
     * exists.
     */
    static void inspect(
            RespCommandContext call, int argument, LongConsumer entryHandler, Consumer<StreamRoom> roomHandler) {
        long entry = call.access().openEntryWithoutTouch(call.checkedKeyAddress(argument), call.length(argument));
        try {
            StreamRoom room = findReadableRoom(call, call.checkedKeyAddress(argument), call.length(argument));
            if (entry != 0) {
                entryHandler.accept(entry);
            } else if (room != null) {
                roomHandler.accept(room);
            } else {
                call.reply().nullBulk();
            }
        } finally {
            call.access().close();
        }
    }
}
