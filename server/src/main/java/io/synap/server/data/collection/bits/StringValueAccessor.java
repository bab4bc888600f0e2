package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.transport.resp.RespCommandContext;

/**
 * Reads and writes the string values whose keys are arguments of a command, within a shard transaction. Entries and
 * values are passed as native memory addresses. Stateless.
 */
final class StringValueAccessor {

    private StringValueAccessor() {}

    /** The entry of a key; 0 if it is absent. It is valid until the next write. */
    static long find(RespCommandContext request, int keyIndex) {
        return request.access()
                .findLocked(request.checkedKeyAddress(keyIndex), request.length(keyIndex), ValueType.STRING);
    }

    /** Like {@link #find}, but an absent key counts as a keyspace miss. */
    static long read(RespCommandContext request, int keyIndex) {
        long entry = find(request, keyIndex);
        if (entry == 0) {
            request.recordMiss();
            request.access().notifyKeyMiss(request.address(keyIndex), request.length(keyIndex));
        }
        return entry;
    }

    static int length(long entry) {
        return entry == 0 ? 0 : KeyValueEntry.valueLength(entry);
    }

    /** Retains a snapshot of the large value of a key's entry. */
    static LargeValueHandle retain(RespCommandContext request, int keyIndex, long entry) {
        return request.access()
                .shard(HashSlots.shardOf(request.address(keyIndex), request.length(keyIndex)))
                .retainLarge(entry);
    }

    /** Replaces the value of a key. */
    static void set(
            RespCommandContext request,
            int keyIndex,
            KeyspaceEventType event,
            long value,
            int length,
            boolean keepsTtl) {
        write(
                request,
                keyIndex,
                event,
                OperationType.SET,
                keepsTtl ? OperationFlags.KEEP_DEADLINE : 0,
                0,
                value,
                length);
    }

    /** Overwrites bytes of a value, which grows if necessary. */
    static void patch(
            RespCommandContext request, int keyIndex, KeyspaceEventType event, long offset, long bytes, int length) {
        write(request, keyIndex, event, OperationType.SET_RANGE, OperationFlags.HAS_ARGUMENT, offset, bytes, length);
    }

    static void delete(RespCommandContext request, int keyIndex) {
        write(
                request,
                keyIndex,
                KeyspaceEventType.DEL,
                OperationType.DELETE,
                /* flags= */ 0,
                /* argument= */ 0,
                0,
                /* length= */ 0);
    }

    private static void write(
            RespCommandContext request,
            int keyIndex,
            KeyspaceEventType event,
            byte type,
            int flags,
            long argument,
            long value,
            int length) {
        int keyLength = request.length(keyIndex);
        long operation = request.access().scratch(EncodedOperation.prefixLength(flags) + keyLength + (long) length);
        long at = EncodedOperation.putPrefix(operation, type, flags, keyLength, length, 0, argument);
        RawMemory.copy(request.checkedKeyAddress(keyIndex), at, keyLength);
        RawMemory.copy(value, at + keyLength, length);
        var _ = CollectionAccessor.write(request, event, operation);
    }
}
