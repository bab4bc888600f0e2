package io.synap.server.data.collection;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandHandler;
import java.util.random.RandomGenerator;

/** Reads and writes the collections that the arguments of a command name. Confined to one event loop, whose handlers share it. */
public final class CollectionAccessor {
    /** A size for which the log checks its space for large records. */
    private static final int LARGE_RECORD_BYTES = 1024 * 1024;

    private final CollectionCursor items = new CollectionCursor();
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

    /** A handler that runs in a shard transaction with the keys from the first argument to this one. */
    public static RespCommandHandler locked(int lastKey, RespCommandHandler handler) {
        return request -> {
            request.access().begin(request.shardsOf(1, lastKey));
            try {
                handler.execute(request);
            } finally {
                request.access().commit();
            }
        };
    }

    /**
     * For commands that log stored data and not only their arguments; call it before the shard transaction. If it
     * returns false the handler must return, and is called again.
     */
    public static boolean hasLogSpace(RespCommandContext request) {
        return request.hasLogSpace(LARGE_RECORD_BYTES);
    }

    /**
     * The collection of a key whose shard the shard transaction holds; an absent key is an empty one. Valid until the
     * next call or write.
     *
     * @throws SynapException WRONG_TYPE
     */
    public CollectionCursor open(RespCommandContext request, int key, ValueType type) {
        int shard = HashSlots.shardOf(request.key(key), request.length(key));
        return openAt(
                request.access(),
                shard,
                request.access().findLocked(shard, request.address(key), request.length(key), type));
    }

    /** As {@link #open(RespCommandContext, int, ValueType)}, for the entry of a collection, or 0. */
    public CollectionCursor open(RespCommandContext request, int key, long entry) {
        return openAt(request.access(), HashSlots.shardOf(request.address(key), request.length(key)), entry);
    }

    /** As {@link #open(RespCommandContext, int, long)}, for an entry of this shard. */
    public CollectionCursor openAt(ShardAccessor access, int shard, long entry) {
        return items.open(access.shard(shard), entry, access.now());
    }

    /** As {@link #open(RespCommandContext, int, ValueType)}, for a command that only reads: an absent key counts as a miss. */
    public CollectionCursor read(RespCommandContext request, int key, ValueType type) {
        int shard = HashSlots.shardOf(request.key(key), request.length(key));
        long entry = request.access().findLocked(shard, request.address(key), request.length(key), type);
        if (entry == 0) {
            request.missed();
            request.access().missed(request.address(key), request.length(key));
        }
        return openAt(request.access(), shard, entry);
    }

    /** Adds the arguments from this one on as members to the operation that has been started, and ends it. */
    public long members(RespCommandContext request, int first) {
        for (int i = first; i < request.count(); i++) {
            writer.member(request.address(i), request.length(i));
        }
        return writer.end();
    }

    /** Executes {@code key member…}: removes the members, and replies with how many there were. */
    public void remove(RespCommandContext request, ValueType type, KeyspaceEventType event) {
        writer.remove(type, request.key(1), request.length(1));
        request.reply().integer(write(request, event, members(request, 2)).number());
    }

    /** Moves to the field or member in an argument; false if it is absent. */
    public static boolean find(RespCommandContext request, CollectionCursor items, int member) {
        return items.find(request.address(member), request.length(member));
    }

    /**
     * Executes an operation. The outcome is valid until the next one.
     *
     * @throws SynapException if it is rejected
     */
    public static OperationOutcome write(RespCommandContext request, KeyspaceEventType event, long operation) {
        request.access().event(event);
        OperationOutcome outcome = request.access().write(operation, ShardAccessor.noSink());
        OperationOutcomes.checked(outcome);
        return outcome;
    }
}
