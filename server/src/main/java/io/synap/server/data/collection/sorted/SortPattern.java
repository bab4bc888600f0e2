package io.synap.server.data.collection.sorted;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;

/**
 * A BY or GET pattern of SORT. Replacing its first {@code *} with an element gives the key of a string, or of a hash if
 * {@code ->field} follows. The pattern {@code #} stands for the element itself. Immutable.
 *
 * @param argument the index of the argument with the pattern; 0 for an implicit {@code #}
 * @param star the position of the first {@code *}; -1 if there is none
 * @param arrow the position of the arrow; the length of the pattern if there is none
 */
record SortPattern(int argument, boolean isElement, int star, int arrow) {
    static final SortPattern ELEMENT =
            new SortPattern(/* argument= */ 0, /* isElement= */ true, /* star= */ -1, /* arrow= */ 0);

    private static final int ARROW_BYTES = 2;

    /** Receives a value, which is valid only during the call; the length -1 means that there is none. */
    interface ValueConsumer {
        void accept(long address, int length);
    }

    /** @param option BY or GET, which precedes the argument */
    static SortPattern parse(RespCommandContext request, int argument, String option) {
        if (request.length(argument) > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(ErrorCode.KEY_TOO_LARGE);
        }
        String text = request.text(argument);
        int star = text.indexOf('*');
        int arrow = text.indexOf("->", star + 1);
        if (star >= 0 && request.needsOneSlot() && !hasSlotOfKey(request, argument, text, star)) {
            throw CollectionArgumentParser.error(option
                    + " option of SORT denied in Cluster mode when keys formed by the pattern may be in"
                    + " different slots.");
        }
        boolean hasField = arrow >= 0 && arrow + ARROW_BYTES < text.length();
        return new SortPattern(argument, text.equals("#"), star, hasField ? arrow : text.length());
    }

    /** Whether a hash tag before the star puts all names into the slot of the sorted key. */
    private static boolean hasSlotOfKey(RespCommandContext request, int argument, String text, int star) {
        int open = text.indexOf('{');
        int close = text.indexOf('}', open + 1);
        return open >= 0
                && close > open + 1
                && close < star
                && HashSlots.slotOf(request.address(argument), star)
                        == HashSlots.slotOf(request.checkedKeyAddress(1), request.length(1));
    }

    /**
     * Looks up the value for an element. Within a shard transaction, the shard of the value stays locked.
     *
     * @param keyBuffer scratch space for the key
     * @throws SynapException NO_PERMISSION if the client may not read that key
     */
    void lookUp(
            CollectionAccessor collections,
            RespCommandContext request,
            long element,
            int length,
            NativeByteString keyBuffer,
            ValueConsumer consumer) {
        if (star < 0 || length + arrow - 1L > EncodedOperation.KEY_BYTES_MAX) {
            consumer.accept(element, isElement ? length : -1);
            return;
        }
        long pattern = request.address(argument);
        long key = keyBuffer.reserve(length + arrow - 1);
        // Build the key: the pattern up to the star, the element, and the rest of the pattern up to the arrow.
        RawMemory.copy(pattern, key, star);
        RawMemory.copy(element, key + star, length);
        RawMemory.copy(pattern + star + 1, key + star + length, arrow - star - 1L);
        request.requireReadable(keyBuffer);
        ShardAccessor accessor = request.access();
        int shard = HashSlots.shardOf(key, keyBuffer.length());
        accessor.begin(1L << shard);
        try {
            long entry = accessor.findLocked(key, keyBuffer.length());
            int fieldLength = request.length(argument) - arrow - ARROW_BYTES;
            if (entry == 0 || KeyValueEntry.type(entry) != (fieldLength > 0 ? ValueType.HASH : ValueType.STRING)) {
                consumer.accept(0, -1);
            } else if (fieldLength > 0) {
                CollectionCursor hash = collections.openAt(accessor, shard, entry);
                boolean exists = hash.find(pattern + arrow + ARROW_BYTES, fieldLength);
                consumer.accept(exists ? hash.value() : 0, exists ? hash.valueLength() : -1);
            } else {
                int valueLength = KeyValueEntry.valueLength(entry);
                long copy = accessor.scratch(valueLength);
                KeyValueEntry.copyValue(entry, 0, valueLength, copy);
                consumer.accept(copy, valueLength);
            }
        } finally {
            accessor.commit();
        }
    }
}
