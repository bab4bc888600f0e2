package io.synap.server.data.collection;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandHandler;
import java.util.random.RandomGenerator;

/**
 * Reads and writes the hashes, lists, sets and sorted sets whose keys are the arguments of a Redis command. A
 * {@code long} named entry or operation is a native memory address: of the key's stored entry, or of an encoded write.
 * Confined to one event loop, whose handlers share it.
 */
public final class CollectionAccessor {
    /** A record size that is large enough to trigger the log's capacity check for large records. */
    private static final int LARGE_RECORD_BYTES = 1024 * 1024;

    private final CollectionCursor cursor = new CollectionCursor();
    private final CollectionOperationWriter writer = new CollectionOperationWriter();
    private final RandomGenerator random;

    public CollectionAccessor(RandomGenerator random) {
        this.random = random;
    }

    public CollectionOperationWriter writer() {
        return writer;
    }

    public RandomGenerator random() {
        return random;
    }

    /** Wraps a handler in a shard transaction that locks the keys in the arguments 1 to {@code lastKey}. */
    public static RespCommandHandler locked(int lastKey, RespCommandHandler handler) {
        return request -> {
            request.access().begin(request.shardMaskOf(1, lastKey));
            try {
                handler.execute(request);
            } finally {
                request.access().commit(request.isPlainRead());
            }
        };
    }

    /**
     * Checks the write-ahead log's capacity for a command that logs stored data, so that its record can be much larger
     * than its arguments. Call it before the shard transaction. If it returns false, the handler must return, and is
     * called again later.
     */
    public static boolean hasLogSpace(RespCommandContext request) {
        return request.ensureLogSpaceOrPostpone(LARGE_RECORD_BYTES);
    }

    /**
     * Opens the collection of a key whose shard is locked. An absent key gives an empty collection. The cursor is valid
     * until the next call or write.
     *
     * @throws SynapException WRONG_TYPE
     */
    public CollectionCursor open(RespCommandContext request, int keyIndex, ValueType type) {
        int shard = HashSlots.shardOf(request.checkedKeyAddress(keyIndex), request.length(keyIndex));
        return openAt(
                request.access(),
                shard,
                request.access().findLocked(shard, request.address(keyIndex), request.length(keyIndex), type));
    }

    /** Opens a collection whose entry was already looked up; the entry is 0 for an absent key. */
    public CollectionCursor open(RespCommandContext request, int keyIndex, long entry) {
        return openAt(request.access(), HashSlots.shardOf(request.address(keyIndex), request.length(keyIndex)), entry);
    }

    /** Like {@link #open(RespCommandContext, int, long)}, for an entry of the given shard. */
    public CollectionCursor openAt(ShardAccessor accessor, int shard, long entry) {
        return cursor.open(accessor.shard(shard), entry, accessor.now());
    }

    /**
     * Like {@link #open(RespCommandContext, int, ValueType)}, for read commands: an absent key counts as a keyspace
     * miss.
     */
    public CollectionCursor read(RespCommandContext request, int keyIndex, ValueType type) {
        int shard = HashSlots.shardOf(request.checkedKeyAddress(keyIndex), request.length(keyIndex));
        long entry = request.access().findLocked(shard, request.address(keyIndex), request.length(keyIndex), type);
        if (entry == 0) {
            request.recordMiss();
            request.access().notifyKeyMiss(request.address(keyIndex), request.length(keyIndex));
        }
        return openAt(request.access(), shard, entry);
    }

    /**
     * Adds the arguments from {@code firstIndex} on as members to the started operation, ends it, and returns its
     * address.
     */
    public long addMembersAndEnd(RespCommandContext request, int firstIndex) {
        for (int i = firstIndex; i < request.count(); i++) {
            writer.member(request.address(i), request.length(i));
        }
        return writer.end();
    }

    /** Executes {@code key member…}: removes the members, and replies with how many there were. */
    public void remove(RespCommandContext request, ValueType type, KeyspaceEventType event) {
        writer.beginRemove(type, request.checkedKeyAddress(1), request.length(1));
        request.reply()
                .integer(write(request, event, addMembersAndEnd(request, 2)).number());
    }

    /** Moves to the field or member in an argument; false if it is absent. */
    public static boolean find(RespCommandContext request, CollectionCursor cursor, int memberIndex) {
        return cursor.find(request.address(memberIndex), request.length(memberIndex));
    }

    /**
     * Executes an operation. The outcome is valid until the next one.
     *
     * @throws SynapException if it is rejected
     */
    public static OperationOutcome write(RespCommandContext request, KeyspaceEventType event, long operation) {
        request.access().setNextEventType(event);
        OperationOutcome outcome = request.access().write(operation, ShardAccessor.noSink());
        OperationOutcomes.checked(outcome);
        return outcome;
    }
}
