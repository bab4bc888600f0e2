package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.transport.resp.RespCommandContext;

/** Reads and writes the strings that the arguments of a command name, within a shard transaction. Stateless. */
final class StringValueAccessor {

    private StringValueAccessor() {}

    /** The entry of a key; 0 if it is absent. It is valid until the next write. */
    static long find(RespCommandContext request, int key) {
        return request.access().findLocked(request.key(key), request.length(key), ValueType.STRING);
    }

    /** As {@link #find}; an absent key counts as a miss. */
    static long read(RespCommandContext request, int key) {
        long entry = find(request, key);
        if (entry == 0) {
            request.missed();
            request.access().missed(request.address(key), request.length(key));
        }
        return entry;
    }

    static int length(long entry) {
        return entry == 0 ? 0 : KeyValueEntry.valueLength(entry);
    }

    /** Keeps the large value of a key's entry as it is now. */
    static LargeValueHandle retain(RespCommandContext request, int key, long entry) {
        return request.access()
                .shard(HashSlots.shardOf(request.address(key), request.length(key)))
                .retainLarge(entry);
    }

    /** Replaces the value of a key, and with {@code keeps} leaves its deadline. */
    static void set(
            RespCommandContext request, int key, KeyspaceEventType event, long value, int length, boolean keeps) {
        write(request, key, event, OperationType.SET, keeps ? OperationFlags.KEEP_DEADLINE : 0, 0, value, length);
    }

    /** Overwrites bytes of a value, which grows if necessary. */
    static void patch(
            RespCommandContext request, int key, KeyspaceEventType event, long offset, long bytes, int length) {
        write(request, key, event, OperationType.SET_RANGE, OperationFlags.HAS_ARGUMENT, offset, bytes, length);
    }

    static void delete(RespCommandContext request, int key) {
        write(request, key, KeyspaceEventType.DEL, OperationType.DELETE, 0, 0, 0, 0);
    }

    private static void write(
            RespCommandContext request,
            int key,
            KeyspaceEventType event,
            byte type,
            int flags,
            long argument,
            long value,
            int length) {
        int keyLength = request.length(key);
        long operation = request.access().scratch(EncodedOperation.prefixLength(flags) + keyLength + (long) length);
        long at = EncodedOperation.putPrefix(operation, type, flags, keyLength, length, 0, argument);
        RawMemory.copy(request.key(key), at, keyLength);
        RawMemory.copy(value, at + keyLength, length);
        var _ = CollectionAccessor.write(request, event, operation);
    }
}
