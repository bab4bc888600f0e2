package io.synap.server.resp;

import io.synap.engine.kv.Entry;
import io.synap.protocol.operation.ValueType;
import io.synap.server.node.Access;
import io.synap.server.security.Domain;
import io.synap.server.security.Permission;

/** Reads one key; shared by several commands. Stateless. */
public final class KeyReader {
    private KeyReader() {}

    /** Writes the value of a key. Returns false, and writes nothing, if the key does not exist. */
    static boolean value(Call call, int argument, Reply reply) {
        Access access = call.access();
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
    static boolean exists(Call call, int argument, boolean use) {
        Access access = call.access();
        long key = call.key(argument);
        int length = call.length(argument);
        long entry = use ? access.openEntry(key, length) : access.peekEntry(key, length);
        try {
            boolean found = entry != 0 || isRoom(call, key, length);
            if (!found) {
                access.missed(key, length);
            }
            return found;
        } finally {
            access.close();
        }
    }

    /** Whether the open shard has a room of this name that the client may know of. */
    private static boolean isRoom(Call call, long name, int length) {
        return call.access().openShard().streams().find(name, length) != null
                && call.allowed().rights().allow(Domain.STREAM, Permission.READ, name, length);
    }

    /** The type for TYPE. If a key and a room have the same name, it is that of the key. */
    static String type(Call call, int argument) {
        Access access = call.access();
        long key = call.key(argument);
        int length = call.length(argument);
        long entry = access.peekEntry(key, length);
        try {
            if (entry != 0) {
                return Entry.type(entry).text();
            }
            if (isRoom(call, key, length)) {
                return "stream";
            }
            access.missed(key, length);
            return "none";
        } finally {
            access.close();
        }
    }

    /** The length of a key's value; -1 if the key does not exist. */
    static int valueLength(Call call, int argument) {
        Access access = call.access();
        long entry = access.openEntry(call.key(argument), call.length(argument), ValueType.STRING);
        try {
            if (entry == 0) {
                access.missed(call.key(argument), call.length(argument));
            }
            return entry == 0 ? -1 : Entry.valueLength(entry);
        } finally {
            access.close();
        }
    }

    /** A key's deadline in the node's time; 0 if it has none, -1 if the key does not exist. */
    static long deadline(Call call, int argument) {
        Access access = call.access();
        long entry = access.peekEntry(call.key(argument), call.length(argument));
        try {
            if (entry == 0) {
                access.missed(call.key(argument), call.length(argument));
            }
            return entry == 0 ? -1 : Entry.deadline(entry);
        } finally {
            access.close();
        }
    }
}
