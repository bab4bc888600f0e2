package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperationCodec;
import io.synap.protocol.tiering.HistoryFileId;
import java.lang.ref.Reference;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Moves old events of rooms from memory into history files on disk (<em>sealing</em>), and rewrites such files without
 * their deleted events (<em>resealing</em>), one file per call. Thread-safe; not for use in a transaction. The caller
 * checks {@link NodeHistory#canSeal}. A shard that is not served here, or that a script holds, is skipped.
 */
public final class RoomSealer {
    private final DataNode node;
    private final NodeHistory history;

    /**
     * Generates history file IDs. The node's generator is unsuitable, because its seed can repeat and IDs must be
     * unique.
     */
    private final RandomGenerator idGenerator = new SecureRandom();

    private final AtomicInteger nextShard = new AtomicInteger();
    private final LongAdder seals = new LongAdder();
    private final LongAdder reseals = new LongAdder();

    RoomSealer(DataNode node, NodeHistory history) {
        this.node = node;
        this.history = history;
    }

    public long seals() {
        return seals.sum();
    }

    public long reseals() {
        return reseals.sum();
    }

    /**
     * Seals one file of the room that is furthest above its {@code memory_bytes}; returns whether anything was sealed.
     */
    public boolean sealDue(int index, ShardAccessor access) {
        return sealLargest(index, room -> room.config().memoryBytes(), access) > 0;
    }

    /** Seals one file of any room, regardless of its {@code memory_bytes}. Returns the sealed bytes, or 0. */
    long sealAny(ShardAccessor access) {
        for (int tried = 0; tried < HashSlots.SHARDS; tried++) {
            int index = nextShard.getAndIncrement() & HashSlots.SHARDS - 1;
            long sealed = node.shard(index).streams().history().hasSealable() ? sealLargest(index, _ -> 0, access) : 0;
            if (sealed > 0) {
                return sealed;
            }
        }
        return 0;
    }

    private long sealLargest(int index, ToLongFunction<StreamRoom> keepBytes, ShardAccessor access) {
        Comparator<StreamRoom> largestExcessFirst =
                Comparator.comparingLong(room -> keepBytes.applyAsLong(room) - room.unsealedBytes());
        return withLockedShard(index, access, shard -> {
            for (StreamRoom room : shard.streams().history().sealable().stream()
                    .sorted(largestExcessFirst)
                    .toList()) {
                long sealed = seal(shard, room, keepBytes.applyAsLong(room), access);
                if (sealed > 0) {
                    return sealed;
                }
            }
            return 0;
        });
    }

    /** Seals one file of a room whose shard the caller has locked. Returns the sealed bytes, or 0. */
    long seal(Shard shard, StreamRoom room, long keepBytes, ShardAccessor access) {
        long before = room.sealedBytes();
        if (!execute(
                shard,
                room,
                shard.streams().history().nextSeal(room, keepBytes, HistoryFileId.random(idGenerator)),
                access)) {
            return 0;
        }
        long sealed = room.sealedBytes() - before;
        seals.increment();
        history.onSealed(sealed);
        return sealed;
    }

    /**
     * Rewrites one history file without the events that were removed before the given engine time; returns whether
     * there was such a file.
     *
     * @param isIntact selects the files that may be rewritten; it is called under the shard's lock
     */
    public boolean reseal(int index, long removedBefore, Predicate<HistoryFileId> isIntact, ShardAccessor access) {
        ToLongFunction<Shard> resealFirst = shard -> {
            ShardHistory rooms = shard.streams().history();
            for (StreamRoom room : rooms.resealable()) {
                StreamOperation next =
                        rooms.nextReseal(room, removedBefore, isIntact, HistoryFileId.random(idGenerator));
                if (execute(shard, room, next, access)) {
                    reseals.increment();
                    return 1;
                }
            }
            return 0;
        };
        return withLockedShard(index, access, resealFirst) > 0;
    }

    private long withLockedShard(int index, ShardAccessor access, ToLongFunction<Shard> action) {
        Shard shard = node.shard(index);
        access.requireLogSpace();
        if (!shard.isServed() || !shard.shardLock().lockUnless(ShardLock.LONG)) {
            return 0;
        }
        try {
            return shard.isServed() ? action.applyAsLong(shard) : 0;
        } finally {
            shard.unlock();
        }
    }

    private static boolean execute(
            Shard shard, StreamRoom room, @Nullable StreamOperation operation, ShardAccessor access) {
        if (operation == null) {
            return false;
        }
        OperationWriter writer = new OperationWriter();
        try {
            long encoded = StreamOperationCodec.write(operation, writer);
            EncodedOperation.setDatabase(encoded, room.database());
            access.requireOrRaiseFeatureLevel(encoded);
            long before = shard.sequence();
            access.applyControlOperation(shard.index(), encoded);
            return shard.sequence() != before;
        } finally {
            // The operation is in the writer's memory, which is released when the writer is unreachable.
            Reference.reachabilityFence(writer);
        }
    }
}
